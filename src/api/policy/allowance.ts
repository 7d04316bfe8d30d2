import { systemNamespace } from '../names.ts';

/** The limits for all NICs of one namespace on one network. */
export const namespaceAclLimits = { pairs: 10_000, addresses: 50_000 } as const;

/**
 * Tracks the size of each namespace's ACLs. A network's rules are compiled and loaded as a whole, so without a limit one
 * tenant could stall the rules of all other tenants, and the member that loads them.
 */
export class AclSizeBudget {
  readonly #spent = new Map<string, Record<keyof typeof namespaceAclLimits, number>>();

  spend(namespace: string, what: keyof typeof namespaceAclLimits, count: number): void {
    if (namespace === systemNamespace) return;
    const spent = this.#spent.get(namespace) ?? { pairs: 0, addresses: 0 };
    spent[what] += count;
    this.#spent.set(namespace, spent);
  }

  isExceeded(namespace: string): boolean {
    const { pairs = 0, addresses = 0 } = this.#spent.get(namespace) ?? {};
    return pairs > namespaceAclLimits.pairs || addresses > namespaceAclLimits.addresses;
  }
}
