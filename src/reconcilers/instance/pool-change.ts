import type { Instance, InstanceStatus } from '../../api/generated/instance.ts';

/** The pool that its root disk names, if a move there leads into a shared pool or out of one. */
export function findPoolChange(
  { status = {} }: Instance,
  pool: string | undefined,
  isShared: boolean,
): string | undefined {
  return status.imageDigest === undefined || status.sharedPool === (isShared ? pool : undefined)
    ? undefined
    : pool;
}

/** With the instance going to that member, its copy in that pool becomes the disk, and the disk a spare. Part of the same write. */
export function exchangeDisks(status: InstanceStatus, to: string, pool: string | undefined): void {
  const { member = '', sharedPool, spareDisk } = status;
  status.sharedPool = spareDisk?.member === to && spareDisk.pool === pool ? pool : undefined;
  status.spareDisk = sharedPool === undefined ? undefined : { member, pool: sharedPool };
  if (status.sharedPool !== undefined) delete status.standby;
}

/** Nobody will give up the claim of a member that is gone, or that on a copy which a healing has made the disk. */
export function dropStaleClaim(status: InstanceStatus, hasMember: (name: string) => boolean): void {
  const { sharedPool, spareDisk } = status;
  if (spareDisk !== undefined && (!hasMember(spareDisk.member) || spareDisk.pool === sharedPool))
    delete status.spareDisk;
}
