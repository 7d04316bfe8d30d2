/** The fields of an instance's packet that a firewall check uses. */
export interface Packet {
  readonly hook: 'forward' | 'input';
  readonly from: string;
  /** The UDP port. */
  readonly port?: number;
  /** It comes from another member, whose address a rule may well accept. */
  readonly isFromMember?: true;
}

export type Verdict = 'accept' | 'drop' | 'return' | { readonly chain: string; readonly isGoto: boolean };

/** Returns undefined if the rule does not match, or has no verdict. */
export type Rule = (packet: Packet) => Verdict | undefined;

export interface Chain {
  readonly hook?: string | undefined;
  readonly dropsRest: boolean;
  readonly rules: Rule[];
}

/** A table of another firewall. */
export interface Table {
  /** The command that shows it, such as `nft list table ip filter`. */
  readonly command: string;
  /** The program that manages the table, if it is not nft. */
  readonly iptables?: string | undefined;
  readonly families: readonly ('ipv4' | 'ipv6')[];
  readonly chains: ReadonlyMap<string, Chain>;
}

/** A placeholder for the outgoing interface, whatever its name is on this host. */
export const egressInterfacePlaceholder = ' ';

/**
 * Returns the base chain that drops the packet. An accept in one chain does not bind another, so Muster's rules cannot help.
 */
export function findDroppingChain({ chains }: Table, packet: Packet): string | undefined {
  // Each chain is evaluated once, because the packet does not change, and jumps can branch without limit.
  const known = new Map<string, 'accept' | 'drop' | undefined>();
  function walk(name: string): 'accept' | 'drop' | undefined {
    if (known.has(name)) return known.get(name);
    known.set(name, undefined);
    for (const rule of chains.get(name)?.rules ?? []) {
      const verdict = rule(packet);
      if (verdict === 'return') break;
      const end = typeof verdict === 'object' ? walk(verdict.chain) : verdict;
      known.set(name, end);
      if (end !== undefined || (typeof verdict === 'object' && verdict.isGoto)) break;
    }
    return known.get(name);
  }
  const drops = ([name, { hook, dropsRest }]: readonly [string, Chain]): boolean =>
    hook === packet.hook && (walk(name) ?? (dropsRest ? 'drop' : 'accept')) === 'drop';
  return [...chains].find(drops)?.[0];
}

/**
 * Skips a rule that may or may not match, unless its verdict is `return`. Such a rule is assumed to exempt the packet from a
 * chain that drops unusual packets.
 */
export function skipUncertainRule(isSure: boolean, verdict: Verdict): Verdict | undefined {
  return isSure || verdict === 'return' ? verdict : undefined;
}

export function matchesName(pattern: string, name: string): boolean {
  return /[*+]$/.test(pattern) ? name.startsWith(pattern.slice(0, -1)) : pattern === name;
}
