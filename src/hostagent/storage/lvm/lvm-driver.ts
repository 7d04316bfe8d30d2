import { join } from 'node:path';
import { isHostError } from '../../exec/host-error.ts';
import type { BlockDevices, DiskListing, PoolStep } from '../block/block-devices.ts';
import { createBlockDriver } from '../block/block-driver.ts';
import type { PoolRef, PoolUsage, StorageDriver } from '../driver.ts';
import type { MountedTools } from '../mounted/pool-work.ts';
import { growGroup } from './grow-group.ts';
import { change, describeGroup, report, type Group } from './lvm-commands.ts';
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
} from './lvm-volumes.ts';
import { withRecentListings } from './with-recent-listings.ts';
import { finishZeroing, needsZeroing, resizeZeroed, zeroesNewBlocks, zeroVolume } from './zero-volumes.ts';

const listed = 'vg_tags,lv_name,lv_tags,lv_suspended';

/** A pool is a volume group, and each disk a logical volume in it. */
export function createLvmDriver(deps: Omit<MountedTools, 'fileSystems'>): StorageDriver {
  const at = (pool: PoolRef, signal: AbortSignal): Group => describeGroup(deps.files, pool, signal);
  const isThin = ({ settings }: PoolRef): boolean => settings?.lvm?.provisioning !== 'Thick';
  const scratchInUse = new Set<string>();
  const devices: BlockDevices = {
    areClonedAtOnce: isThin,
    // A failed lvcreate may leave an empty volume, so a clone that replaces a good volume needs a temporary name.
    areClonesAtomic: (pool, { isReplacement }) => isThin(pool) && !isReplacement,
    list: (pool, signal) => list(at(pool, signal), scratchInUse).catch(withoutLvm({ disks: [] })),
    measure: (pool, signal) => measure(at(pool, signal)),
    apply: (pool, step, signal) => apply(at(pool, signal), step, scratchInUse),
    canHoldRawDisks: (pool, signal) => zeroesNewBlocks(at(pool, signal)),
    async create(pool, name, sizeBytes, signal) {
      const group = at(pool, signal);
      const disk = await createVolume(group, name, sizeBytes);
      if (needsZeroing(group, disk)) await zeroVolume(group, disk);
      return disk;
    },
    clone: (pool, from, name, signal) =>
      isThin(pool)
        ? cloneThin(at(pool, signal), from, name)
        : finishZeroing(at(pool, signal), from).then(() =>
            cloneThick(at(pool, signal), from, name, scratchInUse),
          ),
    rename: (pool, disk, name, signal) => renameVolume(at(pool, signal), disk, name),
    resize: (pool, disk, sizeBytes, signal) => resizeZeroed(at(pool, signal), disk, sizeBytes),
    remove: (pool, { id }, signal) => removeVolume(at(pool, signal), id),
    async map(pool, disk, _how, signal) {
      await finishZeroing(at(pool, signal), disk);
      return activate(at(pool, signal), disk);
    },
    unmap: (pool, disk, signal) => deactivate(at(pool, signal), disk),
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

async function list(group: Group, scratchInUse: ReadonlySet<string>): Promise<DiskListing> {
  const rows = await report(group, 'lvs', listed);
  const [first] = rows.length > 0 ? rows : await report(group, 'vgs', 'vg_tags');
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
function findLeftovers({ pool }: Group, rows: readonly Row[], scratchInUse: ReadonlySet<string>) {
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

async function apply(group: Group, step: PoolStep, scratchInUse: ReadonlySet<string>): Promise<void> {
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
      const { suspended, scratch } = findLeftovers(group, await report(group, 'lvs', listed), scratchInUse);
      for (const { id } of suspended) await change(group, 'lvchange', '--refresh', `${group.name}/${id}`);
      for (const id of scratch) await removeVolume(group, id);
    }
  }
}

async function measure(group: Group): Promise<PoolUsage> {
  const disks = await report(group, 'pvs', 'pv_name,vg_size,vg_free,vg_missing_pv_count');
  const { name, thinPool } = group;
  if (thinPool === undefined) return readUsage(disks, undefined);
  const fields = 'lv_size,data_percent,metadata_percent,lv_health_status,lv_active_locally';
  const [thin] = await report(group, 'lvs', fields, thinPool);
  if (thin?.['lv_active_locally'] === '1') return readUsage(disks, thin);
  // The thin pool is activated, because only the kernel knows its usage.
  await change(group, 'lvchange', '--activate=y', `${name}/${thinPool}`);
  return readUsage(disks, (await report(group, 'lvs', fields, thinPool))[0]);
}
