import type { ConditionText } from '../../../api/conditions.ts';
import { canonicalSubnet, containsSubnet } from '../../../base/net/subnets.ts';
import { deviceId } from '../../../api/instance/device-names.ts';
import { expandWithExistingProfiles } from '../../../api/instance/expand-instance.ts';
import { isParentType } from '../../../api/network/parent-network.ts';
import type { ResolvedNic } from '../../device/driver.ts';
import { buildNetworkHost } from '../../device/nic.ts';
import { withNetworkPortAddresses } from '../../device/with-network-port-addresses.ts';
import type { InstanceAddress, InstanceObservation } from '../driver.ts';
import type { InstanceReconcileState } from '../reconcile-state.ts';

export interface NetworkFacts {
  readonly observed: InstanceObservation | undefined;
  readonly addresses: readonly InstanceAddress[];
  readonly nics: readonly ResolvedNic[];
  /** The spec has NICs, and the instance runs with none. */
  readonly isDetached?: boolean;
  /** See `InstanceReconcileState.missing`. */
  readonly missing?: readonly string[] | undefined;
}

/** Returns the NICs to check. While the spec cannot be resolved, those are the ones that the instance still runs with. */
export function readNics({
  observed,
  resolution,
  stored,
  world,
}: InstanceReconcileState): Pick<NetworkFacts, 'isDetached' | 'nics'> {
  if (resolution.kind === 'resolved')
    return { nics: resolution.parts.devices.filter((device) => device.type === 'nic') };
  const plugged = (observed?.runsWith?.devices ?? []).filter((device) => device.type === 'nic');
  const wanted = [...expandWithExistingProfiles(stored, world.getProfile).devices].filter(
    ([, { nic }]) => nic !== undefined,
  );
  const nics = wanted.flatMap(([name, { nic }]): ResolvedNic | [] => {
    const spec = plugged.find(({ id }) => id === deviceId(stored.metadata.uid ?? '', name));
    const network = world.getNetwork(spec?.network ?? spec?.bridge ?? '');
    if (nic === undefined || spec === undefined || network === undefined) return [];
    // A NIC that could not be moved to its new network yet still has the settings of its former network.
    const isSame = nic.network === network.metadata.name;
    const desired = buildNetworkHost(
      stored,
      name,
      isSame ? nic : { network: network.metadata.name },
      network,
    );
    return {
      type: 'nic',
      network,
      spec,
      host: withNetworkPortAddresses(desired, network, world.getPort(spec.id)) ?? desired,
    };
  });
  return { nics, isDetached: wanted.length > 0 && plugged.length === 0 && observed?.runsWith !== undefined };
}

/** Returns why a running instance cannot be reached on one of its networks. */
export function findConnectivityProblem(facts: NetworkFacts): ConditionText | undefined {
  if (facts.isDetached === true)
    return { status: 'False', reason: 'NoAddress', message: 'none of its NICs is attached' };
  const missing = missingAddresses(facts);
  if (missing.length > 0)
    return { status: 'False', reason: 'NoAddress', message: `no address yet on ${missing.join(', ')}` };
  const [cutOff] = facts.nics.flatMap((nic) => describeCutOff(nic, facts.addresses) ?? []);
  return cutOff && { status: 'False', ...cutOff, isStalled: true };
}

/** Returns the NICs that lack the address that their network assigns. NICs that are not attached yet are skipped. */
export function missingAddresses({ addresses, nics, observed }: NetworkFacts): readonly string[] {
  const plugged = observed?.runsWith?.devices.map(({ id }) => id);
  return nics
    .filter(({ spec }) => plugged?.includes(spec.id) !== false)
    .filter(({ network: { status }, spec }) => {
      const family = status?.ipv4Address === undefined ? 'inet6' : 'inet';
      const gives = status?.ipv4Address !== undefined || status?.ipv6Address !== undefined;
      return gives && !addresses.some((found) => found.interface === spec.name && found.family === family);
    })
    .map(({ spec }) => spec.name);
}

/**
 * Returns why a NIC is cut off. A port may use only its own address, so a guest is cut off while it keeps a DHCP lease
 * from before a change.
 */
function describeCutOff(
  { network, spec, host }: ResolvedNic,
  addresses: readonly InstanceAddress[],
): Pick<ConditionText, 'message' | 'reason'> | undefined {
  const { name } = network.metadata;
  if (host.isBarred === true || host.isRefused === true)
    return { reason: 'NotAllowed', message: `${spec.name} is cut off: network ${name} refuses it` };
  const { ipv4Address, ipv6Address } = network.status ?? {};
  const subnet = ipv4Address ?? ipv6Address;
  // Unfiltered NICs, and those on a parent interface or on a network without a subnet, may use any address.
  if (subnet === undefined || host.isUnfiltered || isParentType(network.spec.type)) return undefined;
  const [family, reserved] =
    ipv4Address === undefined ? ['inet6', host.ipv6Address] : ['inet', host.ipv4Address];
  const own = addresses.filter((one) => one.interface === spec.name && one.family === family);
  const [first] = own;
  if (first === undefined) return undefined;
  const isUsable = reserved === undefined || containsSubnet(subnet, reserved);
  const remedy = isUsable
    ? 'restart the instance'
    : 'change or remove its reserved address, then restart the instance';
  if (!own.some(({ address }) => containsSubnet(subnet, address))) {
    const message = `${spec.name} is cut off: ${first.address} is outside ${canonicalSubnet(subnet)}, the subnet of network ${name}; ${remedy}`;
    return { reason: 'AddressOutside', message };
  }
  // With IPv6, the guest stays reachable at the address that it has configured for itself.
  if (family === 'inet6' || reserved === undefined || !isUsable) return undefined;
  if (own.some(({ address }) => address === reserved)) return undefined;
  const message = `${spec.name} is cut off: it still uses ${first.address}, and its address is now ${reserved}; ${remedy}`;
  return { reason: 'AddressChanged', message };
}
