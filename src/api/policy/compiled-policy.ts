import type { NetworkACLIngressRule } from '../generated/network-acl.ts';
import type { Labels } from '../label-selector.ts';

/**
 * The ACLs of one network, with the semantics that every backend implements. A connection passes the egress rules of
 * its source NIC, then the ingress rules of its destination NIC. Replies and related ICMP errors pass; the initiator's
 * packets are checked against the current rules. ARP, neighbor discovery, DHCP and the network's DNS always pass.
 * Forwards apply first, so rules see the client's address and the target's address and port.
 */
export interface CompiledPolicy {
  /** A NIC that is in no group is not filtered. */
  readonly groups: readonly NicGroup[];
  /** Non-overlapping subnets, IPv4 first. A set keeps its name when its addresses change. */
  readonly sets: ReadonlyMap<string, readonly string[]>;
  /** Messages about missing references and exceeded limits, which fail closed. */
  readonly problems: readonly string[];
}

/** NICs that have the same rules. */
export interface NicGroup extends Readonly<Record<Direction, readonly Tier[]>> {
  /** Hex digits, like the names of sets. Stable when NICs or rules change. */
  readonly name: string;
  /** The IDs of the NICs. */
  readonly nics: readonly string[];
  readonly problems: readonly string[];
}

export type Direction = 'egress' | 'ingress';
export type Action = NetworkACLIngressRule['action'];

/**
 * The first rule that matches decides, and the last rule matches everything. A packet that one tier allows goes on to
 * the next tier: the network's comes first, then the namespace's. Without tiers everything passes.
 */
export type Tier = readonly CompiledRule[];

export interface CompiledRule extends Match {
  readonly action: Action;
  readonly isLogged: boolean;
  /** As in `shop/web ingress 2` or `shop/web ingress default`; only letters, digits, spaces and `./-`. */
  readonly origin: string;
}

export interface Match {
  /** Names of sets, one of which must contain the peer's address. Absent matches any peer. Never empty. */
  readonly peers?: readonly string[];
  /** The name of a set that must contain the address at the NIC's own end. Absent matches any. */
  readonly local?: string;
  /** One of these must match. Absent matches any service. Never empty. */
  readonly services?: readonly Service[];
}

/** `icmp` applies only to IPv4, and `icmpv6` only to IPv6. */
export type Service =
  | { readonly protocol: 'icmp' | 'icmpv6'; readonly type?: number; readonly code?: number }
  | (PortRange & { readonly protocol: 'tcp' | 'udp'; readonly source?: PortRange });

export interface PortRange {
  readonly first: number;
  readonly last: number;
}

/** The properties of a NIC that policies use. */
export interface PolicyNic {
  readonly id: string;
  readonly namespace: string;
  readonly instance: string;
  /** The labels of its instance. */
  readonly labels: Labels;
  /** The ACLs that the NIC lists itself. */
  readonly acls: readonly string[];
  /** The addresses that the network assigned, never those that the guest reports. */
  readonly addresses: readonly string[];
  /** Other allowed source addresses: autoconfigured addresses and routed subnets. */
  readonly otherAddresses: readonly string[];
}

/** One rule of a single list, for a backend without tiers. */
export interface FlatRule extends Omit<CompiledRule, keyof Match> {
  /** All of these must match. */
  readonly matches: readonly Match[];
}

/**
 * Converts tiers to an equivalent single list, in which the first match decides. Its length can be the product of the
 * tiers' lengths.
 */
export function flattenTiers([tier, ...later]: readonly Tier[]): readonly FlatRule[] {
  const rest = later.length === 0 ? undefined : flattenTiers(later);
  return (tier ?? []).flatMap(({ action, isLogged, origin, ...match }) =>
    action !== 'Allow' || rest === undefined
      ? [{ action, isLogged, origin, matches: [match] }]
      : rest.map((next) => ({
          ...next,
          ...(isLogged && !next.isLogged ? { isLogged, origin } : {}),
          matches: [match, ...next.matches],
        })),
  );
}
