import type { InstanceDeviceNic } from '../../api/generated/instance.ts';
import type { Network } from '../../api/generated/network.ts';
import { networkACLs } from '../../api/generated/resources.ts';
import { defaultNamespace } from '../../api/names.ts';
import { keyOfNetworkAcl } from '../../api/policy/compile-policy.ts';
import { parseKey } from '../../api/resource.ts';
import type { StoreView } from '../../apiserver/admission/store-view.ts';
import { isInRanges, usableRange } from '../../base/net/ipv4-ranges.ts';
import { canonicalSubnet, containsSubnet } from '../../base/net/subnets.ts';
import type { ResolvedNic } from '../../hostagent/device/driver.ts';
import { resolveNic } from '../../hostagent/device/nic.ts';
import type { InstanceReferenceLookup } from '../../hostagent/instance/spec/resolve-instance.ts';
import { deviceId } from '../../api/instance/device-names.ts';
import type { ExpandedInstance } from '../../api/instance/expand-instance.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { isDeleting } from '../../reconcilers/finalizers.ts';

/** One NIC, resolved on its own: networks follow the spec even while something else blocks the instance. */
export interface NicView {
  readonly nic: InstanceDeviceNic;
  readonly network: Network | undefined;
  readonly resolved: ResolvedNic | undefined;
  /** Why the NIC cannot work. */
  readonly problem: string | undefined;
}

/** Returns the instance's NICs by device name. */
export function readNics(
  instance: Instance,
  { devices }: ExpandedInstance,
  clusterView: InstanceReferenceLookup,
  view: StoreView,
): ReadonlyMap<string, NicView> {
  const { namespace = defaultNamespace, uid = '' } = instance.metadata;
  const read = (name: string, nic: InstanceDeviceNic): NicView => {
    const network = clusterView.getNetwork(nic.network);
    if (network === undefined)
      return { nic, network, resolved: undefined, problem: `network ${nic.network} does not exist` };
    const found = resolveNic(
      instance,
      name,
      nic,
      network,
      clusterView.getPort(deviceId(uid, name)),
      clusterView.memberName,
    );
    const resolved = 'reason' in found ? undefined : found;
    const refusal = resolved?.host.nic?.refusal;
    const problem =
      findOutside(nic, network) ??
      ('reason' in found && !found.reason.endsWith('NotReady') ? found.message : undefined) ??
      (refusal && `network ${nic.network} ${refusal}`) ??
      findMissingAcl(
        view,
        nic.acls?.map((acl) => `${namespace}/${acl}`),
      ) ??
      findMissingAcl(view, network.spec.acls?.map(keyOfNetworkAcl));
    return { nic, network, resolved, problem };
  };
  return new Map([...devices].flatMap(([name, { nic }]) => (nic ? [[name, read(name, nic)] as const] : [])));
}

function findOutside(nic: InstanceDeviceNic, { metadata, status = {} }: Network): string | undefined {
  const describe = (address: string, subnet: string): string =>
    `the reserved address ${address} is outside ${canonicalSubnet(subnet)}, the subnet of network ${metadata.name}; change or remove it`;
  const { ipv4Address: ipv4, ipv6Address: ipv6 } = status;
  if (
    nic.ipv4Address !== undefined &&
    ipv4 !== undefined &&
    !isInRanges([usableRange(ipv4)], nic.ipv4Address)
  )
    return describe(nic.ipv4Address, ipv4);
  if (nic.ipv6Address !== undefined && ipv6 !== undefined && !containsSubnet(ipv6, nic.ipv6Address))
    return describe(nic.ipv6Address, ipv6);
  return undefined;
}

function findMissingAcl(view: StoreView, keys: readonly string[] = []): string | undefined {
  const missing = keys.find((key) => {
    const acl = view.get(networkACLs, parseKey(key));
    return acl === undefined || isDeleting(acl.metadata);
  });
  return missing && `all traffic is dropped while NetworkACL ${missing} does not exist`;
}
