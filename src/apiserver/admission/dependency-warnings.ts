import { isDeepStrictEqual } from 'node:util';
import type { Replicator } from '../../api/generated/replicator.ts';
import {
  networkACLs,
  replicators,
  storageVolumes,
  members,
  storagePools,
  trashItems,
} from '../../api/generated/resources.ts';
import { musterGroup } from '../../api/meta.ts';
import { asText } from '../../base/json-object.ts';
import type { StoreReader } from '../../consensus/store/store.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import type { PendingWrite } from './admission-rule.ts';
import { nameReferrers } from './referrers.ts';
import { viewStore } from './store-view.ts';

const consequences = new Map([
  [networkACLs.kind, 'a NIC that lists a missing ACL drops all traffic'],
  [storageVolumes.kind, 'an instance cannot start without it, so remove that device'],
]);

/** Returns the Warnings about objects that a write leaves without something that they depend on. */
export function warnOfDependencies(store: StoreReader, write: PendingWrite): readonly string[] {
  const { object, stored } = write;
  if (!asText(object['apiVersion']).startsWith(`${musterGroup}/`)) return [];
  if (metadataOf(object).deletionTimestamp !== undefined)
    return metadataOf(stored ?? object).deletionTimestamp === undefined
      ? [...warnOfDeletion(store, write), ...warnOfTrash(store, write)]
      : [];
  return object['kind'] === replicators.kind && !isDeepStrictEqual(object['spec'], stored?.['spec'])
    ? warnOfAcls(store, object as unknown as Replicator) // validated before admission
    : [];
}

/**
 * Not a refusal: `kubectl delete -f`, pruning and the undoing of a restore delete an object and its users in any order, and
 * would stop halfway.
 */
function warnOfDeletion(store: StoreReader, { object }: PendingWrite): readonly string[] {
  const kind = asText(object['kind']);
  const { name, namespace } = metadataOf(object);
  const users = nameReferrers(store, { kind, name, namespace });
  if (users === undefined) return [];
  return [`${kind} ${name} is used by ${users}; ${consequences.get(kind) ?? 'new instances cannot use it'}`];
}

function warnOfTrash(store: StoreReader, { object }: PendingWrite): readonly string[] {
  const [kind, { name }] = [asText(object['kind']), metadataOf(object)];
  if (kind !== storagePools.kind && kind !== members.kind) return [];
  const { length } = viewStore(store)
    .list(trashItems)
    .filter(({ spec }) => (kind === members.kind ? spec.member : spec.pool) === name);
  return length === 0
    ? []
    : [
        `${kind} ${name} has ${length} disk${length === 1 ? '' : 's'} in the trash, which cannot be restored afterwards`,
      ];
}

/** A replica waits for a missing ACL that its NIC lists, but runs unfiltered without one that selects it by label. */
function warnOfAcls(store: StoreReader, { metadata, spec: { cluster } }: Replicator): readonly string[] {
  const names = viewStore(store)
    .list(networkACLs, metadata.namespace)
    .filter(({ spec }) => spec.instanceSelector !== undefined)
    .map((acl) => acl.metadata.name);
  if (names.length === 0) return [];
  return [
    `NetworkACLs are not replicated, and these select instances by label: ${names.join(', ')}; ` +
      `create them in cluster ${cluster} too, or the replicas run without them after a promotion`,
  ];
}
