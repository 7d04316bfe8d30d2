import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { stallTimeoutMs } from '../exec/command.ts';
import { HostError, isHostError } from '../exec/host-error.ts';
import { withUndoOnFailure } from '../exec/undo-stack.ts';
import { streamCommandOutput } from '../exec/stream-command.ts';
import type { ReportProgress } from '../shared/jobs.ts';
import { receiveCrossClusterSnapshot } from './transfer/foreign-snapshot.ts';
import { withProgress } from './transfer/transfer-progress.ts';
import { keepTreeAsBase } from './transfer/tree-bases.ts';
import { scanCopyRequirements } from './content/scan-copy-requirements.ts';
import { flushStep } from './content/flush-step.ts';
import { measureVolumeWithSnapshots } from './content/measure-tree.ts';
import { replaceTree } from './content/replace-tree.ts';
import { collectSubvolumes, buildListSubvolumesCommand, encodeSubvolumes } from './content/subvolumes.ts';
import { trackCopyProgress } from './content/track-copy.ts';
import { diskProgram } from '../exec/disk-program.ts';
import {
  type PoolObservation,
  type PoolRef,
  type PoolUsage,
  type StorageDriver,
  type StorageStep,
  type VolumeSpec,
  noWriters,
} from './driver.ts';
import { populateVolumeTree } from './content/fill-tree.ts';
import { readDirectoryHealth } from './health/directory-health.ts';
import { packTree } from './content/pack-tree.ts';
import { volumesOf } from './pool-files.ts';
import { createPool, deletePool, allowDirectoryTraversal } from './pool-directory.ts';
import {
  classifyPoolEntries,
  findEntry,
  findLeftovers,
  inspectPool,
  nameImage,
  nameSnapshot,
  parseSnapshot,
  removeEntry,
  removeImages,
  removeLeftovers,
  requireRenameFits,
  volumeOfTemporaryEntry,
  withTemporaryEntry,
} from './content/tree-entries.ts';
import {
  formatOwner,
  setTreeOwner,
  readOwnerIds,
  readRecordedIdMap,
  readTreeOwnership,
  sharedVolumeIdMap,
  fileAccessIdMapOf,
} from './content/tree-owners.ts';
import { privilegeLimitOf, addReadPrivileges, copyPrivilegesFor } from './content/tree-rights.ts';
import type { TreeDriverDeps, TreeDriver } from './content/trees.ts';
import { growDisk } from './content/grow-disk.ts';

/** A pool in a directory. Each volume is a subdirectory with the root file system, owned by the container's own IDs. */
export function createTreeDriver(
  driverDeps: TreeDriverDeps,
): Pick<Required<StorageDriver>, 'apply' | 'measure' | 'measureVolume' | 'observe' | 'pack'> {
  const deps: TreeDriver = { ...driverDeps, beingMade: new Set(), unpacking: new Map(), passable: new Set() };
  return {
    observe: (pool, signal) => observe(deps, pool, signal),
    measure: (pool, signal) => measure(deps, pool, signal),
    measureVolume: (pool, volume, signal) => measureVolumeWithSnapshots(deps, pool, volume, signal),
    async apply(pool, step, signal, report = () => undefined) {
      await applyStep(deps, pool, step, report, signal);
      await flushStep(deps.files, pool, step, signal);
    },
    async pack(pool, snapshot, signal, packing) {
      const { entries } = await inspectPool(deps.files, pool, signal);
      const directory = findEntry(pool, entries, nameSnapshot(snapshot));
      const tree = await readTreeOwnership(deps, directory, signal);
      const rights = copyPrivilegesFor(await scanCopyRequirements(deps.files, tree, signal));
      const listing = buildListSubvolumesCommand(directory);
      const head =
        deps.trees.hasSubvolumes &&
        encodeSubvolumes(await collectSubvolumes(streamCommandOutput(deps.sessions, listing, signal)));
      const archive = await packTree(deps.sessions, addReadPrivileges(tree, rights), signal, packing);
      if (head !== undefined) archive.unshift(packing === 'stable' ? head : gzipSync(head));
      return archive;
    },
  };
}

