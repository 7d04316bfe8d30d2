import type { NetworkForward } from '../../api/generated/network-forward.ts';
import type { Network } from '../../api/generated/network.ts';
import { spansMembers } from '../../api/network/network.ts';
import { isForwardActive } from '../../api/policy/forwards.ts';
import { canonicalSubnet, containsSubnet } from '../../base/net/subnets.ts';
import { buildNetworkSpec } from '../network/build-network-spec.ts';
import type { NetworkHost } from '../network/driver.ts';

export interface Announcement {
  readonly prefix: string;
  /** The announced next hop. The default is the member's end of the BGP session. */
  readonly nextHop?: string | undefined;
}

export interface AnnouncementInputs {
  readonly memberName: string;
  readonly isEvacuated: boolean;
  readonly networks: readonly Network[];
  readonly forwards: readonly NetworkForward[];
  /** Returns the NICs of the instances that run on this member. */
  readonly listNics: (network: Network) => readonly NetworkHost[];
}

/**
 * Lists the prefixes that this member announces to a network's peers: those of the network, and of the OVN
 * networks that use it as their uplink. An evacuated member withdraws the prefixes that another member can
 * serve. A route to an instance is withdrawn when the instance leaves.
 */
export function listAnnouncements(network: Network, world: AnnouncementInputs): readonly Announcement[] {
  const { ipv4NextHop, ipv6NextHop } =
    network.spec.members?.find(({ name }) => name === world.memberName)?.bgp ?? {};
  const own = [...(world.isEvacuated ? [] : listShared(network, world)), ...listLocal(network, world)];
  const behind = world.networks.filter(({ status }) => status?.ovn?.uplink === network.metadata.name);
  return [
    ...via(own, ipv4NextHop, ipv6NextHop),
    ...(world.isEvacuated ? [] : behind).flatMap((one) => {
      const { ipv4Address, ipv6Address } = one.status?.ovn ?? {};
      const [ipv4, ipv6] = [ipv4Address, ipv6Address].map((address) => address?.replace(/\/.*/, ''));
      return via(listShared(one, world), ipv4, ipv6).filter(({ nextHop }) => nextHop !== undefined);
    }),
  ];
}

function via(
  all: readonly string[],
  ipv4: string | undefined,
  ipv6: string | undefined,
): readonly Announcement[] {
  return all.map((one) => {
    const isIpv6 = one.includes(':');
    const prefix = canonicalSubnet(one.includes('/') ? one : `${one}/${isIpv6 ? 128 : 32}`);
    return { prefix, nextHop: isIpv6 ? ipv6 : ipv4 };
  });
}

function listShared(network: Network, world: AnnouncementInputs): readonly string[] {
  const subnets = listSubnets(network, world).flatMap(({ address, hasNat, natAddress }) =>
    hasNat ? (natAddress ?? []) : address,
  );
  const forwards = spansMembers(network) ? listForwards(network, world) : [];
  return [...subnets, ...forwards.map(({ spec }) => spec.listenAddress)];
}

function listLocal(network: Network, world: AnnouncementInputs): readonly string[] {
  const { bgp, type } = network.spec;
  const nics = world.listNics(network).filter(({ nic, isBarred }) => nic?.refusal === undefined && !isBarred);
  const open = spansMembers(network) ? listSubnets(network, world).filter(({ hasNat }) => !hasNat) : [];
  const forwards = spansMembers(network) ? [] : listForwards(network, world);
  return [
    ...nics
      .flatMap(({ ipv4Address, ipv6Address }) =>
        [ipv4Address, ipv6Address].filter((one) => one !== undefined),
      )
      .filter((one) => type === 'routed' || open.some(({ address }) => containsSubnet(address, one))),
    ...nics
      .flatMap(({ routes = [] }) => routes)
      .filter((route) => bgp?.routes?.some((subnet) => containsSubnet(subnet, route))),
    ...forwards
      .filter(({ status }) => status?.targets?.some(({ member }) => member === world.memberName))
      .map(({ spec }) => spec.listenAddress),
  ];
}

function listSubnets(network: Network, { memberName }: AnnouncementInputs) {
  const { ipv4, ipv6 } = buildNetworkSpec(network, memberName);
  return [ipv4, ipv6]
    .filter((subnet) => subnet !== undefined)
    .filter(({ isUnrouted }) => isUnrouted !== true);
}

/** Tenants create forwards, so a listen address is announced only while the member actually forwards it. */
function listForwards(network: Network, { forwards }: AnnouncementInputs): readonly NetworkForward[] {
  return forwards.filter((forward) => isForwardActive(forward, network));
}
