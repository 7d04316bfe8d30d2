import { secrets } from '../../api/builtin.ts';
import { decodeSecretText } from '../../api/formats/secret-text.ts';
import type { Cluster } from '../../api/generated/cluster.ts';
import { systemNamespace } from '../../api/names.ts';
import { memoize } from '../../base/memoize.ts';
import type { StoredEntry, StoreReader } from '../../consensus/store/store.ts';
import { viewStore } from '../admission/store-view.ts';
import { storagePrefix } from '../registry/storage-key.ts';
import { decodeStoredJson } from '../schema/decode-json.ts';
import type { OidcSettings } from './oidc.ts';

const clusterKey = `${storagePrefix('muster.dev', 'clusters')}cluster`;

/** Reads `Cluster.spec.oidc` from this member's cache, and parses it again only when the object has changed. */
export function createOidcSettings(store: StoreReader): () => OidcSettings | undefined {
  const read = memoize(({ value }: StoredEntry) => (decodeStoredJson(value) as Cluster).spec?.oidc); // a stored Cluster
  return () => {
    const entry = store.get(clusterKey);
    return entry && read(entry);
  };
}

/** Returns undefined for a public client. Throws if the Secret that the settings name is missing. */
export function readClientSecret(
  store: StoreReader,
  { clientSecretName: name }: OidcSettings,
): string | undefined {
  if (name === undefined) return undefined;
  const stored = viewStore(store).get(secrets, { namespace: systemNamespace, name });
  const secret = decodeSecretText(stored?.data?.['clientSecret']).trim();
  if (secret !== '') return secret;
  throw new Error(
    `spec.oidc.clientSecretName: no Secret ${name} in ${systemNamespace} has the key "clientSecret"`,
  );
}
