import { clusters } from '../../api/generated/resources.ts';
import { musterGroup } from '../../api/meta.ts';
import { clusterName, contactAnnotation } from '../../api/names.ts';
import { sanitizeLine } from '../../base/sanitize-line.ts';
import type { StoreReader } from '../../consensus/store/store.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import { namespacePrefix, storagePrefix } from '../registry/storage-key.ts';
import { decodeStoredJson } from '../schema/decode-json.ts';
import type { JsonObject } from '../../base/json-object.ts';

const clusterKey = storagePrefix(musterGroup, clusters.plural) + clusterName;
const longestContact = 200;

/**
 * Returns the suffix of every limit error: the contact on the limit at `limitKey`, else on its Namespace, else on the
 * Cluster.
 */
export function describeContact(store: StoreReader, limitKey: string, namespace: string): string {
  for (const key of [limitKey, namespacePrefix + namespace, clusterKey]) {
    const entry = store.get(key);
    if (entry === undefined) continue;
    const { annotations = {} } = metadataOf(decodeStoredJson(entry.value) as JsonObject); // a validated, stored object
    const contact = annotations[contactAnnotation]?.trim() ?? '';
    if (contact !== '') return `ask ${sanitizeLine(contact.slice(0, longestContact))}`;
  }
  return 'ask a cluster administrator';
}
