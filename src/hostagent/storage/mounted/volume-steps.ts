import { HostError } from '../../exec/host-error.ts';
import { planIncrementalBaseRename } from '../transfer/transfer-entries.ts';
import type { PoolLifecycleAction } from '../block/block-devices.ts';
import { growDiskInDirectory, refuseShrinking } from '../content/grow-disk.ts';
import { nameImage, nameSnapshot, parseSnapshot, requireRenameFits } from '../content/tree-entries.ts';
import type { StorageStep, VolumeOrigin } from '../driver.ts';
import { nameRawDisk, ownerOfRawDisk } from '../raw/raw-device.ts';
import { growRawDisk } from '../raw/raw-disks.ts';
import { volumeOrImageOfDisk } from './disk-names.ts';
import {
  clone,
  removeDiskIfExists,
  withVolumeLock,
  withVolumeLockNoRecovery,
  createNamedClone,
  withTemporaryDisk,
} from './temporary-disks.ts';
import { fillDisk } from './fill-disk.ts';
import { attach, listPossiblyMappedDisks, mountWithLocalIdMap, unmount, flush } from './mounts.ts';
import {
  directoryOf,
  findDisk,
  requireDisk,
  type PoolCallContext,
  type LockedVolumeContext,
} from './pool-call-context.ts';
import { receiveForeignDisk } from './receive-disk.ts';
import { setVolumeSizeLimit, ensureSpace, measureVolumeShape } from './sizes.ts';
import { findTracker, nameChangeBaseline } from './track-disk.ts';

type VolumeStep = Exclude<StorageStep, PoolLifecycleAction | { action: 'releaseSpace' }>;

export function applyVolumeStep(work: PoolCallContext, step: VolumeStep): Promise<void> {
  // Removing a fixed-size volume's limit is a no-op, so skip the expensive listing. Every restore and copy does this.
  if (
    step.action === 'limitVolume' &&
    step.sizeBytes === undefined &&
    work.fileSystems.capacity.kind === 'sizes'
  )
    return Promise.resolve();
  const subject = subjectOfStep(step);
  const take = step.action === 'detachVolume' ? withVolumeLockNoRecovery : withVolumeLock;
  const keepAs = 'keepAs' in step ? step.keepAs : undefined;
  return take({ ...work, keepAs }, subject, (turn) => apply(turn, subject, step));
}

function subjectOfStep(step: VolumeStep): string {
  if (step.action === 'deleteImage') return nameImage(step.digest);
  if (step.action === 'createVolume') return step.volume.name;
  return 'name' in step ? step.name : step.volume;
}

async function apply(turn: LockedVolumeContext, name: string, step: VolumeStep): Promise<void> {
  switch (step.action) {
    case 'createVolume':
      if (findDisk(turn, name) !== undefined) return;
      return withTemporaryDisk(turn, name, (draft) => fillDisk(turn, draft, step.volume.from, step.volume));
    case 'attachVolume':
      await attach(turn, name, step);
      return;
    case 'detachVolume':
      await detach(turn, name);
      return turn.ids.release(name);
    case 'rebuildVolume':
      // An interrupted attempt may already have renamed the volume.
      return fillLike(
        turn,
        findDisk(turn, name) === undefined ? (step.keepAs ?? name) : name,
        name,
        step.from,
      );
    case 'renameVolume':
      return rename(turn, step);
    case 'limitVolume':
      await setVolumeSizeLimit(turn, name, step.sizeBytes);
      return flush(turn, name);
    case 'growDisk':
      await growDisk(turn, name, step.sizeBytes);
      return flush(turn, name);
    case 'keepBase':
      return keepBase(turn, step);
    case 'deleteVolume':
      return deleteVolume(turn, name);
    case 'createSnapshot':
      return createSnapshot(turn, step);
    case 'deleteSnapshot':
      if (step.isTracked === true) await findTracker(turn, name)?.drop?.(nameChangeBaseline(step));
      return discardAll(turn, nameSnapshot(step));
    case 'restoreSnapshot':
      return restore(turn, nameSnapshot(step), name);
    case 'deleteImage':
      return discardAll(turn, name);
  }
}

async function growDisk(turn: LockedVolumeContext, name: string, sizeBytes: number): Promise<void> {
  const { raw } = requireDisk(turn, name);
  if (raw === undefined) {
    const directory = await ensureSpace(turn, name, { diskBytes: sizeBytes });
    return growDiskInDirectory(turn.files, directory, sizeBytes, turn.signal);
  }
  await attach(turn, name);
  refuseShrinking(await growRawDisk(turn, raw, sizeBytes), sizeBytes);
}

