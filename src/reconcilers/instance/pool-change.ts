import type { Instance, InstanceStatus } from '../../api/generated/instance.ts';

/** Returns the root disk's pool if moving the disk there enters or leaves a shared pool, and otherwise undefined. */
export function findPoolChange(
  { status = {} }: Instance,
  pool: string | undefined,
  isShared: boolean,
): string | undefined {
  return status.imageDigest === undefined || status.sharedPool === (isShared ? pool : undefined)
    ? undefined
    : pool;
}

/** Makes the copy in `pool` the instance's disk, and its former shared disk a spare, in the write that assigns it to `to`. */
export function exchangeDisks(status: InstanceStatus, to: string, pool: string | undefined): void {
  const { member = '', sharedPool, spareDisk } = status;
  status.sharedPool = spareDisk?.member === to && spareDisk.pool === pool ? pool : undefined;
  status.spareDisk = sharedPool === undefined ? undefined : { member, pool: sharedPool };
  if (status.sharedPool !== undefined) delete status.standby;
}

/** Drops `status.spareDisk` if its member is gone or healing has made that copy the disk: no member would release it then. */
export function dropStaleClaim(status: InstanceStatus, hasMember: (name: string) => boolean): void {
  const { sharedPool, spareDisk } = status;
  if (spareDisk !== undefined && (!hasMember(spareDisk.member) || spareDisk.pool === sharedPool))
    delete status.spareDisk;
}
