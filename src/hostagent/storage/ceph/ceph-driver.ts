import { randomUUID } from 'node:crypto';
import { isHostError } from '../../exec/host-error.ts';
import { receiverTagOf } from '../transfer/volume-transfer.ts';
import type { BlockDevices, Disk, DiskListing, PoolLifecycleAction } from '../block/block-devices.ts';
import { createBlockDriver } from '../block/block-driver.ts';
import { pendingRemovalPrefix, temporaryEntryPrefix } from '../content/tree-entries.ts';
import { exclusiveDiskUsage } from '../disk-usage.ts';
import type { PoolRef, StorageDriver, PoolUsage } from '../driver.ts';
import { nameTemporaryDisk, nameReplacementDisk, volumeOrImageOfDisk } from '../mounted/disk-names.ts';
import type { MountedTools } from '../mounted/pool-call-context.ts';
import { isRawDisk } from '../raw/raw-device.ts';
import { createCephTools, runJsonCommand, type CephTools, wholeDiskTimeoutMs } from './ceph-tools.ts';
import { createPool, deletePool, listImages } from './osd-pool.ts';
import { trackRbdImageChanges } from './rbd-changes.ts';
import {
  cloneImage,
  createImage,
  describeDisk,
  removeImage,
  removeUnusedParents,
  renameImage,
} from './rbd-images.ts';
import { evictClients, ensureNoLockHolder } from './rbd-lock.ts';
import { RbdMappings } from './rbd-mappings.ts';

interface CephDriverDeps extends Omit<MountedTools, 'fileSystems'> {
  /** Holds this host's records of the images that it has mapped. */
  readonly mappingsDirectory: string;
}

interface RbdWork extends CephTools, Pick<MountedTools, 'clock'> {
  readonly mappings: RbdMappings;
  /** The images that this process is removing. They look like leftovers, but are not. */
  readonly beingRemoved: Set<string>;
}

/** The health checks that endanger data. Ceph's own messages are not used, because they contain counts that keep changing. */
const dangers = {
  MON_DOWN: 'a monitor is down',
  OSD_DOWN: 'an OSD is down',
  OSD_NEARFULL: 'an OSD is nearly full',
  OSD_BACKFILLFULL: 'an OSD is too full for backfill',
  OSD_FULL: 'an OSD is full, and writes are blocked',
  PG_DAMAGED: 'a scrub has found damaged data',
};

interface Usage {
  readonly stats: { readonly total_avail_bytes: number };
  readonly pools: readonly {
    readonly name: string;
    readonly stats: Readonly<Record<'max_avail' | 'stored', number>>;
  }[];
}

/** Each volume, snapshot and image is an RBD image, which every member sees and at most one has mapped. */
export function createCephDriver({ mappingsDirectory, ...deps }: CephDriverDeps): StorageDriver {
  const mappings = new RbdMappings(mappingsDirectory);
  const beingRemoved = new Set<string>();
  const on = (pool: PoolRef, signal: AbortSignal): RbdWork => ({
    ...createCephTools(deps.files, pool, signal),
    clock: deps.clock,
    mappings,
    beingRemoved,
  });
  const devices: BlockDevices = {
    areClonedAtOnce: () => true,
    list: (pool, signal) => list(on(pool, signal)),
    measure: (pool, signal) => measurePool(on(pool, signal)),
    async measureDisk(pool, { id }, signal) {
      // Without --exact, each object that has a byte counts as 4 MiB.
      const answer = await on(pool, signal).rbd(['du', '--exact', '--format=json', id], wholeDiskTimeoutMs);
      const { images } = JSON.parse(answer) as { images: { used_size: number }[] }; // the format of rbd(8)
      return exclusiveDiskUsage(images.reduce((sum, { used_size: bytes }) => sum + bytes, 0));
    },
    apply: (pool, step, signal) => apply(on(pool, signal), step),
    async create(pool, name, sizeBytes, signal) {
      await createImage(on(pool, signal), describeDisk(name).id, sizeBytes);
      return describeDisk(name);
    },
    async clone(pool, from, name, signal, how) {
      await cloneImage(on(pool, signal), from, describeDisk(name).id, how?.mark);
      return describeDisk(name);
    },
    rename: (pool, disk, name, signal) => rename(on(pool, signal), disk, describeDisk(name).id),
    resize: (pool, disk, sizeBytes, signal) => mappings.resize(on(pool, signal), disk, sizeBytes),
    remove: (pool, disk, signal) => remove(on(pool, signal), disk),
    map: (pool, disk, { isTakeover }, signal) => mappings.map(on(pool, signal), disk, isTakeover),
    trackChanges: (pool, volume, signal) => trackRbdImageChanges(on(pool, signal), deps.sessions, volume),
    join: (pool, disk, signal) => mappings.join(on(pool, signal), disk),
    unmap: (pool, disk, signal) => mappings.unmap(on(pool, signal), disk),
  };
  return createBlockDriver({ ...deps, devices, name: 'ceph', defaultSource: (_directory, name) => name });
}

