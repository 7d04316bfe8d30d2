import { systemNamespace } from '../names.ts';

/** For all NICs of a namespace on a network. */
export const allowed = { pairs: 10_000, addresses: 50_000 } as const;

/**
 * What the ACLs of each namespace have cost so far. The rules of a network are worked out and loaded as one, so those of a
 * tenant would otherwise hold up everybody's, and the member itself.
 */
export class Allowance {
  readonly #spent = new Map<string, Record<keyof typeof allowed, number>>();

  spend(namespace: string, what: keyof typeof allowed, count: number): void {
    if (namespace === systemNamespace) return;
    const spent = this.#spent.get(namespace) ?? { pairs: 0, addresses: 0 };
    spent[what] += count;
    this.#spent.set(namespace, spent);
  }

  isExceeded(namespace: string): boolean {
    const { pairs = 0, addresses = 0 } = this.#spent.get(namespace) ?? {};
    return pairs > allowed.pairs || addresses > allowed.addresses;
  }
}
