import type { NetworkACLIngressRule } from '../generated/network-acl.ts';
import type { Labels } from '../label-selector.ts';

/**
 * The ACLs of one network as every backend has to carry them out:
 *
 * - A connection passes the egress of the card that makes it, then the ingress of the card that it leads to.
 * - Answers, and ICMP errors about it, pass. What its maker sends is judged by the rules of now.
 * - ARP, neighbour discovery, DHCP and the network's own DNS always pass.
 * - A forward comes first: rules see the client's address, and the address and port of the target.
 */
export interface CompiledPolicy {
  /** Cards that are in none are not guarded. */
  readonly groups: readonly CardGroup[];
  /** Subnets of both families that do not overlap, IPv4 first. A name stays while the addresses change. */
  readonly sets: ReadonlyMap<string, readonly string[]>;
  /** What is missing or too much, and so fails closed; in sentences for people. */
  readonly problems: readonly string[];
}

/** Cards that have the same rules. */
export interface CardGroup extends Readonly<Record<Direction, readonly Tier[]>> {
  /** Hexadecimal digits, as the names of sets. It stays while cards come and go, and rules change. */
  readonly name: string;
  /** Their ids. */
  readonly cards: readonly string[];
  readonly problems: readonly string[];
}

export type Direction = 'egress' | 'ingress';
export type Action = NetworkACLIngressRule['action'];

/**
 * The first rule that matches decides, and the last matches everything. What a tier allows goes on to the next: the
 * network's comes first, then the namespace's. Without tiers everything passes.
 */
export type Tier = readonly CompiledRule[];

export interface CompiledRule extends Match {
  readonly action: Action;
  readonly isLogged: boolean;
  /** As in `shop/web ingress 2` or `shop/web ingress default`; only letters, digits, spaces and `./-`. */
  readonly origin: string;
}

export interface Match {
  /** Names of sets, one of which has the other side's address. Absent: anybody. Never empty. */
  readonly peers?: readonly string[];
  /** One of these. Absent: anything. Never empty. */
  readonly services?: readonly Service[];
}

/** `icmp` is only of IPv4, `icmpv6` only of IPv6. */
export type Service =
  | { readonly protocol: 'icmp' | 'icmpv6'; readonly type?: number; readonly code?: number }
  | { readonly protocol: 'tcp' | 'udp'; readonly first: number; readonly last: number };

/** A network card, as policies see it. */
export interface PolicyCard {
  readonly id: string;
  readonly namespace: string;
  readonly instance: string;
  /** Its instance's. */
  readonly labels: Labels;
  /** Those that it names itself. */
  readonly acls: readonly string[];
  /** That the network has given it: never what the instance says. */
  readonly addresses: readonly string[];
  /** What else it may send from: addresses that it makes for itself, subnets that are routed to it. */
  readonly otherAddresses: readonly string[];
}

/** One rule of a single list, for a backend without tiers. */
export interface FlatRule extends Omit<CompiledRule, keyof Match> {
  /** All of these. */
  readonly matches: readonly Match[];
}

/** The same meaning in one list, in which the first match decides. It can be as long as the product of the tiers. */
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
