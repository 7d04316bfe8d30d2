import { createHash } from 'node:crypto';
import { isIP } from 'node:net';
import { networkSettings } from '../../api/defaults.ts';
import type { Member } from '../../api/generated/member.ts';
import type { Network, NetworkStatusNode } from '../../api/generated/network.ts';
import { hasTunnels, isOverlayBridge } from '../../api/network/network.ts';
import { canonicalIp } from '../../base/net/canonical-ip.ts';
import { deriveSlaacAddress } from '../../base/net/eui64.ts';
import { formatIpv4, isInRanges, allocatableRanges, walkRangesDown } from '../../base/net/ipv4-ranges.ts';
import { hostOfCidr } from '../../base/net/subnets.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import type { Draft } from '../draft.ts';
import { blocked, settled, type Outcome, type Step } from '../step.ts';
import { withoutPort } from '../../base/net/without-port.ts';
import { claimsOfNetwork, tunnelScope, type AllocationRegistry } from './claims.ts';
import { findFanBlock } from './fan.ts';

export interface TunnelMeshDeps {
  readonly listMembers: () => readonly Member[];
  readonly claims: AllocationRegistry;
  /** The addresses that the network's instances report. A bridge that was not joined before has leases, but no ports yet. */
  readonly listInstanceAddresses: () => readonly string[];
}

const tunnelIds = 2 ** 24 - 1;

/**
 * Plans the mesh of a bridge that spans members: a tunnel ID, and each member's tunnel endpoint and node addresses. Offline
 * members keep their entries. A member that lacks something reports that in its part, and does not block the others.
 */
export const tunnelMeshStep: Step<Draft<Network>, TunnelMeshDeps> = {
  run(draft, deps) {
    const { claims } = deps;
    const { metadata, status } = draft;
    status.tunnelId = hasTunnels(draft) ? chooseTunnelId(draft, claims) : undefined;
    status.nodes = isOverlayBridge(draft) ? listNodes(draft, deps) : undefined;
    claims.add(metadata.name, claimsOfNetwork(draft));
    return findTunnelProblem(draft) ?? settled;
  },
};

function chooseTunnelId(network: Draft<Network>, claims: AllocationRegistry): number | undefined {
  const { name, uid = '' } = network.metadata;
  const isFree = (id: number): boolean => claims.isFreeFor(name, { scope: tunnelScope, value: `${id}` });
  const desired = networkSettings(network).bridge.tunnelId;
  const { tunnelId: held } = network.status;
  if (desired !== undefined) return [desired, held].find((id) => id !== undefined && isFree(id));
  let id = held ?? 1 + (createHash('sha256').update(uid).digest().readUInt32BE() % tunnelIds);
  while (!isFree(id)) id = 1 + (id % tunnelIds);
  return id;
}

function findTunnelProblem(network: Draft<Network>): Outcome | undefined {
  const desired = networkSettings(network).bridge.tunnelId;
  if (desired === undefined || desired === network.status.tunnelId) return undefined;
  const message = 'another network has this spec.bridge.tunnelId; choose another, or omit it';
  return blocked('TunnelIdTaken', message, true);
}

function listNodes(network: Draft<Network>, deps: TunnelMeshDeps): NetworkStatusNode[] {
  const { claims, listMembers, listInstanceAddresses } = deps;
  const { name: scope, uid = '' } = network.metadata;
  const { ipv4Address: subnet, ipv6Address, nodes = [] } = network.status;
  const known = new Map(nodes.map((node) => [node.name, node]));
  const { bridge, ipv4 } = networkSettings(network);
  const ranges =
    subnet === undefined ? [] : allocatableRanges({ address: subnet, dhcpRanges: ipv4.dhcpRanges });
  const fits = (value: string | undefined): value is string =>
    value !== undefined &&
    value !== hostOfCidr(subnet ?? '') &&
    isInRanges(ranges, value) &&
    claims.isFreeFor(scope, { scope, value });
  const used = new Set([...nodes.map((node) => node.ipv4Address), ...listInstanceAddresses()]);
  const isNew = (value: string | undefined): boolean => fits(value) && !used.has(value);
  // Node addresses are allocated from the top of the range, which users rarely choose for an instance.
  const free = walkRangesDown(ranges).filter(isNew);
  return listMembers()
    .toSorted((one, other) => (one.metadata.name < other.metadata.name ? -1 : 1))
    .map((member) => {
      const { name } = member.metadata;
      const { hwaddr = nodeHwaddr(uid, member), ipv4Address: held } = known.get(name) ?? {};
      const given = network.spec.members?.find((part) => part.name === name)?.tunnelAddress;
      const tunnelAddress = hasTunnels(network) ? findTunnelAddress(member, given) : undefined;
      const block =
        bridge.mode === 'fan' && subnet !== undefined ? findFanBlock(subnet, tunnelAddress) : undefined;
      const ipv4Address = fits(held)
        ? held
        : ([block && formatIpv4(block.first)].find(isNew) ?? free.next().value);
      used.add(ipv4Address);
      return {
        name,
        hwaddr,
        ipv4Address,
        ipv6Address: deriveSlaacAddress(ipv6Address, hwaddr),
        tunnelAddress,
      };
    });
}

/** A locally administered MAC address, outside the prefix of instance NICs. */
function nodeHwaddr(networkUid: string, { metadata }: Member): string {
  const digest = sha256Hex(`${networkUid}\n${metadata.uid ?? ''}\n${metadata.name}`);
  return `0e${digest.slice(0, 10).replaceAll(/../g, ':$&')}`;
}

/** Returns the member's tunnel endpoint. A member that has a host name and several addresses needs an explicit one. */
export function findTunnelAddress(member: Member, given: string | undefined): string | undefined {
  const host = withoutPort(member.status?.address ?? member.spec.address);
  const ipv4 = member.status?.addresses?.filter((address) => isIP(address) === 4) ?? [];
  const address = given ?? (isIP(host) === 0 ? (ipv4.length === 1 ? ipv4[0] : undefined) : host);
  return address && canonicalIp(address);
}