async function applyStep(
  deps: TreeDriver,
  pool: PoolRef,
  step: StorageStep,
  report: ReportProgress,
  signal: AbortSignal,
): Promise<void> {
  switch (step.action) {
    case 'createPool':
      await createPool(deps, pool, signal);
      return;
    case 'attachVolume':
    case 'closePool':
    case 'detachVolume':
    case 'openPool':
    case 'releaseSpace':
      return;
    case 'deletePool':
      await removeLeftovers(deps, pool, signal);
      await removeImages(deps, pool, signal);
      await deletePool(deps, pool, signal);
      return;
    case 'createVolume':
      await createVolume(deps, pool, step.volume, report, signal);
      return;
    case 'rebuildVolume':
      await rebuildVolume(deps, pool, step, report, signal);
      return;
    case 'renameVolume':
      await renameVolume(deps, pool, step, signal);
      return;
    case 'limitVolume': {
      const { entries } = await inspectPool(deps.files, pool, signal);
      await deps.trees.limit(findEntry(pool, entries, step.name), step.sizeBytes, signal);
      return;
    }
    case 'growDisk':
      return growDisk(deps.files, pool, step, signal);
    case 'keepBase':
      return keepTreeAsBase(deps, pool, step, signal);
    case 'deleteVolume':
      await deleteVolume(deps, pool, step.name, signal);
      return;
    case 'createSnapshot':
      await createSnapshot(deps, pool, step, report, signal);
      return;
    case 'deleteSnapshot': {
      const { entries } = await inspectPool(deps.files, pool, signal);
      await removeEntry(deps, pool, entries, nameSnapshot(step), signal);
      return;
    }
    case 'restoreSnapshot':
      await restoreSnapshot(deps, pool, step, report, signal);
      return;
    case 'deleteImage': {
      const { entries } = await inspectPool(deps.files, pool, signal);
      await removeEntry(deps, pool, entries, nameImage(step.digest), signal);
      return;
    }
    case 'removeLeftovers':
      await removeLeftovers(deps, pool, signal);
  }
}

async function observe(deps: TreeDriver, pool: PoolRef, signal: AbortSignal): Promise<PoolObservation> {
  const { mark, entries } = await deps.files.look(pool, signal);
  if (mark !== pool.uid) {
    const nothing = { volumes: [], snapshots: [], images: [], hasLeftovers: false };
    return { exists: false, ...nothing, ...(mark === undefined ? {} : { occupant: mark }) };
  }
  await migratePool(deps, pool, signal);
  const { volumes, ...others } = classifyPoolEntries(entries, (entry) => volumeOfTemporaryEntry(deps, entry));
  return {
    exists: true,
    ...others,
    volumes: volumes.map((name) => ({ name, rootfs: join(volumesOf(pool), name, 'rootfs') })),
    hasLeftovers: findLeftovers(deps, pool, entries).length > 0,
  };
}

// In a pool of the first release, an image may have left its volume open to every user, with its setuid programs.
const closeVolumesScript = `[ -z "$(find "$0" -maxdepth 0 ! -perm -o=x)" ] ||
  find "$0" -mindepth 1 -maxdepth 1 -type d -perm /o=rwx -exec chmod o= {} +`;

/**
 * Makes a pool of the first release traversable by all containers' ID ranges, not just one. This runs when the pool is first
 * observed, at start or as soon as its disk is mounted, and so before any volume can be added.
 */
async function migratePool(
  { files, passable }: TreeDriver,
  pool: PoolRef,
  signal: AbortSignal,
): Promise<void> {
  if (passable.has(pool.uid)) return;
  try {
    await files.run('sh', ['-ec', closeVolumesScript, volumesOf(pool)], signal);
    await allowDirectoryTraversal(files, pool, signal);
    passable.add(pool.uid);
  } catch (error) {
    // A read-only pool must stay readable. The next observation tries again.
    if (!isHostError(error, 'CommandFailed')) throw error;
  }
}

async function measure({ files }: TreeDriver, { source }: PoolRef, signal: AbortSignal): Promise<PoolUsage> {
  const [capacity = '', path = ''] = (await files.run(diskProgram, ['measure', source], signal)).split('\n');
  const [blockBytes = 0, blocks = 0, free = 0, available = free] = capacity.split(' ').map(Number);
  return {
    totalBytes: blocks * blockBytes,
    usedBytes: (blocks - free) * blockBytes,
    availableBytes: available * blockBytes,
    health: await readDirectoryHealth(path),
    storedOn: [path],
  };
}

