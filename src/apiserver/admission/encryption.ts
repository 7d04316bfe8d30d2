import { isDeepStrictEqual } from 'node:util';
import { withoutWitnesses } from '../../api/cluster/witness.ts';
import { isTrue } from '../../api/conditions.ts';
import type { Cluster } from '../../api/generated/cluster.ts';
import { clusters, members, networks } from '../../api/generated/resources.ts';
import { clusterName } from '../../api/names.ts';
import { findEncryptionConflict, findWireGuardPort } from '../../api/network/encryption.ts';
import { prefixOf, storageKey } from '../registry/storage-key.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { viewStore } from './store-view.ts';

const clusterPrefix = prefixOf(clusters);
const networkPrefix = prefixOf(networks);

/** Refuses encryption that would leave traffic in clear text or cut a member off, and networks that it cannot cover. */
export const admitEncryption: AdmissionRule = ({ kind, object, place, stored }, { store }) => {
  const { prefix } = kind;
  if (object === undefined || (prefix !== clusterPrefix && prefix !== networkPrefix)) return undefined;
  if (isDeepStrictEqual(object['spec'], stored?.['spec'])) return undefined;
  const view = viewStore(store, { prefix, place, object });
  const port = findWireGuardPort(view.get(clusters, { name: clusterName }));
  const refuse = (field: string, problem: string): Error =>
    invalidObject(kind.served, place.name, [fieldCause.forbidden(field, problem)]);
  if (prefix === networkPrefix) {
    const others = view.list(networks).filter(({ metadata }) => metadata.name !== place.name);
    const all = [view.get(networks, place) ?? [], others].flat();
    const conflict = port && findEncryptionConflict(all, port);
    if (conflict && findEncryptionConflict(others, port) === undefined)
      throw refuse('spec', `the Cluster has spec.tunnelEncryption, but ${conflict}`);
    // An OVN network's write is conditional on the Cluster's revision, because encryption may be turned on concurrently.
    const key = storageKey(clusterPrefix, { name: clusterName });
    const isOvn = view.get(networks, place)?.spec.type === 'ovn';
    return isOvn ? { conditions: [{ key, revision: store.get(key)?.revision ?? 0 }] } : undefined;
  }
  const before = findWireGuardPort(stored as Cluster | undefined); // validated when it was stored
  if (port === undefined || port === before) return undefined;
  const lacking = withoutWitnesses(view.list(members))
    .filter(({ status }) => before === undefined && isTrue(status, 'Online') && status?.hasWireGuard !== true)
    .map(({ metadata }) => metadata.name);
  const problem =
    findEncryptionConflict(view.list(networks), port) ??
    (lacking.length === 0
      ? undefined
      : `install wireguard-tools on ${lacking.join(', ')}, and wireguard-go if the kernel lacks WireGuard; a member notices them within a minute`);
  if (problem !== undefined)
    throw refuse(before === undefined ? 'spec.tunnelEncryption' : 'spec.wireGuardPort', problem);
  return undefined;
};
