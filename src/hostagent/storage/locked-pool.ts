import { isSharedDriver } from '../../api/storage/is-shared-driver.ts';
import { explainClosedVolumes } from '../../base/encryption/explain-lock.ts';
import { HostError, isHostError } from '../exec/host-error.ts';
import type { HostEncryption } from '../system/host-encryption.ts';
import type { PoolRef } from './driver.ts';
import type { LocatedPool } from './locate-pool.ts';

type Inspector = Pick<HostEncryption, 'explainLock'> | undefined;

/** Throws if the pool's storage is locked. Its empty mount point must not become a new pool. */
export async function refuseLockedPool(
  encryption: Inspector,
  { name, source }: PoolRef,
  signal: AbortSignal,
): Promise<void> {
  const cause = await encryption?.explainLock(source, signal);
  if (cause !== undefined)
    throw new HostError('Unavailable', `pool ${name} is locked: ${cause}. It is used once it is unlocked`);
}

/** Returns the error for an existing pool that has failed. */
export async function explainUnavailable(
  encryption: Inspector,
  { driver, pool }: LocatedPool,
  error: unknown,
  signal: AbortSignal,
): Promise<unknown> {
  const isUnavailable = isHostError(error, 'Unavailable');
  const plain = isUnavailable
    ? error
    : new HostError('Unavailable', `using pool ${pool.name}`, { cause: error });
  // A disk that hangs would hang the probe too.
  if (encryption === undefined || isSharedDriver(driver.name) || isHostError(error, 'Timeout')) return plain;
  const refusal = await refuseLockedPool(encryption, pool, signal).catch((other: unknown) => other);
  if (isHostError(refusal, 'Unavailable')) return refusal;
  // A missing volume group, zpool or logical volume has no path that leads to its disks.
  const closed = /^\/(?!dev\/)/.test(pool.source) ? undefined : await explainClosedVolumes();
  return closed === undefined
    ? plain
    : new HostError('Unavailable', `pool ${pool.name} is unavailable, and may be locked: ${closed}`, {
        cause: error,
      });
}
