import type { Network } from '../../api/generated/network.ts';
import type { NetworkState } from '../../api/network/network-state.ts';
import type { NicOwner, PlanPolicies } from './policies.ts';

/** The interface of a network type. Drivers observe and act; `plan.ts` decides. */
export interface NetworkDriver {
  readonly type: Network['spec']['type'];

  /** Returns the external prerequisite that the network waits for, if any. Throws if waiting cannot help. */
  findWait?(spec: NetworkSpec): string | undefined;

  /** Returns the network's pieces on this host, in dependency order. Pure. */
  render(spec: NetworkSpec): readonly NetworkComponent[];

  /** Reads the host, without side effects. Missing pieces are omitted. */
  observe(network: NetworkRef, signal: AbortSignal): Promise<NetworkObservation>;

  /** Applies one step. Idempotent. */
  apply(network: NetworkRef, step: NetworkStep, signal: AbortSignal): Promise<void>;

  /** Has the network's pieces repaired from now on, until the next step that changes one. `observed` is the latest. */
  keep?(spec: NetworkSpec, observed: NetworkObservation): void;

  /**
   * Removes a NIC from all networks other than the one that it is about to join. Its interface keeps its name, so they
   * would otherwise wait forever for it to disappear.
   */
  releaseNic?(id: string, keeper: string, signal: AbortSignal): Promise<void>;
  readState?(network: Pick<NetworkRef, 'interface' | 'name'>, signal: AbortSignal): Promise<NetworkState>;

  /** Returns the IP addresses that this host has assigned to a NIC. */
  listAssigned?(network: Pick<NetworkRef, 'name'>, id: string): Promise<readonly string[]>;

  /** Sets the names and routes of a network that spans members. */
  putDirectory?(network: NetworkRef, directory: DnsNamesAndRoutes, signal: AbortSignal): Promise<void>;

  /** Applies ACLs and forwards locally. They are in force when this returns. */
  putPolicies?(network: NetworkSpec, plan: PlanPolicies, signal: AbortSignal): Promise<void>;
  /** Returns the local NICs that `putPolicies` plans for, or undefined before its first call. */
  readonly listNics?: (network: string) => readonly NicOwner[] | undefined;
}

export interface DnsNamesAndRoutes {
  readonly names: readonly { readonly name: string; readonly address: string }[];
  readonly routes: readonly RemoteNicRoute[];
}

/** A subnet behind a NIC on another member. */
export interface RemoteNicRoute {
  readonly subnet: string;
  readonly hwaddr: string;
  readonly ipv4Address: string | undefined;
}

export interface NetworkRef {
  readonly name: string;
  readonly uid: string;
  /** Name of the interface on this host, at most 15 characters. */
  readonly interface: string;
  /** Host interfaces that were added as ports, and may still be ports. */
  readonly takenInterfaces: readonly string[];
}

export interface NetworkSpec extends NetworkRef {
  readonly hwaddr: string;
  readonly mtu: number;
  readonly ipv4?: Ipv4Spec;
  readonly ipv6?: Ipv6Spec;
  readonly dns: DnsSpec;
  /** The lines of `raw.dnsmasq`, if they are granted. */
  readonly rawDnsmasq?: readonly string[];
  /** The host interface that NICs attach to. */
  readonly parent?: string;
  /** Interfaces of the host that become ports. */
  readonly externalInterfaces: readonly string[];
  /** The bridge is connected to the other members' bridges, by a tunnel or by its external interfaces. */
  readonly isJoined?: boolean;
  readonly tunnel?: TunnelSpec;
  /** No traffic is routed to other managed networks, except its peers. */
  readonly isPrivate?: boolean;
  /** The interfaces of its peers. */
  readonly peers?: readonly string[];
}

export interface TunnelSpec {
  readonly protocol: 'gre' | 'vxlan';
  readonly id: number;
  /** The VXLAN port. */
  readonly port: number;
  readonly local: string;
  readonly remotes: readonly string[];
  /** Present if `local` and `remotes` are inside WireGuard: the other members' addresses outside it. */
  readonly outerRemotes?: readonly string[];
  readonly wireGuardPort?: number | undefined;
}

export interface RenderedText {
  readonly text: string;
  /** The host's state is compared with this digest, not with the text. */
  readonly digest: string;
}

/** One component of a network on a host, such as an interface, a ruleset or a service. */
export interface NetworkComponent extends RenderedText {
  readonly id: string;
  /** It is not set up while one of these pieces fails. */
  readonly needs?: readonly string[];
}

