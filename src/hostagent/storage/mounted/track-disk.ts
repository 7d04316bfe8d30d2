import { join } from 'node:path';

import { sha256Hex } from '../../../base/sha256-hex.ts';
import type { ChangeTracker } from '../block/block-devices.ts';
import { nameSnapshot } from '../content/tree-entries.ts';
import { readTreeOwnership } from '../content/tree-owners.ts';
import type { SnapshotRef } from '../driver.ts';
import { findRawDevice } from '../raw/raw-device.ts';
import type { ChangeTrackedSnapshot } from '../change-tracked-snapshot.ts';
import {
  findDisk,
  listPoolDisks,
  requireDisk,
  type PoolCallContext,
  type LockedVolumeContext,
} from './pool-call-context.ts';
import { mountForReading } from './send-disk.ts';

/** See `CloneOptions.mark`. */
export function nameChangeBaseline({ snapshot }: SnapshotRef): string {
  return `muster-at-${sha256Hex(snapshot).slice(0, 16)}`;
}

/** See `StorageDriver.openTracked`. Of a volume with a raw disk, only that disk is tracked. */
export async function openTrackedDisk(
  work: PoolCallContext,
  place: SnapshotRef,
): Promise<ChangeTrackedSnapshot | undefined> {
  const { fileSystems, pool, signal } = work;
  const turn = await listPoolDisks(work);
  const tracker = findTracker(turn, place.volume);
  if (tracker === undefined) return undefined;
  const disk = requireDisk(turn, nameSnapshot(place));
  const snapshot = { ...(disk.raw ?? disk), mark: nameChangeBaseline(place) };
  await using stack = new AsyncDisposableStack();
  const { directory } = stack.use(await mountForReading(work, disk.name));
  if ((await readTreeOwnership(work, directory, signal)).storedAs !== 0) return undefined;
  const rootfs = join(directory, 'rootfs');
  const device = await findRawDevice(rootfs);
  const mounted = stack.move();
  return {
    rootfs,
    device,
    tracking: device === undefined && fileSystems.capacity.kind === 'quotas' ? 'inode' : 'device',
    lineage: `${pool.uid} ${requireDisk(turn, place.volume).id}`,
    listChanges: (baseline) => tracker.list(snapshot, baseline),
    keepBaseline: async (baseline) => tracker.keep?.(snapshot, baseline),
    [Symbol.asyncDispose]: () => mounted.disposeAsync(),
  };
}

export function findTracker(turn: LockedVolumeContext, volume: string): ChangeTracker | undefined {
  const disk = findDisk(turn, volume);
  return disk && turn.fileSystems.trackChanges?.(turn.pool, disk.raw ?? disk, turn.signal);
}