async function createVolume(
  deps: TreeDriver,
  pool: PoolRef,
  { name, from, disk, isShared, idCount = 0 }: VolumeSpec,
  report: ReportProgress,
  signal: AbortSignal,
): Promise<void> {
  const { files, ids } = deps;
  const { entries } = await inspectPool(files, pool, signal);
  if (entries.includes(name)) return;
  // A copy with fewer IDs than its original would lose file owners.
  const origin = from.kind === 'snapshot' ? nameSnapshot(from) : from.kind === 'volume' && from.volume;
  const { count } =
    origin === false
      ? sharedVolumeIdMap
      : await readRecordedIdMap(files, findEntry(pool, entries, origin), signal);
  await withUndoOnFailure(async (revert) => {
    const own = isShared === true ? sharedVolumeIdMap : await ids.take(name, Math.max(idCount, count));
    revert.add(() => ids.release(name));
    await withTemporaryEntry(deps, pool, { name, entries }, signal, async (draft) => {
      await populateVolumeTree(
        deps,
        pool,
        { from, draft, own, entries, isForDisk: disk !== undefined },
        report,
        signal,
      );
      signal.throwIfAborted();
      // The last step cannot be cancelled, only time out: aborted midway, it could leave a volume whose IDs were released.
      const { signal: unstoppable } = new AbortController();
      // The owner is set last, because it determines the container's IDs, and an image may have an entry for this directory.
      await files.run(
        diskProgram,
        ['give', draft, formatOwner(own), join(volumesOf(pool), name)],
        unstoppable,
      );
    });
  });
}

async function createSnapshot(
  deps: TreeDriver,
  pool: PoolRef,
  step: Extract<StorageStep, { action: 'createSnapshot' }>,
  report: ReportProgress,
  signal: AbortSignal,
): Promise<void> {
  const { files, trees } = deps;
  const { entries } = await inspectPool(files, pool, signal);
  const name = nameSnapshot(step);
  if (entries.includes(name)) return;
  const volume = findEntry(pool, entries, step.volume);
  const own = await readOwnerIds(deps, volume, signal);
  await withTemporaryEntry(deps, pool, { name, entries }, signal, async (draft) => {
    if (step.from === undefined) {
      const { writers = noWriters } = step;
      using _ = trackCopyProgress(deps, { from: volume, to: draft }, report);
      const copy = (): Promise<void> => trees.copy(volume, draft, own, signal);
      // btrfs takes nested subvolumes one after another.
      const isAtomic = trees.hasSubvolumes !== true;
      await (trees.capture?.(volume, draft, own, writers, signal) ?? writers.pause(copy, { isAtomic }));
    } else if (step.from.kind === 'foreign') {
      const { source, sizeBytes } = step.from;
      await trees.copy(volume, draft, own, signal);
      if (sizeBytes !== undefined) await trees.limit(draft, sizeBytes, signal);
      const storedAs = trees.rootOf(own);
      await setTreeOwner(files, { base: storedAs }, draft, signal);
      const tree = { directory: draft, owner: storedAs, storedAs, ids: fileAccessIdMapOf(own, deps.idMap) };
      const origin = { ...step.from, source: withProgress(deps, source, report) };
      const allowance = privilegeLimitOf(own, own.base === 0 && origin.isTrusted === true);
      await receiveCrossClusterSnapshot(
        deps,
        { draft: tree, allowance, hasSubvolumes: trees.hasSubvolumes },
        origin,
        signal,
      );
      await setTreeOwner(files, own, draft, signal);
    } else {
      const from = { ...step.from, image: { ...step.from.image, similarVolume: volume } };
      await populateVolumeTree(deps, pool, { from, draft, own, entries }, report, signal);
      await setTreeOwner(files, own, draft, signal);
    }
    await files.run('mv', ['-T', '--', draft, join(volumesOf(pool), name)], signal);
  });
}

