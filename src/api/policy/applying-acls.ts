import type { InstanceDevice } from '../generated/instance.ts';
import type { NetworkACL } from '../generated/network-acl.ts';
import type { Network } from '../generated/network.ts';
import type { Labels } from '../label-selector.ts';
import { keyOf } from '../resource.ts';
import { aclAppliesToNic, keyOfNetworkAcl, supportsAclsAndForwards } from './compile-policy.ts';

/** An instance as ACLs see it. */
export interface AclSubject {
  readonly namespace: string;
  readonly labels: Labels;
  readonly devices: ReadonlyMap<string, InstanceDevice>;
}

/** Returns those of the ACLs that a NIC of the instance names, or that select it, whatever its networks are. */
export function selectOwnAcls(
  acls: readonly NetworkACL[],
  { devices, ...owner }: AclSubject,
): readonly NetworkACL[] {
  const nics = [...devices.values()].flatMap(({ nic }) => nic ?? []);
  return acls.filter((acl) => nics.some((nic) => aclAppliesToNic(acl, { ...owner, acls: nic.acls ?? [] })));
}

/** Returns the keys of the ACLs that are enforced on each NIC, those of its network first. */
export function listEnforcedAcls(
  acls: readonly NetworkACL[],
  { devices, ...owner }: AclSubject,
  getNetwork: (name: string) => Network | undefined,
): readonly (readonly string[])[] {
  return [...devices.values()].flatMap(({ nic }) => {
    const network = nic && getNetwork(nic.network);
    if (nic === undefined || network === undefined || !supportsAclsAndForwards(network)) return [];
    const own = acls.filter((acl) => aclAppliesToNic(acl, { ...owner, acls: nic.acls ?? [] }));
    return [[...(network.spec.acls ?? []).map(keyOfNetworkAcl), ...own.map(keyOf).toSorted()]];
  });
}
