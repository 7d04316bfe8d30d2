import { join } from 'node:path';
import type { Clock } from '../../../base/clock.ts';
import { isHostError, HostError } from '../../exec/host-error.ts';
import type { BlockDevices, DiskListing, PoolLifecycleAction, Disk } from '../block/block-devices.ts';
import { createBlockDriver } from '../block/block-driver.ts';
import { PoolListingCache } from '../block/pool-listing-cache.ts';
import type { PoolRef, PoolUsage, StorageDriver } from '../driver.ts';
import type { MountedTools } from '../mounted/pool-call-context.ts';
import { growFile, classifyPoolSource } from '../backing-store.ts';
import { runLvmChange, describeGroup, runLvmReport, type VolumeGroupContext } from './lvm-commands.ts';
import { createPool, deletePool, openPool } from './lvm-pool.ts';
import { poolTag, readDisks, readTag, readUsage, scratchTag, type Row } from './lvm-report.ts';
import {
  activate,
  cloneThick,
  cloneThin,
  createVolume,
  deactivate,
  removeVolume,
  renameVolume,
  requireUnused,
  measureDisk,
} from './lvm-volumes.ts';
import { listThinMappings } from './thin-changes.ts';
import { finishZeroing, needsZeroing, resizeZeroed, zeroesNewBlocks, zeroVolume } from './zero-volumes.ts';

const listed = 'vg_tags,lv_name,lv_tags,lv_suspended';

// The estimate of lvmthin(7), and a cap below LVM's maximum.
const metadataBytesPerChunk = 64;
const maxMetadataBytes = 15 * 1024 ** 3;

/** A pool is a volume group, and each disk a logical volume in it. */
export function createLvmDriver(deps: Omit<MountedTools, 'fileSystems'>): StorageDriver {
  const at = (pool: PoolRef, signal: AbortSignal): VolumeGroupContext =>
    describeGroup(deps.files, pool, signal);
  const isThin = ({ settings }: PoolRef): boolean => settings?.lvm?.provisioning !== 'Thick';
  const scratchInUse = new Set<string>();
  const devices: BlockDevices = {
    areClonedAtOnce: isThin,
    // A failed lvcreate may leave an empty volume, so a clone that replaces a good volume needs a temporary name.
    areClonesAtomic: (pool, { isReplacement }) => isThin(pool) && !isReplacement,
    list: (pool, signal) => list(at(pool, signal), scratchInUse).catch(withoutLvm({ disks: [] })),
    measure: (pool, signal) => measure(at(pool, signal)),
    measureDisk: (pool, disk, signal) => measureDisk(at(pool, signal), disk),
    isFreeing: () => Promise.resolve(false),
    apply: (pool, step, signal) => apply(at(pool, signal), step, scratchInUse),
    canHoldRawDisks: (pool, signal) => zeroesNewBlocks(at(pool, signal)),
    async create(pool, name, sizeBytes, signal) {
      const group = at(pool, signal);
      const disk = await createVolume(group, name, sizeBytes);
      if (needsZeroing(group, disk)) await zeroVolume(group, disk);
      return disk;
    },
    clone: (pool, from, name, signal, how) =>
      isThin(pool)
        ? cloneThin(at(pool, signal), from, name)
        : finishZeroing(at(pool, signal), from).then(() =>
            cloneThick(at(pool, signal), from, name, scratchInUse, how),
          ),
    rename: (pool, disk, name, signal) => renameVolume(at(pool, signal), disk, name),
    resize: (pool, disk, sizeBytes, signal) => resizeZeroed(at(pool, signal), disk, sizeBytes),
    remove: (pool, { id }, signal) => removeVolume(at(pool, signal), id),
    async map(pool, disk, _how, signal) {
      await finishZeroing(at(pool, signal), disk);
      return activate(at(pool, signal), disk);
    },
    unmap: (pool, disk, signal) => deactivate(at(pool, signal), disk),
    trackChanges: (pool, _volume, signal) =>
      isThin(pool)
        ? { list: (snapshot) => listThinMappings(at(pool, signal), deps.sessions, snapshot) }
        : undefined,
    requireUnused: (pool, disk, signal) => requireUnused(at(pool, signal), disk),
  };
  const driver = createBlockDriver({
    ...deps,
    devices: withRecentListings(devices, deps.clock),
    name: 'lvm',
    defaultSource: (own, name) => join(own, `${name}.img`),
  });
  return { ...driver, grow: (pool, sizeBytes, signal) => growGroup(at(pool, signal), sizeBytes) };
}

/** Returns `answer` if the LVM tools are missing. Creating the pool reports that, and its deletion must not be blocked. */
function withoutLvm<T>(answer: T): (error: unknown) => T {
  return (error) => {
    if (isHostError(error, 'NotSupported')) return answer;
    throw error;
  };
}

async function list(group: VolumeGroupContext, scratchInUse: ReadonlySet<string>): Promise<DiskListing> {
  const rows = await runLvmReport(group, 'lvs', listed);
  const [first] = rows.length > 0 ? rows : await runLvmReport(group, 'vgs', 'vg_tags');
  const mark = readTag(first?.['vg_tags'], poolTag);
  if (mark === undefined) return { disks: [] };
  const { suspended, scratch } = findLeftovers(group, rows, scratchInUse);
  return {
    mark,
    disks: readDisks(group.pool.uid, rows),
    hasLeftovers: suspended.length + scratch.length > 0,
  };
}

