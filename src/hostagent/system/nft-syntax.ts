export type IpFamily = 'ip' | 'ip6';
export const ipFamilies: readonly IpFamily[] = ['ip', 'ip6'];

/** The lines of each chain, by its name. */
export type Chains = Readonly<Record<string, readonly string[]>>;

export function ipFamilyOf(address: string): IpFamily {
  return address.includes(':') ? 'ip6' : 'ip';
}

export function filterByIpFamily(family: IpFamily, addresses: readonly string[]): readonly string[] {
  return addresses.filter((address) => ipFamilyOf(address) === family);
}

/** Returns a rule that matches a set of items, or no rule if there are none, because nft rejects an empty set. */
export function buildSetMatchRule(
  items: readonly string[],
  build: (set: string) => string,
): readonly string[] {
  return items.length === 0 ? [] : [build(`{ ${[...new Set(items)].join(', ')} }`)];
}

/**
 * Returns rules that go to the chain of the packet's key. A packet that is still in the old rules during an update can miss in
 * their map, though not in their sets. It is then dropped, because it would otherwise skip its chain.
 */
export function buildGotoMapRules(
  selector: string,
  chains: readonly (readonly [key: string, chain: string])[],
): readonly string[] {
  const entries = chains.map(([key, chain]) => `${key} : goto ${chain}`);
  const keys = chains.map(([key]) => key);
  return [
    ...buildSetMatchRule(entries, (map) => `${selector} vmap ${map}`),
    ...buildSetMatchRule(keys, (set) => `${selector} ${set} drop`),
  ];
}

export function formatChainHook(type: 'filter' | 'nat', name: string, priority: number): string {
  return `type ${type} hook ${name} priority ${priority}; policy accept;`;
}

export function matchPorts(protocol: string, first: number, last: number, end = 'dport'): string {
  return `${protocol} ${end} ${first === last ? first : `${first}-${last}`}`;
}