/** Also removes a raw disk that an interrupted rename has left under this name. */
async function discardAll(turn: LockedVolumeContext, name: string): Promise<void> {
  await removeDiskIfExists(turn, name);
  if (findDisk(turn, nameRawDisk(name)) !== undefined) await removeDiskIfExists(turn, nameRawDisk(name));
}

async function restore(turn: LockedVolumeContext, snapshot: string, volume: string): Promise<void> {
  const origin = requireDisk(turn, snapshot);
  const replaced = findDisk(turn, volume);
  if (replaced !== undefined && replaced.raw === undefined) return createNamedClone(turn, origin, volume);
  await withTemporaryDisk(turn, volume, async (draft) => {
    const disk = await clone(turn, origin, draft);
    // A half-deleted snapshot must not replace a complete volume.
    if (replaced !== undefined && disk.raw === undefined) await mountWithLocalIdMap(turn, disk);
    return disk;
  });
}

async function createSnapshot(
  turn: LockedVolumeContext,
  step: Extract<StorageStep, { action: 'createSnapshot' }>,
): Promise<void> {
  const name = nameSnapshot(step);
  if (findDisk(turn, name) !== undefined) return;
  if (step.from?.kind === 'foreign') return receiveForeignDisk(turn, step.volume, name, step.from);
  const cloning = { isFinal: true, onFixed: turn.onFixed, mark: step.isTracked && nameChangeBaseline(step) };
  await (step.from === undefined
    ? createNamedClone(turn, requireDisk(turn, step.volume), name, cloning)
    : fillLike(turn, step.volume, name, step.from));
}

async function fillLike(
  turn: LockedVolumeContext,
  volume: string,
  name: string,
  origin: Extract<VolumeOrigin, { kind: 'image' }>,
): Promise<void> {
  await attach(turn, volume);
  const from = { ...origin, image: { ...origin.image, similarVolume: directoryOf(turn, volume) } };
  const shape = await measureVolumeShape(turn, requireDisk(turn, volume));
  await withTemporaryDisk(turn, name, (draft) => fillDisk(turn, draft, from, shape));
}

async function detach(turn: LockedVolumeContext, volume: string): Promise<void> {
  const held = (await listPossiblyMappedDisks(turn)).filter((name) => volumeOrImageOfDisk(name) === volume);
  for (const name of new Set([volume, ...held])) await unmount(turn, name);
}

/** A raw disk is sent as a stream of its own, and so has its own tag. */
async function keepBase(
  turn: LockedVolumeContext,
  { volume, to }: Extract<StorageStep, { action: 'keepBase' }>,
): Promise<void> {
  const names = turn.disks.map(({ name }) => name);
  await detach(turn, volume);
  for (const step of [
    { volume, to },
    { volume: nameRawDisk(volume), to: nameRawDisk(to) },
  ]) {
    const kept = planIncrementalBaseRename(names, step);
    if (kept !== undefined)
      await turn.fileSystems.rename(turn.pool, requireDisk(turn, kept.from), kept.name, turn.signal);
  }
}

/** The volume is renamed last, so its new name proves that the snapshots are renamed too. */
async function rename(
  turn: LockedVolumeContext,
  { volume, to, leavesSnapshots = false }: Extract<StorageStep, { action: 'renameVolume' }>,
): Promise<void> {
  const { disks, fileSystems, ids, pool, signal } = turn;
  const isNamed = findDisk(turn, to) !== undefined;
  if (isNamed && findDisk(turn, volume) !== undefined)
    throw new HostError('InUse', `renaming ${volume}: pool ${pool.name} already has ${to}`);
  const own = isNamed ? [] : [requireDisk(turn, volume)];
  const snapshots = disks.filter(({ name }) => !leavesSnapshots && parseSnapshot(name)?.volume === volume);
  requireRenameFits(
    snapshots.map(({ name }) => name),
    volume,
    to,
  );
  await detach(turn, volume);
  await ids.share(volume, to);
  for (const disk of [...snapshots, ...own])
    await fileSystems.rename(pool, disk, to + disk.name.slice(volume.length), signal);
  await ids.release(volume);
}

/**
 * The volume is deleted first: if it is in use, that fails before anything is lost. Remaining snapshots are
 * listed without it.
 */
async function deleteVolume(turn: LockedVolumeContext, volume: string): Promise<void> {
  const names = turn.disks
    .map(({ name }) => name)
    .filter((name) => volumeOrImageOfDisk(ownerOfRawDisk(name) ?? name) === volume);
  for (const name of new Set([volume, ...names])) await removeDiskIfExists(turn, name);
  await turn.ids.release(volume);
}