/** LVM's listing waits for running changes, so a volume that it shows as suspended was left by a killed LVM command. */
function findLeftovers(
  { pool }: VolumeGroupContext,
  rows: readonly Row[],
  scratchInUse: ReadonlySet<string>,
) {
  return {
    suspended: readDisks(
      pool.uid,
      rows.filter((row) => row['lv_suspended'] === '1'),
    ),
    scratch: rows.flatMap(({ lv_name: id = '', lv_tags: tags }) =>
      tags === scratchTag && !scratchInUse.has(id) ? [id] : [],
    ),
  };
}

async function apply(
  group: VolumeGroupContext,
  step: PoolLifecycleAction,
  scratchInUse: ReadonlySet<string>,
): Promise<void> {
  switch (step.action) {
    case 'createPool':
      return createPool(group, step.sizeBytes);
    case 'openPool':
      return openPool(group);
    case 'closePool':
      return;
    case 'deletePool':
      return deletePool(group).catch(withoutLvm(undefined));
    case 'removeLeftovers': {
      const { suspended, scratch } = findLeftovers(
        group,
        await runLvmReport(group, 'lvs', listed),
        scratchInUse,
      );
      for (const { id } of suspended)
        await runLvmChange(group, 'lvchange', '--refresh', `${group.name}/${id}`);
      for (const id of scratch) await removeVolume(group, id);
    }
  }
}

async function measure(group: VolumeGroupContext): Promise<PoolUsage> {
  const disks = await runLvmReport(group, 'pvs', 'pv_name,vg_size,vg_free,vg_missing_pv_count');
  const { name, thinPool } = group;
  if (thinPool === undefined) return readUsage(disks, undefined);
  const fields = 'lv_size,data_percent,metadata_percent,lv_health_status,lv_active_locally';
  const [thin] = await runLvmReport(group, 'lvs', fields, thinPool);
  if (thin?.['lv_active_locally'] === '1') return readUsage(disks, thin);
  // The thin pool is activated, because only the kernel knows its usage.
  await runLvmChange(group, 'lvchange', '--activate=y', `${name}/${thinPool}`);
  return readUsage(disks, (await runLvmReport(group, 'lvs', fields, thinPool))[0]);
}

/** Adds the effect of each change to the recent listing of its pool. */
function withRecentListings(devices: BlockDevices, clock: Clock): BlockDevices {
  const listings = new PoolListingCache<DiskListing>(clock);
  const add = (listing: DiskListing, disk: Disk): DiskListing => ({
    ...listing,
    disks: [...listing.disks, disk],
  });
  const drop = (listing: DiskListing, { id }: Disk): DiskListing => ({
    ...listing,
    disks: listing.disks.filter((disk) => disk.id !== id),
  });
  return {
    ...devices,
    list: (pool, signal, freshness = 'current') =>
      listings.read(pool, freshness, () => devices.list(pool, signal)),
    apply: (pool, ...rest) => listings.change(pool, () => devices.apply(pool, ...rest)),
    create: (pool, ...rest) => listings.change(pool, () => devices.create(pool, ...rest), add),
    clone: (pool, ...rest) => listings.change(pool, () => devices.clone(pool, ...rest), add),
    rename: (pool, disk, name, signal) =>
      listings.change(
        pool,
        () => devices.rename(pool, disk, name, signal),
        (listing) => add(drop(listing, disk), { name, id: disk.id }),
      ),
    remove: (pool, disk, signal) =>
      listings.change(
        pool,
        () => devices.remove(pool, disk, signal),
        (listing) => drop(listing, disk),
      ),
  };
}

/** Each step checks the current state, so an interrupted attempt is resumed. Disks that an operator added are left alone. */
async function growGroup(group: VolumeGroupContext, sizeBytes: number): Promise<void> {
  const { files, isOwn, name, pool, signal, thinPool } = group;
  if (!isOwn || classifyPoolSource(pool.source) !== 'file') return;
  await growFile(files, pool, sizeBytes, signal);
  const { device } = await readOwnDisk(group);
  await runLvmChange(group, 'pvresize', device);
  if (thinPool === undefined) return;
  await growMetadata(group, thinPool);
  if ((await readOwnDisk(group)).freeBytes > 0)
    await runLvmChange(group, 'lvextend', `${name}/${thinPool}`, device);
}

/** Grows the thin pool's metadata. This must precede growing the data, which takes all remaining space. */
async function growMetadata(group: VolumeGroupContext, thinPool: string): Promise<void> {
  const { device, freeBytes } = await readOwnDisk(group);
  const [thin] = await runLvmReport(
    group,
    'lvs',
    'lv_size,lv_metadata_size,chunk_size,vg_extent_size',
    thinPool,
  );
  const read = (field: string): number => Number(thin?.[field]);
  const chunks = (read('lv_size') + freeBytes) / read('chunk_size');
  const lacking = Math.min(chunks * metadataBytesPerChunk, maxMetadataBytes) - read('lv_metadata_size');
  const moreBytes = Math.ceil(lacking / read('vg_extent_size')) * read('vg_extent_size');
  // Twice the space is needed, because LVM keeps a spare metadata volume of the same size.
  if (moreBytes > 0 && 2 * moreBytes <= freeBytes)
    await runLvmChange(
      group,
      'lvextend',
      `--poolmetadatasize=+${moreBytes}b`,
      `${group.name}/${thinPool}`,
      device,
    );
}

async function readOwnDisk(
  group: VolumeGroupContext,
): Promise<{ readonly device: string; readonly freeBytes: number }> {
  const rows = await runLvmReport(group, 'pvs', 'pv_name,pv_uuid,pv_free');
  const { pv_name: device, pv_free: free } = rows.find((row) => row['pv_uuid'] === group.uuid) ?? {};
  if (device !== undefined) return { device, freeBytes: Number(free) };
  throw new HostError(
    'NotFound',
    `growing pool ${group.pool.name}: ${group.pool.source} is not in volume group ${group.name}`,
  );
}