/** The ID prefix of pieces that belong to the whole host. They are never removed, because other software may rely on them. */
export const hostWideComponentPrefix = 'host/';

export interface SubnetSpec {
  /** The gateway's address with the prefix length, such as `10.5.0.1/24`. */
  readonly address: string;
  /** This member's own address, if all members share the gateway's. */
  readonly nodeAddress?: string | undefined;
  readonly hasNat: boolean;
  /** The SNAT address, instead of the member's own. */
  readonly natAddress?: string | undefined;
  readonly isUnrouted?: boolean;
  readonly hasDhcp: boolean;
}

export interface Ipv4Spec extends SubnetSpec {
  /** `FIRST-LAST` each; empty for the whole subnet. */
  readonly dhcpRanges: readonly string[];
  /** Ranges reserved for OVN routers, in the same form. */
  readonly ovnRanges?: readonly string[] | undefined;
  readonly dhcpExpirySeconds: number;
}

export interface Ipv6Spec extends SubnetSpec {
  /** DHCPv6 assigns the addresses, instead of SLAAC. */
  readonly isStateful?: boolean;
}

export interface DnsSpec {
  readonly domain: string;
  readonly hasNames: boolean;
  readonly search?: readonly string[];
}

/** One NIC of an instance, for DHCP, DNS and filtering. */
export interface NetworkHost {
  /** The name of the host-side interface, unique in the network. */
  readonly id: string;
  readonly hwaddr: string;
  /** Resolves as `name.namespace.domain`, and as `name` in its own namespace. Absent if the network has no DNS. */
  readonly name?: { readonly name: string; readonly namespace: string; readonly aliases?: readonly string[] };
  /** A reserved address. Otherwise the driver allocates one. */
  readonly ipv4Address?: string;
  readonly ipv6Address?: string;
  /** The ingress and egress limits, in bytes per second. */
  readonly ingressRate?: number;
  readonly egressRate?: number;
  /** The priority of its packets in the host's queues. */
  readonly priority?: number;
  /** The addresses of those `routes` that lie in the bridge's own subnet. The NIC answers for them itself. */
  readonly onLink?: readonly string[];
  /** Subnets that are routed to the NIC, and that the NIC may send from. */
  readonly routes?: readonly string[];
  /** Whether the NIC may use other addresses and act as a gateway. */
  readonly isUnfiltered: boolean;
  /** The NIC's namespace may no longer use the network, so all its traffic is dropped. */
  readonly isBarred?: true;
  /**
   * The NIC's instance was refused an address, and does not hold this MAC address. The NIC keeps the MAC address only until its
   * holder arrives on this member.
   */
  readonly isRefused?: true;
  readonly owner?: NicOwner;
  /** Set on a network with a parent. */
  readonly nic?: ParentNic;
}

/** The additional settings of a NIC on a parent interface. */
export interface ParentNic {
  /** The name in the instance. */
  readonly name: string;
  /** The container gets the interface itself, so the host cannot filter its traffic. */
  readonly isDirect: boolean;
  readonly mtu?: number | undefined;
  readonly vlan?: number | undefined;
  readonly taggedVlans?: readonly number[] | undefined;
  readonly isIsolated?: boolean | undefined;
  readonly queueLength?: number | undefined;
  /** Why the NIC is not attached, and how to fix that. */
  readonly refusal?: string | undefined;
}

export interface NetworkObservation {
  /** The UID of the network that owns the interface. Absent if Muster has no such interface. */
  readonly ownerUid?: string;
  /** The digest of each existing piece. A modified piece has a digest that matches no rendered one. */
  readonly pieces: ReadonlyMap<string, string>;
  /** Ids of the hosts that DHCP and DNS know. */
  readonly hostIds: readonly string[];
}

export type NetworkStep =
  /** Creates the piece, or repairs it. */
  | { readonly action: 'putPiece'; readonly piece: NetworkComponent; readonly network: NetworkSpec }
  | { readonly action: 'removePiece'; readonly id: string }
  /** Fails with `InUse` if another NIC has a requested address or route. */
  | { readonly action: 'putHost'; readonly host: NetworkHost; readonly network: NetworkSpec }
  /** Loads the anti-spoofing rules of the listed interfaces that exist, so that they can send only from their own addresses. */
  | { readonly action: 'guardPorts'; readonly ids: readonly string[] }
  /** Does nothing while the NIC's interface still exists. */
  | { readonly action: 'removeHost'; readonly id: string }
  /** Removes the network's files, and all its pieces except the host-wide ones. */
  | { readonly action: 'deleteNetwork' };