/** The volume keeps its old content until the restored copy is complete. */
async function restoreSnapshot(
  deps: TreeDriver,
  pool: PoolRef,
  step: Extract<StorageStep, { action: 'restoreSnapshot' }>,
  report: ReportProgress,
  signal: AbortSignal,
): Promise<void> {
  const { files, trees } = deps;
  const { entries } = await inspectPool(files, pool, signal);
  const snapshot = findEntry(pool, entries, nameSnapshot(step));
  const volume = join(volumesOf(pool), step.volume);
  await withTemporaryEntry(deps, pool, { name: step.volume, entries }, signal, async (draft) => {
    const taken = await readOwnerIds(deps, snapshot, signal);
    // After a swap with the trash, the snapshot has the IDs of the former disk, which another container may get.
    const present = entries.includes(step.volume) ? await readOwnerIds(deps, volume, signal) : taken;
    const own = present.base !== taken.base && present.count >= taken.count ? present : taken;
    // The copy may share files with the tree that it replaces, unless that is kept.
    const replaced = step.keepAs === undefined && present.base === taken.base ? volume : undefined;
    using _ = trackCopyProgress(deps, { from: snapshot, to: draft }, report);
    await trees.copy(snapshot, draft, own, signal, replaced);
    if (own !== taken) await setTreeOwner(files, own, draft, signal);
    await replaceTree(deps, pool, { draft, volume: step.volume, keepAs: step.keepAs, entries }, signal);
  });
}

async function rebuildVolume(
  deps: TreeDriver,
  pool: PoolRef,
  { volume, from, keepAs }: Extract<StorageStep, { action: 'rebuildVolume' }>,
  report: ReportProgress,
  signal: AbortSignal,
): Promise<void> {
  const { files } = deps;
  const { entries } = await inspectPool(files, pool, signal);
  // An interrupted attempt may have renamed the volume already.
  const directory = findEntry(pool, entries, entries.includes(volume) ? volume : (keepAs ?? volume));
  const own = await readOwnerIds(deps, directory, signal);
  await withTemporaryEntry(deps, pool, { name: volume, entries }, signal, async (draft) => {
    await populateVolumeTree(deps, pool, { from, draft, own, entries }, report, signal);
    await setTreeOwner(files, own, draft, signal);
    await replaceTree(deps, pool, { draft, volume, keepAs, entries }, signal);
  });
}

/** The volume is renamed last, so its new name proves that the snapshots are renamed too. */
async function renameVolume(
  deps: TreeDriver,
  pool: PoolRef,
  { volume, to, leavesSnapshots = false }: Extract<StorageStep, { action: 'renameVolume' }>,
  signal: AbortSignal,
): Promise<void> {
  const { files, ids } = deps;
  const { entries } = await inspectPool(files, pool, signal);
  const isNamed = entries.includes(to);
  if (isNamed && entries.includes(volume))
    throw new HostError('InUse', `renaming ${volume}: pool ${pool.name} already has ${to}`);
  if (!isNamed) findEntry(pool, entries, volume);
  // Snapshots without their volume are left from an interrupted rename, which this one undoes.
  const snapshots = entries.filter((name) => !leavesSnapshots && parseSnapshot(name)?.volume === volume);
  requireRenameFits(snapshots, volume, to);
  await ids.share(volume, to);
  for (const entry of isNamed ? snapshots : [...snapshots, volume]) {
    const paths = [entry, to + entry.slice(volume.length)].map((name) => join(volumesOf(pool), name));
    await files.run('mv', ['-T', '--', ...paths], signal);
  }
  // The former name must not come back after its IDs are released.
  await files.run('sync', ['--', volumesOf(pool)], signal, stallTimeoutMs);
  await ids.release(volume);
}

/** Snapshots are deleted first: as long as the volume exists, an interrupted deletion is retried. */
async function deleteVolume(
  deps: TreeDriver,
  pool: PoolRef,
  name: string,
  signal: AbortSignal,
): Promise<void> {
  const { entries } = await inspectPool(deps.files, pool, signal);
  for (const entry of entries.filter((one) => volumeOfTemporaryEntry(deps, one) === name)) {
    await deps.trees.remove(join(volumesOf(pool), entry), signal);
  }
  const snapshots = entries.filter((entry) => parseSnapshot(entry)?.volume === name);
  for (const entry of [...snapshots, name]) await removeEntry(deps, pool, entries, entry, signal);
  await deps.ids.release(name);
}
