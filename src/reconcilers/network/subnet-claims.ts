import { networkSettings } from '../../api/defaults.ts';
import type { Network } from '../../api/generated/network.ts';
import { overlaps } from '../../base/net/subnets.ts';

/** A subnet that a network has or requests. */
export interface SubnetClaim {
  readonly network: string;
  readonly subnet: string;
  readonly isHeld: boolean;
  /** Lower ranks take precedence. */
  readonly rank: string;
}

/** Returns the subnets that the network has, and those that it requests but does not have. */
export function subnetClaimsOf(network: Network): readonly SubnetClaim[] {
  const { ipv4, ipv6 } = networkSettings(network);
  const { ipv4Address, ipv6Address } = network.status ?? {};
  const held = [ipv4Address, ipv6Address].filter((subnet) => subnet !== undefined);
  const wanted = [ipv4.address, ipv6.address].filter(
    (subnet) => subnet.includes('/') && !held.includes(subnet),
  );
  return [
    ...held.map((subnet) => buildClaim(network, subnet, true)),
    ...wanted.map((subnet) => buildClaim(network, subnet, false)),
  ];
}

/** Ranks a holder before a requester, so that no network loses a working subnet; then the older network; then by name. */
export function buildClaim({ metadata }: Network, subnet: string, isHeld: boolean): SubnetClaim {
  const rank = `${isHeld ? 0 : 1} ${metadata.creationTimestamp ?? ''} ${metadata.name}`;
  return { network: metadata.name, subnet, isHeld, rank };
}

/**
 * Returns another network's claim that takes precedence over this one. All claims are ranked alike, so exactly one network
 * gets the subnet, in whichever order they are reconciled. A claim that is itself refused blocks no other.
 */
export function findConflict(
  claim: SubnetClaim,
  claims: readonly SubnetClaim[],
  isGrantable: (claim: SubnetClaim) => boolean,
): SubnetClaim | undefined {
  return claims.find(
    (other) =>
      other.network !== claim.network &&
      other.rank < claim.rank &&
      overlaps(other.subnet, claim.subnet) &&
      isGrantable(other) &&
      findConflict(other, claims, isGrantable) === undefined,
  );
}
