import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { KeyedMutex } from '../../../base/keyed-mutex.ts';
import { HostError } from '../../exec/host-error.ts';
import type { ReportProgress } from '../../shared/jobs.ts';
import { nameSnapshot } from '../content/tree-entries.ts';
import { setTreeOwner } from '../content/tree-owners.ts';
import { type PoolRef, type StorageDriver, type StorageStep, noWriters } from '../driver.ts';
import { withRawDisks } from '../raw/pair-disks.ts';
import { exposeRawDevice } from '../raw/raw-device.ts';
import { withVolumeLock, withVolumeLockNoRecovery } from './temporary-disks.ts';
import { closePool, deletePool, observePool, removeLeftovers } from './pool-steps.ts';
import {
  directoryOf,
  listPoolDisks,
  requireDisk,
  type MountedTools,
  type PoolCallContext,
  type LockedVolumeContext,
} from './pool-call-context.ts';
import { receiveDisk } from './receive-disk.ts';
import { findArchivePrivileges, packDisk, sendDisk } from './send-disk.ts';
import { ensureSpace } from './sizes.ts';
import { measureVolume, releaseSpace } from './space.ts';
import { findTracker, openTrackedDisk } from './track-disk.ts';
import { applyVolumeStep } from './volume-steps.ts';

export type MountedDriverDeps = MountedTools & Pick<StorageDriver, 'defaultSource' | 'name'>;
export type MountedDriver = Required<
  Pick<StorageDriver, 'dropBaseline' | 'ensureSpace' | 'openTracked' | 'pack'>
> &
  StorageDriver;

/** Each volume and each snapshot is a file system. When mounted, it has the same layout as a volume's directory on btrfs. */
export function createMountedDriver({ name, defaultSource, ...given }: MountedDriverDeps): MountedDriver {
  const tools = { ...given, fileSystems: withRawDisks(given.fileSystems) };
  const known: Pick<PoolCallContext, 'attached' | 'readers' | 'turns'> = {
    attached: new Map(),
    readers: new Map(),
    turns: new KeyedMutex(),
  };
  const begin = (
    pool: PoolRef,
    signal: AbortSignal,
    report: ReportProgress = () => undefined,
  ): PoolCallContext => ({
    ...tools,
    ...known,
    pool,
    signal,
    report,
  });
  return {
    name,
    defaultSource,
    observe: (pool, signal, freshness) => observePool(begin(pool, signal), freshness),
    measure: (pool, signal) => tools.fileSystems.measure(pool, signal),
    measureVolume: (pool, volume, signal) =>
      withVolumeLockNoRecovery(begin(pool, signal), volume, (turn) => measureVolume(turn, volume)),
    apply: (pool, step, signal, report) => applyStep(begin(pool, signal, report), step),
    send: (pool, sending, signal) => sendDisk(begin(pool, signal), sending),
    receive: (pool, reception, signal, report) =>
      withVolumeLock(begin(pool, signal, report), reception.volume, (turn) => receiveDisk(turn, reception)),
    async pack(pool, snapshot, signal, packing) {
      const work = await listPoolDisks(begin(pool, signal));
      requireDisk(work, nameSnapshot(snapshot));
      const rights = await findArchivePrivileges(work, snapshot);
      return Readable.from(packDisk(work, snapshot, rights, packing), { objectMode: false });
    },
    openTracked: (pool, snapshot, signal) => openTrackedDisk(begin(pool, signal), snapshot),
    dropBaseline: async (pool, volume, baseline, signal) =>
      findTracker(await listPoolDisks(begin(pool, signal)), volume)?.drop?.(baseline),
    join: (pool, volume, signal) =>
      withVolumeLockNoRecovery(begin(pool, signal), volume, (turn) => joinVolume(turn, volume)),
    async ensureSpace(pool, volume, wanted, signal) {
      const work = begin(pool, signal);
      const capacity = JSON.stringify(wanted);
      if (known.attached.get(directoryOf(work, volume))?.capacity === capacity) return;
      await withVolumeLock(work, volume, async (turn) =>
        known.attached.set(await ensureSpace(turn, volume, wanted), { capacity }),
      );
    },
  };
}

function applyStep(work: PoolCallContext, step: StorageStep): Promise<void> {
  if (step.action === 'createPool' || step.action === 'openPool')
    return work.fileSystems.apply(work.pool, step, work.signal);
  if (step.action === 'closePool') return closePool(work);
  if (step.action === 'deletePool') return deletePool(work);
  if (step.action === 'removeLeftovers') return removeLeftovers(work);
  if (step.action === 'releaseSpace') return releaseSpace(work);
  if (step.action === 'createSnapshot') return capture(work, step);
  return applyVolumeStep(work, step);
}

/** NFS and thick LVM copy for a long time after they have fixed the content, and the writers need not wait for that. */
async function capture(
  work: PoolCallContext,
  step: Extract<StorageStep, { action: 'createSnapshot' }>,
): Promise<void> {
  let done = Promise.resolve();
  const fix = (): Promise<void> =>
    new Promise((onFixed, reject) => {
      done = applyVolumeStep({ ...work, onFixed }, step);
      done.then(onFixed, reject);
    });
  await (step.writers ?? noWriters).pause(fix, { isAtomic: true });
  await done;
}

/** Opens a volume's raw disk on the target of a live move. The file system is not mapped, because the source has it mounted. */
async function joinVolume(turn: LockedVolumeContext, volume: string): Promise<string> {
  const { files, fileSystems, ids, pool, signal } = turn;
  const { raw } = requireDisk(turn, volume);
  if (raw === undefined || fileSystems.join === undefined)
    throw new HostError(
      'NotSupported',
      `joining ${volume} in pool ${pool.name}: only a raw disk in a shared pool can be open on two members`,
    );
  const directory = directoryOf(turn, volume);
  // The mount point records that the disk may be mapped, and its owner is the user that QEMU runs as.
  await mkdir(directory, { recursive: true, mode: 0o711 });
  await setTreeOwner(files, await ids.take(volume), directory, signal);
  await exposeRawDevice(directory, await fileSystems.join(pool, raw, signal));
  return join(directory, 'rootfs');
}
