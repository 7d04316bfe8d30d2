import type { Instance } from '../../api/generated/instance.ts';
import type { NetworkACL } from '../../api/generated/network-acl.ts';
import { listEnforcedAcls } from '../../api/policy/applying-acls.ts';
import { networkListsAcl } from '../../api/policy/compile-policy.ts';
import { keyOf } from '../../api/resource.ts';
import type { ClusterView } from './cluster-view.ts';

/** Returns the keys of the ACLs of each NIC. Of those in its namespace, only `among` are considered. */
export function listAclsOfNics(
  { indexes, informers, references }: ClusterView,
  instance: Instance,
  among = indexes.aclsByNamespace.of(instance.metadata.namespace ?? ''),
): readonly (readonly string[])[] {
  const { namespace = '', labels = {} } = instance.metadata;
  const subject = { namespace, labels, devices: references.devicesOf(instance) };
  return listEnforcedAcls(among, subject, (name) => informers.networks.get(name));
}

export function countGuardedNics(view: ClusterView, acl: NetworkACL): number {
  const key = keyOf(acl);
  const isOfNetwork = view.informers.networks.list().some((network) => networkListsAcl(network, key));
  const candidates = isOfNetwork
    ? view.informers.instances.list()
    : view.indexes.instancesByNamespace.of(acl.metadata.namespace ?? '');
  return candidates.flatMap((one) => listAclsOfNics(view, one, [acl])).filter((keys) => keys.includes(key))
    .length;
}
