import type { NetworkPort } from '../../api/generated/network-port.ts';
import type { Network } from '../../api/generated/network.ts';
import { overlaps } from '../../base/net/subnets.ts';

/** A value that is unique in its scope: an address or subnet in a network, or a tunnel ID. */
export interface AllocationClaim {
  readonly scope: string;
  readonly value: string;
}

/** These scopes cannot collide with a network's, because neither is a valid network name. */
export const tunnelScope = '#tunnels';
export const routeScope = '#routes';

/**
 * Tracks which object holds which value, cluster-wide. An allocation is recorded synchronously, before it is stored, so
 * concurrent requests cannot get the same value. If two stored objects have the same value, the first one seen holds it.
 */
export class AllocationRegistry {
  readonly #holders = new Map<string, Map<string, string>>();
  readonly #held = new Map<string, AllocationClaim[]>();

  isFreeFor(holder: string, { scope, value }: AllocationClaim): boolean {
    const holders = this.#holders.get(scope) ?? new Map<string, string>();
    if (scope !== routeScope) return (holders.get(value) ?? holder) === holder;
    return holders.entries().every(([subnet, other]) => other === holder || !overlaps(subnet, value));
  }

  /** Adds claims and keeps the holder's earlier ones: until the write is observed, either set may be the stored one. */
  add(holder: string, claims: readonly AllocationClaim[]): void {
    for (const claim of claims) {
      const holders = this.#holders.get(claim.scope) ?? new Map<string, string>();
      if (holders.has(claim.value) || !this.isFreeFor(holder, claim)) continue;
      this.#holders.set(claim.scope, holders.set(claim.value, holder));
      const held = this.#held.get(holder) ?? [];
      held.push(claim);
      this.#held.set(holder, held);
    }
  }

  /**
   * Replaces the holder's claims with the stored ones. A write still in flight is for an earlier version, and will be
   * rejected.
   */
  set(holder: string, claims: readonly AllocationClaim[]): void {
    for (const { scope, value } of this.#held.get(holder) ?? []) {
      const holders = this.#holders.get(scope);
      holders?.delete(value);
      if (holders?.size === 0) this.#holders.delete(scope);
    }
    this.#held.delete(holder);
    this.add(holder, claims);
  }
}

export function claimsOfPort({ spec, status = {} }: NetworkPort): readonly AllocationClaim[] {
  return [
    ...within(spec.network, [status.hwaddr, status.ipv4Address, status.ipv6Address]),
    ...within(routeScope, status.routes ?? []),
  ];
}

export function claimsOfNetwork({ metadata, status = {} }: Network): readonly AllocationClaim[] {
  const { nodes = [], tunnelId } = status;
  const addresses = nodes.flatMap((node) => [node.hwaddr, node.ipv4Address, node.ipv6Address]);
  return [...within(metadata.name, addresses), ...within(tunnelScope, [tunnelId?.toString()])];
}

function within(scope: string, values: readonly (string | undefined)[]): readonly AllocationClaim[] {
  return values.filter((value) => value !== undefined).map((value) => ({ scope, value }));
}
