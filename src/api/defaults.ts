import type { Cluster, ClusterSpec } from './generated/cluster.ts';
import type { Image } from './generated/image.ts';
import type { InstanceSpec } from './generated/instance.ts';
import type { MemberSpec } from './generated/member.ts';
import type { Network, NetworkSpec } from './generated/network.ts';
import { defaultClusterGroup, defaultProfile } from './names.ts';
import { isParentType } from './network/parent-network.ts';

type PlainSettings = Omit<
  ClusterSpec,
  | 'acme'
  | 'healing'
  | 'cpuBaselines'
  | 'gitServers'
  | 'hostAccess'
  | 'oidc'
  | 'proxy'
  | 'ovn'
  | 'rebalancing'
  | 'lxdAPI'
  | 'placement'
  | 'shutdown'
  | 'trash'
  | 'upgrade'
  | 'upgradeHold'
  | 'virtualAddress'
>;

/**
 * Defaults are applied when a value is read, and are never written to a spec, so that an unset field follows the default of
 * a later release. The descriptions in crds/ state the same values.
 */
export type ClusterSettings = {
  readonly [K in keyof PlainSettings]-?: NonNullable<PlainSettings[K]>;
};

const clusterDefaults: ClusterSettings = {
  // Not WireGuard's usual port, which the host's own VPN may have.
  wireGuardPort: 51_821,
  tunnelEncryption: 'none',
  maxVoters: 3,
  maxStandby: 2,
  offlineThresholdSeconds: 20,
  healingThresholdSeconds: 0,
  imagesMinimalReplica: 3,
  imagesAutoUpdateHours: 6,
  imagesCacheExpiryDays: 10,
  joinTokenExpiry: '3H',
  zonePort: 8_853,
};

/** Returns the cluster's effective settings, which are the defaults if the Cluster object does not exist yet. */
export function clusterSettings(cluster: Cluster | undefined): ClusterSettings {
  const spec = cluster?.spec ?? {};
  return {
    maxVoters: spec.maxVoters ?? clusterDefaults.maxVoters,
    maxStandby: spec.maxStandby ?? clusterDefaults.maxStandby,
    offlineThresholdSeconds: spec.offlineThresholdSeconds ?? clusterDefaults.offlineThresholdSeconds,
    healingThresholdSeconds: spec.healingThresholdSeconds ?? clusterDefaults.healingThresholdSeconds,
    imagesMinimalReplica: spec.imagesMinimalReplica ?? clusterDefaults.imagesMinimalReplica,
    imagesAutoUpdateHours: spec.imagesAutoUpdateHours ?? clusterDefaults.imagesAutoUpdateHours,
    imagesCacheExpiryDays: spec.imagesCacheExpiryDays ?? clusterDefaults.imagesCacheExpiryDays,
    joinTokenExpiry: spec.joinTokenExpiry ?? clusterDefaults.joinTokenExpiry,
    zonePort: spec.zonePort ?? clusterDefaults.zonePort,
    tunnelEncryption: spec.tunnelEncryption ?? clusterDefaults.tunnelEncryption,
    wireGuardPort: spec.wireGuardPort ?? clusterDefaults.wireGuardPort,
  };
}

export function rebalancingSettings(rebalancing: NonNullable<ClusterSpec['rebalancing']> = {}) {
  return {
    enabled: rebalancing.enabled ?? false,
    thresholdPercent: rebalancing.thresholdPercent ?? 20,
    holdSeconds: rebalancing.holdSeconds ?? 300,
    minimumGainPercent: rebalancing.minimumGainPercent ?? 2,
    cooldownSeconds: rebalancing.cooldownSeconds ?? 21_600,
    maxMoves: rebalancing.maxMoves ?? 1,
  } as const;
}

export type HealingSettings = ReturnType<typeof healingSettings>;

/** A threshold of 0 disables healing. */
export function healingSettings(cluster: Cluster | undefined) {
  const { healingThresholdSeconds: seconds, offlineThresholdSeconds } = clusterSettings(cluster);
  const { maxMembers = 1, maxInstances = 10, requireFencing = false } = cluster?.spec?.healing ?? {};
  const thresholdMs = seconds === 0 ? 0 : Math.max(seconds, offlineThresholdSeconds) * 1_000;
  return { thresholdMs, maxMembers, maxInstances, requireFencing };
}

/** How long the cluster waits for late members after all hosts were off. */
export function coldStartGraceMs(cluster: Cluster | undefined): number {
  return (cluster?.spec?.healing?.coldStartSeconds ?? 600) * 1_000;
}