async function list(work: RbdWork): Promise<DiskListing> {
  const images = await listImages(work);
  if (images === undefined) return { disks: [] };
  return {
    mark: work.pool.uid,
    disks: await work.mappings.markSevered(
      work,
      images.filter((image) => !isDoomed(image)).map(describeDisk),
    ),
    hasLeftovers: findHalfRemoved(work, images).length > 0 || (await findVanished(work, images)).length > 0,
  };
}

async function apply(work: RbdWork, { action }: PoolLifecycleAction): Promise<void> {
  if (action === 'openPool') return;
  if (action === 'createPool') return createPool(work);
  if (action === 'removeLeftovers') return removeLeftovers(work);
  for (const disk of await work.mappings.listOthers(work, [])) await work.mappings.unmap(work, disk);
  if (action === 'closePool') return;
  const images = await listImages(work);
  for (const image of images?.filter(isDoomed) ?? []) await removeImage(work, image);
  if (images !== undefined) await removeUnusedParents(work);
  await deletePool(work);
}

async function rename(work: RbdWork, disk: Disk, image: string): Promise<void> {
  if (!disk.name.startsWith(temporaryEntryPrefix))
    await ensureNoLockHolder(work, disk, { isTakeover: false });
  // An image renamed to a successor (`nameReplacementDisk`) replaces the volume, so a member that still had the volume mapped would
  // lose its writes. Raw disks are skipped: their file system's lock covers them, and the old volume may have none.
  if (image === nameReplacementDisk(volumeOrImageOfDisk(image)) && !isRawDisk(image))
    await ensureNoLockHolder(work, describeDisk(volumeOrImageOfDisk(image)), { isTakeover: false });
  await renameImage(work, disk.id, image);
}

async function remove(work: RbdWork, disk: Disk): Promise<void> {
  // A draft (an image still being written) is removed under its own name, because it may be too incomplete to be renamed.
  if (disk.name.startsWith(temporaryEntryPrefix)) {
    try {
      await removeImage(work, disk.id);
      return;
    } catch (error) {
      if (
        !isHostError(error, 'Busy') ||
        disk.name !== nameTemporaryDisk(work.pool, volumeOrImageOfDisk(disk.name))
      )
        throw error;
      // Ceph may keep listing even an evicted client (its bug 58120). The rename frees the name for the next attempt.
      await evictClients(work, disk);
    }
  }
  const doomed = doomedPrefixOf(work.pool) + randomUUID();
  work.beingRemoved.add(doomed);
  try {
    await rename(work, disk, doomed);
    await removeImage(work, doomed);
  } finally {
    work.beingRemoved.delete(doomed);
  }
}

async function removeLeftovers(work: RbdWork): Promise<void> {
  const images = await listImages(work);
  if (images === undefined) return;
  for (const disk of await findVanished(work, images))
    await work.mappings.unmap(work, disk).catch(ignoreBusy);
  const halfRemoved = findHalfRemoved(work, images);
  // This runs before the images are removed, because a half-removed image is the only sign that RBD's trash may hold
  // unused parents.
  if (halfRemoved.length > 0) await removeUnusedParents(work).catch(ignoreBusy);
  for (const image of halfRemoved) await removeImage(work, image).catch(ignoreBusy);
}

/** The image stays a leftover, and the pool keeps working. */
function ignoreBusy(error: unknown): void {
  if (!isHostError(error, 'Busy')) throw error;
}

function findHalfRemoved({ beingRemoved, pool }: RbdWork, images: readonly string[]): readonly string[] {
  return images.filter((image) => image.startsWith(doomedPrefixOf(pool)) && !beingRemoved.has(image));
}

/**
 * Returns the disks that are still mapped here, although another member has taken them over and deleted them.
 * Drafts are excluded, because they may be newer than the list.
 */
async function findVanished(work: RbdWork, images: readonly string[]): Promise<readonly Disk[]> {
  const others = await work.mappings.listOthers(work, images.map(describeDisk));
  return others.filter(({ name }) => !name.startsWith(temporaryEntryPrefix));
}

function doomedPrefixOf({ member = '' }: PoolRef): string {
  return `${pendingRemovalPrefix}${receiverTagOf(member)}-`;
}

function isDoomed(image: string): boolean {
  return image.startsWith(pendingRemovalPrefix);
}

/** Returns the usage as users see it, without Ceph's replicas. */
async function measurePool({ ceph, osdPool, pool }: CephTools): Promise<PoolUsage> {
  const { pools, stats } = await runJsonCommand<Usage>(ceph, ['df']);
  const own = pools.find(({ name }) => name === (pool.settings?.ceph?.dataPool ?? osdPool))?.stats;
  const { checks } = await runJsonCommand<{ checks: object }>(ceph, ['health']);
  const found = Object.entries(dangers).filter(([check]) => check in checks);
  const health = { faults: found.map(([, danger]) => `${danger}: see "ceph health detail"`) };
  // A new pool appears in Ceph's statistics only after a few seconds.
  if (own === undefined) return { totalBytes: stats.total_avail_bytes, usedBytes: 0, health };
  return { totalBytes: own.stored + own.max_avail, usedBytes: own.stored, health };
}
