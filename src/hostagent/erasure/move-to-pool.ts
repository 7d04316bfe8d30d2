import type { Instance } from '../../api/generated/instance.ts';
import { findBackupRestoreClaim } from '../../api/instance/claim.ts';
import { isStopForced } from '../../api/instance/force-stop.ts';
import type { Clock } from '../../base/clock.ts';
import { describeError } from '../../base/describe-error.ts';
import type { DiskRecord } from '../storage/instance-records.ts';
import { planTemporaryStop } from '../instance/plan.ts';
import type { InstanceParts } from '../instance/spec/resolve-instance.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import type { RestoreDeps } from './restore-disk.ts';
import { rootSizeOf, requiredVmSpaceOf } from '../instance/disk/root-size.ts';

interface PoolMoveDeps extends Pick<RestoreDeps, 'driver' | 'events' | 'isDraining' | 'wake'> {
  readonly disks: Pick<InstanceDisks, 'copyToPool' | 'isShared' | 'isRemovingSpare' | 'removeSpare'>;
  readonly clock: Clock;
}

interface PoolMove {
  readonly stored: Instance;
  readonly hostName: string;
  readonly volume: string;
  readonly known: DiskRecord;
  readonly parts: InstanceParts;
  readonly remember: (disk: DiskRecord) => Promise<void>;
}

/**
 * Carries out `spec.moveToPool`, and returns the progress; undefined if there is nothing to do. One write of the record decides
 * which pool has the disk, so a crash at any point leaves a whole disk and a spare copy that is removed later.
 */
export async function moveToPool(
  deps: PoolMoveDeps,
  { stored, hostName, volume, known, parts, remember }: PoolMove,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { clock, disks, driver, events } = deps;
  const { pool: from, sparePool } = known;
  const to = parts.pool.metadata.name;
  const wake = (): void => deps.wake(hostName);
  if (!(await isMoveDue(deps, stored, known, to))) return undefined;
  // The record can hold only one spare copy, so an earlier spare copy must be removed before the next copy starts.
  if (sparePool !== undefined && (sparePool !== to || disks.isRemovingSpare(volume))) {
    const progress = disks.removeSpare(volume, sparePool, wake);
    if (progress !== undefined) return progress;
    await remember({ ...known, sparePool: undefined });
  }
  const doing = `moving its root disk to pool ${to}`;
  const graceMs = isStopForced(stored) ? 0 : parts.stopGraceMs;
  const observed = await driver.observe(hostName, signal);
  if (await deps.isDraining(observed)) return `${doing}: stopping it`;
  const { steps, wait } = planTemporaryStop(observed, graceMs, clock.now());
  for (const step of steps) await driver.apply(step, signal);
  if (wait !== undefined) return `${doing}: stopping it`;
  await remember({ ...known, sparePool: to });
  const after = async (): Promise<void> => {
    await remember({ ...known, pool: to, sparePool: from, sizeBytes: undefined });
    events.record(stored, 'Normal', 'Moved', `moved its root disk from pool ${from} to ${to}`);
  };
  const copy = {
    from,
    to,
    sizeBytes: rootSizeOf(parts),
    disk: requiredVmSpaceOf(parts),
    isLimited: parts.rootBytes !== undefined,
  };
  return disks.copyToPool(volume, copy, { doing, wake, after });
}

/** Removes the spare copy in the background unless a move is due, and returns the updated record. A failure only warns. */
export async function removeSpareDiskCopy(
  deps: PoolMoveDeps,
  { stored, hostName, volume, known, parts, remember }: PoolMove,
): Promise<DiskRecord> {
  const { isMade, sparePool } = known;
  if (!isMade || sparePool === undefined) return known;
  if (await isMoveDue(deps, stored, known, parts.pool.metadata.name)) return known;
  try {
    if (deps.disks.removeSpare(volume, sparePool, () => deps.wake(hostName)) !== undefined) return known;
  } catch (error) {
    const message = `cannot remove the unused copy of its root disk from pool ${sparePool}: ${describeError(error)}; the member will retry`;
    deps.events.record(stored, 'Warning', 'CleanupFailed', message);
    return known;
  }
  const disk = { ...known, sparePool: undefined };
  await remember(disk);
  return disk;
}

async function isMoveDue(
  { disks }: PoolMoveDeps,
  { spec, status }: Instance,
  { isMade, pool }: DiskRecord,
  to: string,
): Promise<boolean> {
  if (!isMade || spec.moveToPool !== to || pool === to || status?.move !== undefined) return false;
  if (findBackupRestoreClaim({ status }) !== undefined) return false;
  return !(await disks.isShared(pool)) && !(await disks.isShared(to));
}
