import type { Network } from '../../api/generated/network.ts';
import type { NetworkState } from '../../api/network/network-state.ts';
import type { CardOwner, PlanPolicies } from './policies.ts';

/** What one kind of network implements. Deciding what to do is `plan.ts`; drivers look and act. */
export interface NetworkDriver {
  readonly type: Network['spec']['type'];

  /** What it waits for that is not one of its pieces, if anything. Throws where waiting does not help. */
  findWait?(spec: NetworkSpec): string | undefined;

  /** What the network consists of on this host, in the order in which it can work. Pure. */
  render(spec: NetworkSpec): readonly Piece[];

  /** Reads the host. No side effects; what is absent is absent from the result, not an error. */
  observe(network: NetworkRef, signal: AbortSignal): Promise<NetworkObservation>;

  /** Does one step. A step that is already done succeeds and changes nothing. */
  apply(network: NetworkRef, step: NetworkStep, signal: AbortSignal): Promise<void>;

  /**
   * A card that is about to be plugged into `keeper`, of whatever type, is forgotten by all other networks. It keeps the name of
   * its interface, so they would wait for ever for that to go.
   */
  releaseCard?(id: string, keeper: string, signal: AbortSignal): Promise<void>;
  readState?(network: Pick<NetworkRef, 'interface' | 'name'>, signal: AbortSignal): Promise<NetworkState>;

  /** Of a network that spans the members, where each member tells names and routes by itself. */
  putDirectory?(network: NetworkRef, directory: Directory, signal: AbortSignal): Promise<void>;

  /** Where each member carries out ACLs and forwards by itself. They are in force when it returns. */
  putPolicies?(network: NetworkSpec, plan: PlanPolicies, signal: AbortSignal): Promise<void>;
}

export interface Directory {
  readonly names: readonly { readonly name: string; readonly address: string }[];
  readonly routes: readonly FarRoute[];
}

/** A subnet behind a card on another member. */
export interface FarRoute {
  readonly subnet: string;
  readonly hwaddr: string;
  readonly ipv4Address: string | undefined;
}

export interface NetworkRef {
  readonly name: string;
  readonly uid: string;
  /** Name of the interface on this host, at most 15 characters. */
  readonly interface: string;
  /** Interfaces of the host that were made ports of it, and may still be. */
  readonly takenInterfaces: readonly string[];
}

export interface NetworkSpec extends NetworkRef {
  readonly hwaddr: string;
  readonly mtu: number;
  readonly ipv4?: Ipv4Spec;
  readonly ipv6?: Ipv6Spec;
  readonly dns: DnsSpec;
  /** The interface of the host that cards are put on. */
  readonly parent?: string;
  /** Interfaces of the host that become ports. */
  readonly externalInterfaces: readonly string[];
  /** With the bridges of the other members: by its tunnel, or else by its external interfaces. */
  readonly isJoined?: boolean;
  readonly tunnel?: TunnelSpec;
  /** Nothing is routed between it and other networks of ours, but for its peers. */
  readonly isPrivate?: boolean;
  /** Their interfaces. */
  readonly peers?: readonly string[];
}

export interface TunnelSpec {
  readonly protocol: 'gre' | 'vxlan';
  readonly id: number;
  /** Of VXLAN. */
  readonly port: number;
  readonly local: string;
  readonly remotes: readonly string[];
}

export interface RenderedText {
  readonly text: string;
  /** What the host is asked for, instead of comparing texts. */
  readonly digest: string;
}

/** One thing of which a network consists on a host: an interface, rules, a service. Other kinds have other pieces. */
export interface Piece extends RenderedText {
  readonly id: string;
}

/** Begins the id of a piece that belongs to the whole host. It stays: others may have come to rely on it. */
export const hostPiece = 'host/';

