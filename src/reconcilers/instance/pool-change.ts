import type { Instance, InstanceStatus } from '../../api/generated/instance.ts';

/** Returns `pool` if the existing root disk has to enter or leave a shared pool to get there, and otherwise undefined. */
export function findPoolChange(
  { status = {} }: Instance,
  pool: string | undefined,
  isShared: boolean,
): string | undefined {
  return status.imageDigest === undefined || status.sharedPool === (isShared ? pool : undefined)
    ? undefined
    : pool;
}

/** On a move to member `to`: makes the copy in `pool` the root disk, and records the old shared disk as `status.spareDisk`. */
export function swapRootAndSpareDisk(status: InstanceStatus, to: string, pool: string | undefined): void {
  const { member = '', sharedPool, spareDisk } = status;
  status.sharedPool = spareDisk?.member === to && spareDisk.pool === pool ? pool : undefined;
  status.spareDisk = sharedPool === undefined ? undefined : { member, pool: sharedPool };
  if (status.sharedPool !== undefined) delete status.standby;
}

/** Clears `status.spareDisk`, a member's claim on a second copy, if that member is gone or the copy is now the root disk. */
export function clearStaleSpareDisk(status: InstanceStatus, hasMember: (name: string) => boolean): void {
  const { sharedPool, spareDisk } = status;
  if (spareDisk !== undefined && (!hasMember(spareDisk.member) || spareDisk.pool === sharedPool))
    delete status.spareDisk;
}
