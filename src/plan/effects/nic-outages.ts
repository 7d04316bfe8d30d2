import { isDeepStrictEqual } from 'node:util';
import { networkSettings } from '../../api/defaults.ts';
import type { InstanceStatus } from '../../api/generated/instance.ts';
import type { Network } from '../../api/generated/network.ts';
import { parentInterfaceOn } from '../../api/network/parent-network.ts';
import { canonicalIp } from '../../base/net/canonical-ip.ts';
import { canonicalSubnet, containsSubnet, hostOfCidr } from '../../base/net/subnets.ts';
import type { NicView } from './nic-view.ts';

export type Family = 'inet' | 'inet6';

/** A loss of connectivity of an instance that keeps running. */
export interface NicOutage {
  readonly network: string;
  readonly message: string;
  /** The address families in which the NIC is unreachable at all its former addresses, until a user acts. */
  readonly lostFamilies: readonly Family[];
}

export interface NicChange {
  readonly device: string;
  readonly before: NicView;
  readonly after: NicView | undefined;
  readonly isReplugged: boolean;
  readonly status: InstanceStatus;
}

const families = [
  { field: 'ipv4Address', family: 'inet' },
  { field: 'ipv6Address', family: 'inet6' },
] as const;
const mayNeedRestart = 'restart the instance unless its guest requests an address again';

/** Returns what a change does to the connectivity of one NIC of a running instance. */
export function findNicOutage(change: NicChange): NicOutage | undefined {
  const { device, before, after, status } = change;
  if (before.network === undefined) return undefined;
  const { network } = before.nic;
  const report = (text: string | undefined, lost: readonly { readonly family: Family }[]) =>
    text === undefined
      ? undefined
      : { network, message: `${device} ${text}`, lostFamilies: lost.map(({ family }) => family) };
  // A NIC that did not work before loses no connectivity, but a fix of its address still needs a restart.
  const works = before.problem === undefined;
  const cutOff = works ? describeCutOff(change) : undefined;
  if (cutOff !== undefined || after === undefined || after.problem !== undefined)
    return report(cutOff, families);
  const lost = families.flatMap((one) => {
    const text = describeLostAddress(change, after, one);
    return text === undefined ? [] : { ...one, text };
  });
  return report(
    lost[0]?.text ?? (works ? describeLoss(before, after, status.member ?? '') : undefined),
    lost,
  );
}

function describeCutOff({ before, after, isReplugged }: NicChange): string | undefined {
  if (after === undefined) return `is detached from network ${before.nic.network}`;
  if (after.problem !== undefined) return `is cut off: ${after.problem}`;
  if (after.nic.network !== before.nic.network)
    return `moves to network ${after.nic.network}, and loses its addresses; ${mayNeedRestart}`;
  return isReplugged ? `is replugged, and loses its addresses; ${mayNeedRestart}` : undefined;
}

/** A guest keeps its address and gateway until its lease ends, but the network follows the spec at once. */
function describeLostAddress(
  { before, status }: NicChange,
  after: NicView,
  { field, family }: (typeof families)[number],
): string | undefined {
  const from = before.network?.status?.[field];
  const to = after.network?.status?.[field];
  if (from === undefined) return undefined;
  const { network } = after.nic;
  if (to === undefined)
    return `loses its address in ${canonicalSubnet(from)}, which network ${network} gives up`;
  const [had, gets] = [before, after].map(({ resolved }) => {
    const address = resolved?.host[field];
    return address && canonicalIp(address);
  });
  const seen = (status.addresses ?? [])
    .filter((one) => one.interface === before.resolved?.spec.name && one.family === family)
    .map(({ address }) => canonicalIp(address));
  const own = seen.find((address) => containsSubnet(from, address)) ?? had ?? canonicalSubnet(from);
  // An IPv6 guest uses the gateway's link-local address.
  const hasOtherGateway = family === 'inet' && hostOfCidr(from) !== hostOfCidr(to);
  const isBack = seen.some((address) => containsSubnet(to, address) && !containsSubnet(from, address));
  const remedy = 'restart the instance';
  if (!isBack && (hasOtherGateway || !containsSubnet(to, own)))
    return `is cut off until a restart, because network ${network} changes from ${from} to ${to}; ${remedy}`;
  if (gets === undefined || gets === had || seen.includes(gets)) return undefined;
  // A port that is created by a change of the network's mode takes over the guest's current address.
  if (had === undefined && after.nic[field] === undefined && seen.length === 0) return undefined;
  return `is cut off until a restart, because its address changes to ${gets}; ${remedy}`;
}

/** Describes an outage that is brief, or affects only some destinations. */
function describeLoss(before: NicView, after: NicView, member: string): string | undefined {
  if (before.network === undefined || after.network === undefined) return undefined;
  const { name } = after.network.metadata;
  if (before.resolved?.host.isUnfiltered === true && after.resolved?.host.isUnfiltered === false)
    return `may no longer send from other addresses than its own on network ${name}`;
  const had = listPaths(before.network, member);
  const has = listPaths(after.network, member);
  const lost = had.filter((path) => !has.includes(path));
  if (lost.length > 0) return `loses ${lost.join(', ')} on network ${name}`;
  const from = readWiring(before.network, member);
  const to = readWiring(after.network, member);
  const fields = Object.keys(from).filter((field) => !isDeepStrictEqual(from[field], to[field]));
  return fields.length === 0
    ? undefined
    : `is interrupted while network ${name} changes its ${fields.join(', ')}`;
}

/** The services and connections of a network on which its guests may depend. */
function listPaths(network: Network, member: string): readonly string[] {
  const { spec, status = {} } = network;
  const settings = networkSettings(network);
  const ofFamily = (family: 'ipv4' | 'ipv6'): readonly string[] => {
    if (status[`${family}Address`] === undefined) return [];
    return (['dhcp', 'nat', 'routing'] as const).flatMap((field) =>
      settings[family][field] ? `${family}.${field}` : [],
    );
  };
  const { externalInterfaces = [] } = spec.members?.find(({ name }) => name === member) ?? {};
  return [
    ...ofFamily('ipv4'),
    ...ofFamily('ipv6'),
    ...(settings.bridge.mode === 'standard' ? [] : ['the instances on other members']),
    ...(spec.ovn?.uplink === undefined ? [] : [`the uplink ${spec.ovn.uplink}`]),
    ...(spec.peers ?? []).map((peer) => `the peer ${peer}`),
    ...externalInterfaces.map((one) => `the external interface ${one}`),
  ];
}

/** The settings whose change recreates links, or invalidates what guests have cached. */
function readWiring(network: Network, member: string): Readonly<Record<string, unknown>> {
  const { driver, mode, hwaddr, tunnelId, tunnelPort } = networkSettings(network).bridge;
  const { tunnelAddress } = network.spec.members?.find(({ name }) => name === member) ?? {};
  return {
    parent: parentInterfaceOn(network, member),
    'bridge.driver': driver,
    'bridge.mode': mode,
    'bridge.hwaddr': hwaddr,
    tunnels:
      mode === 'standard' ? undefined : [tunnelId ?? network.status?.tunnelId, tunnelPort, tunnelAddress],
  };
}