export interface SubnetSpec {
  /** The gateway's address with the subnet's size, `10.5.0.1/24`. */
  readonly address: string;
  /** Of this member alone, where the gateway's is that of all. */
  readonly nodeAddress?: string | undefined;
  readonly hasNat: boolean;
  /** In place of the member's own. */
  readonly natAddress?: string | undefined;
  readonly isUnrouted?: boolean;
  readonly hasDhcp: boolean;
}

export interface Ipv4Spec extends SubnetSpec {
  /** `FIRST-LAST` each; empty for the whole subnet. */
  readonly dhcpRanges: readonly string[];
  /** Kept for the routers of OVN networks, in the same form. */
  readonly ovnRanges?: readonly string[] | undefined;
  readonly dhcpExpirySeconds: number;
}

export interface Ipv6Spec extends SubnetSpec {
  /** DHCPv6 hands out the addresses, which cards otherwise make for themselves. */
  readonly isStateful?: boolean;
}

export interface DnsSpec {
  readonly domain: string;
  readonly hasNames: boolean;
  readonly search?: readonly string[];
}

/** One interface of an instance, for DHCP, DNS and what it may send. */
export interface NetworkHost {
  /** Unique in the network: the host's end of the interface. */
  readonly id: string;
  readonly hwaddr: string;
  /** Found as `name.namespace.domain`, in its own namespace as `name`; absent where the network gives no names. */
  readonly name?: { readonly name: string; readonly namespace: string };
  /** Reserved for it; otherwise the driver chooses. */
  readonly ipv4Address?: string;
  readonly ipv6Address?: string;
  /** Bytes a second that it may receive, and send. */
  readonly ingressRate?: number;
  readonly egressRate?: number;
  /** Of its packets, in the queues of the host. */
  readonly priority?: number;
  /** Subnets that the host sends to it, and that it may send from. */
  readonly routes?: readonly string[];
  /** Whether it may use addresses that are not its own, and answer as a gateway does. */
  readonly isUnfiltered: boolean;
  /** The network is not for its namespace any more: it may send nothing. */
  readonly isBarred?: true;
  /** Its instance was refused an address, and does not hold this MAC address: it keeps that only until the owner comes to this member. */
  readonly isRefused?: true;
  readonly owner?: CardOwner;
  /** On a network with a parent. */
  readonly card?: ParentCard;
}

/** What it takes to put a card on a parent, beside what every network knows of it. */
export interface ParentCard {
  /** Inside. */
  readonly name: string;
  /** The container gets the interface itself, and nothing on the host sees what it sends. */
  readonly isDirect: boolean;
  readonly mtu?: number | undefined;
  readonly vlan?: number | undefined;
  readonly taggedVlans?: readonly number[] | undefined;
  readonly isIsolated?: boolean | undefined;
  readonly queueLength?: number | undefined;
  /** Why it is not attached, and what would be right. */
  readonly refusal?: string | undefined;
}

export interface NetworkObservation {
  /** The uid of the network that its interface was made for; absent where there is none of ours. */
  readonly ownerUid?: string;
  /** Of each piece that is there the digest; another one than any that is rendered where it is not as it was put. */
  readonly pieces: ReadonlyMap<string, string>;
  /** Ids of the hosts that DHCP and DNS know. */
  readonly hostIds: readonly string[];
}

export type NetworkStep =
  /** Makes it, or makes it as wanted again. */
  | { readonly action: 'putPiece'; readonly piece: Piece; readonly network: NetworkSpec }
  | { readonly action: 'removePiece'; readonly id: string }
  /** Refused as `InUse` when it wants an address or a route that another has. */
  | { readonly action: 'putHost'; readonly host: NetworkHost; readonly network: NetworkSpec }
  /** Sees to it that these interfaces, as far as they are there, can send only what is theirs. */
  | { readonly action: 'guardPorts'; readonly ids: readonly string[] }
  /** Waits, without a word, while its interface is there. */
  | { readonly action: 'removeHost'; readonly id: string }
  /** All pieces but those of the host, and its files. */
  | { readonly action: 'deleteNetwork' };
