import { canonicalIp } from '../../base/net/canonical-ip.ts';
import { findCondition } from '../conditions.ts';
import type { Instance } from '../generated/instance.ts';

/** Whether the controller found that the instance reserves an address that belongs to another instance. */
export function isAddressRefused({ status }: Pick<Instance, 'status'>): boolean {
  return findCondition(status, 'Resolved')?.reason === 'AddressTaken';
}

/** An entry of `status.heldAddresses`. The address must be canonical, and in lower case. */
export function formatHeldAddress(network: string, address: string): string {
  return `${network}/${address}`;
}

export function holdsAddress(
  { status }: Pick<Instance, 'status'>,
  network: string,
  address: string,
): boolean {
  return status?.heldAddresses?.includes(formatHeldAddress(network, address)) === true;
}

/**
 * Whether a member must not give the instance an IP address that it reserves: the controller has refused it, or has yet to see
 * the spec. Only the controller knows the addresses on other members.
 */
export function awaitsAddress(instance: Instance, network: string, address: string): boolean {
  const verdict = findCondition(instance.status, 'Resolved');
  if (verdict === undefined || holdsAddress(instance, network, canonicalIp(address).toLowerCase()))
    return false;
  return isAddressRefused(instance) || verdict.observedGeneration !== instance.metadata.generation;
}