export function memberSettings(spec: MemberSpec) {
  return {
    failureDomain: spec.failureDomain ?? 'default',
    roles: spec.roles ?? [],
    groups: spec.groups ?? [defaultClusterGroup],
    scheduling: spec.scheduling ?? 'all',
    evacuated: spec.evacuated ?? false,
  } as const;
}

/** An empty list means no profiles. Only an absent list means the default profile. */
export function instanceProfiles({ profiles }: Pick<InstanceSpec, 'profiles'>): readonly string[] {
  return profiles ?? [defaultProfile];
}

export function wantsRunning({ running, hold }: Pick<InstanceSpec, 'hold' | 'running'>): boolean {
  return hold === undefined && (running ?? true);
}

export function wantsFrozen({ frozen }: Pick<InstanceSpec, 'frozen'>): boolean {
  return frozen ?? false;
}

export function bootSettings({ priority, delaySeconds, stopSeconds }: NonNullable<InstanceSpec['boot']>) {
  return {
    priority: priority ?? 0,
    delaySeconds: delaySeconds ?? 0,
    stopSeconds: stopSeconds ?? 30,
  } as const;
}

export function instanceType({ type }: Pick<InstanceSpec, 'type'>): NonNullable<InstanceSpec['type']> {
  return type ?? 'container';
}

export function imageType({ spec }: Image): NonNullable<Image['spec']['type']> {
  return spec.type ?? 'container';
}

export interface NetworkSettings {
  readonly bridge: ReturnType<typeof bridgeSettings>;
  readonly ipv4: ReturnType<typeof ipv4Settings>;
  readonly ipv6: ReturnType<typeof ipv6Settings>;
  readonly dns: ReturnType<typeof dnsSettings>;
}

export function networkSettings({ spec, status }: Network): NetworkSettings {
  const isOverIpv6 = status?.nodes?.some(({ tunnelAddress }) => tunnelAddress?.includes(':')) ?? false;
  return {
    ipv4: ipv4Settings(isParentType(spec.type) ? { address: 'none' } : spec.ipv4),
    bridge: bridgeSettings(
      (isOverIpv6 ? 40 : 20) + (status?.wireGuardPort === undefined ? 0 : wireGuardOverheadBytes),
      spec.type === 'ovn' ? { mtu: 1_500 - geneveOverheadBytes, ...spec.bridge } : spec.bridge,
    ),
    ipv6: ipv6Settings(spec.ipv6),
    dns: dnsSettings(spec.dns),
  };
}

/** The overhead of Geneve with OVN's options over IPv4. Over IPv6 it is 20 bytes more. */
export const geneveOverheadBytes = 58;
/** A tunnel's overhead besides the outer IP header: the inner Ethernet header, plus UDP and VXLAN, or GRE with a key. */
export const tunnelOverheadBytes = {
  vxlan: 30,
  fan: 30,
  gre: 22,
  standard: undefined,
  external: undefined,
} as const;
/** The additional overhead of encryption: UDP, WireGuard's header and tag, and the IPv4 header inside. */
export const wireGuardOverheadBytes = 60;

/** `hwaddr` has no default here, because it is derived from the cluster's id and the network's name. */
function bridgeSettings(outerBytes: number, bridge: NonNullable<NetworkSpec['bridge']> = {}) {
  const { driver = 'native', mode = 'standard', tunnelPort = 4_789, hwaddr, tunnelId } = bridge;
  const ownBytes = tunnelOverheadBytes[mode];
  const mtu = bridge.mtu ?? (ownBytes === undefined ? 1_500 : 1_500 - ownBytes - outerBytes);
  return { driver, mode, mtu, hwaddr, tunnelId, tunnelPort } as const;
}

function ipv4Settings(ipv4: NonNullable<NetworkSpec['ipv4']> = {}) {
  return {
    address: ipv4.address ?? 'auto',
    nat: ipv4.nat ?? true,
    natAddress: ipv4.natAddress,
    routing: ipv4.routing ?? true,
    dhcp: ipv4.dhcp ?? true,
    dhcpRanges: ipv4.dhcpRanges ?? [],
    dhcpExpirySeconds: ipv4.dhcpExpirySeconds ?? 3_600,
  } as const;
}

/** Whether `nat` is on by default depends on the subnet that is chosen. */
function ipv6Settings(ipv6: NonNullable<NetworkSpec['ipv6']> = {}) {
  const { address = 'none', nat, natAddress, routing = true, dhcp = true, dhcpStateful = false } = ipv6;
  return { address, nat, natAddress, routing, dhcp, dhcpStateful } as const;
}

function dnsSettings({ domain, mode, search }: NonNullable<NetworkSpec['dns']> = {}) {
  return { domain: domain ?? 'muster', mode: mode ?? 'managed', search: search ?? [] } as const;
}
