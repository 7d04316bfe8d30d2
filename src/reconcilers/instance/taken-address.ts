import { findCondition } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { formatHeldAddress, holdsAddress, isAddressRefused } from '../../api/instance/is-address-refused.ts';
import type { Reservation } from './devices.ts';

/** Queries about other instances, in any namespace. The cache may lag. */
export interface AddressHolders {
  /** Returns the instances that reserve the same address. */
  readonly claimantsOf: (reservation: Reservation) => readonly Instance[];
  /** Returns the instances whose members have assigned them the address, as by DHCP. */
  readonly assigneesOf: (reservation: Reservation) => readonly Instance[];
  /** Whether the address is the default MAC address of another instance's NIC. */
  readonly isDefaultOfAnother: (reservation: Reservation) => boolean;
}

/**
 * Returns the first address that the instance reserves but another one has. Instances that reserve the same address are
 * ranked by one rule, so exactly one of them gets it, in whichever order they are reconciled.
 */
export function findTakenAddress(
  instance: Instance,
  reservations: readonly Reservation[],
  holders: AddressHolders,
): Reservation | undefined {
  return reservations.find((reservation) => isTaken(instance, reservation, holders));
}

/** Returns the value for the instance's `status.heldAddresses`. */
export function listHeldAddresses(
  instance: Instance,
  reservations: readonly Reservation[],
  holders: AddressHolders,
): string[] {
  return reservations
    .filter((reservation) => !isTaken(instance, reservation, holders))
    .map(({ network, address }) => formatHeldAddress(network, address));
}

function isTaken(
  instance: Instance,
  reservation: Reservation,
  { assigneesOf, claimantsOf, isDefaultOfAnother }: AddressHolders,
): boolean {
  const rank = rankOf(instance, reservation);
  return (
    isDefaultOfAnother(reservation) ||
    assigneesOf(reservation).some((other) => wasAssignedFirst(other, instance, reservation)) ||
    claimantsOf(reservation).some((other) => rankOf(other, reservation) < rank)
  );
}

/**
 * A reservation that was granted is never revoked, because each member of a standard bridge leases addresses without
 * knowing the other members' leases. For the same reason two instances can lease one address, and the first of them may
 * reserve it.
 */
function wasAssignedFirst(other: Instance, instance: Instance, { network, address }: Reservation): boolean {
  if (instance.status?.member !== undefined && holdsAddress(instance, network, address)) return false;
  const [theirs, own] = [other, instance].map(
    ({ status }) =>
      status?.assignedAddresses?.find((one) => one.address === formatHeldAddress(network, address))?.since,
  );
  return theirs !== undefined && (own === undefined || theirs < own);
}

function rankOf(instance: Instance, reservation: Reservation): string {
  const { creationTimestamp = '', uid = '' } = instance.metadata;
  return `${standingOf(instance, reservation)} ${creationTimestamp} ${uid}`;
}

/**
 * Returns the instance's rank for an address; lower wins. The holder comes first, even if it has other problems. `Resolved`
 * for an earlier spec does not vouch for a newly requested address. An instance that was refused comes last, because it would
 * otherwise take the address whenever the holder's spec changes.
 */
function standingOf(instance: Instance, { network, address }: Reservation): number {
  const { metadata, status } = instance;
  if (status?.member !== undefined && holdsAddress(instance, network, address)) return 0;
  if (isAddressRefused(instance)) return 3;
  const resolved = findCondition(status, 'Resolved');
  if (status?.member === undefined || resolved?.status !== 'True') return 2;
  return resolved.observedGeneration === metadata.generation ? 0 : 1;
}
