import { join } from 'node:path';
import { parseBytes } from '../../../api/formats/quantity.ts';
import { KeyedMutex } from '../../../base/keyed-mutex.ts';
import { isHostError, HostError } from '../../exec/host-error.ts';
import type { BlockDevices, Disk } from '../block/block-devices.ts';
import { createBlockDriver } from '../block/block-driver.ts';
import { PoolListingCache } from '../block/pool-listing-cache.ts';
import { requireIdle } from '../block/require-idle.ts';
import { diskProgram } from '../../exec/disk-program.ts';
import type { PoolRef, StorageDriver } from '../driver.ts';
import type { FileSystemBackend } from '../mounted/file-system-backend.ts';
import { createMountedDriver } from '../mounted/mounted-driver.ts';
import type { MountedTools } from '../mounted/pool-call-context.ts';
import type { DatasetListing } from './datasets.ts';
import { trackDatasetChanges } from './zfs-changes.ts';
import {
  cloneDisk,
  createDisk,
  setDiskQuota,
  listDisks,
  removeDisk,
  renameDisk,
  requireUnused,
  destroyUnusedDatasets,
  type ZfsDiskContext,
} from './zfs-disks.ts';
import { createPool, deletePool, growPool, measurePool, openPool } from './zfs-pools.ts';
import { buildZfsSendCommand, receiveStream } from './zfs-streams.ts';
import {
  runZfsChange,
  changeTimeoutMs,
  type ZfsCallContext,
  runZfsQuery,
  runScript,
  zpoolOf,
} from './zfs-tools.ts';

type ZfsDriverDeps = Omit<MountedTools, 'fileSystems'>;
type BeginWork = (pool: PoolRef, signal: AbortSignal) => ZfsDiskContext;

// How long to wait for a device. After an import or a receive, ZFS creates devices in the background.
const appearSeconds = 30;
const freeingScript = 'zpool sync "$1"; zpool get -Hpo value freeing "$1"';

/**
 * Each volume, snapshot and image is a dataset, and copies are clones. So any snapshot can be restored without
 * losing another.
 */
export function createZfsDriver(deps: ZfsDriverDeps): StorageDriver {
  const named = {
    name: 'zfs',
    defaultSource: (own: string, name: string) => join(own, `${name}.img`),
  } as const;
  const { clock, files } = deps;
  const shared = {
    clock,
    files,
    turns: new KeyedMutex(),
    listings: new PoolListingCache<DatasetListing>(clock),
  };
  const on: BeginWork = (pool, signal) => ({ ...shared, pool, signal });
  const datasets = createMountedDriver({ ...deps, ...named, fileSystems: createDatasets(deps, on) });
  const zvols = createBlockDriver({ ...deps, ...named, devices: createZvols(deps, on) });
  const of = ({ settings }: PoolRef) => (settings?.zfs?.blockMode === true ? zvols : datasets);
  return {
    ...named,
    observe: (pool, ...rest) => of(pool).observe(pool, ...rest),
    measure: (pool, signal) => of(pool).measure(pool, signal),
    measureVolume: (pool, ...rest) => of(pool).measureVolume(pool, ...rest),
    send: (pool, ...rest) => of(pool).send(pool, ...rest),
    receive: (pool, ...rest) => of(pool).receive(pool, ...rest),
    pack: (pool, ...rest) => of(pool).pack(pool, ...rest),
    openTracked: (pool, ...rest) => of(pool).openTracked(pool, ...rest),
    dropBaseline: (pool, ...rest) => of(pool).dropBaseline(pool, ...rest),
    ensureSpace: (pool, ...rest) => of(pool).ensureSpace(pool, ...rest),
    grow: (pool, sizeBytes, signal) => growPool(on(pool, signal), sizeBytes),
    apply: (pool, step, signal, report) =>
      of(pool)
        .apply(pool, step, signal, report)
        .catch((error: unknown) => {
          // A member without ZFS has nothing to delete, and must not block the object's deletion forever.
          if (step.action !== 'deletePool' || !isHostError(error, 'NotSupported')) throw error;
        }),
  };
}

function createDatasets(deps: ZfsDriverDeps, on: BeginWork): FileSystemBackend {
  const { files } = deps;
  return {
    ...createCommon(deps, on, 'zfs'),
    create: (pool, name, _sizeBytes, signal) => createDisk(on(pool, signal), name),
    async mount(_pool, { id }, { directory }, signal) {
      await files.run(
        'mount',
        ['--internal-only', '--no-canonicalize', '-t', 'zfs', '--', id, directory],
        signal,
        changeTimeoutMs,
      );
    },
    unmap: (pool, disk, signal) => requireUnused(on(pool, signal), disk),
    raw: createZvols(deps, on),
    capacity: {
      kind: 'quotas',
      limit: (pool, disk, sizeBytes, signal) => setDiskQuota(on(pool, signal), disk, sizeBytes),
    },
  };
}

function createZvols(deps: ZfsDriverDeps, on: BeginWork): BlockDevices & Pick<FileSystemBackend, 'streams'> {
  return {
    ...createCommon(deps, on, 'zfs-volume'),
    create: (pool, name, sizeBytes, signal) => createZvol(on(pool, signal), name, sizeBytes),
    resize: (pool, { id }, sizeBytes, signal) =>
      runZfsChange(on(pool, signal), 'set', `volsize=${sizeBytes}`, id),
    map: (pool, disk, _how, signal) => requireDevice(on(pool, signal), disk),
    unmap: (pool, disk, signal) => requireZvolUnused(on(pool, signal), disk),
  };
}

function createCommon(
  { sessions }: ZfsDriverDeps,
  on: BeginWork,
  format: string,
): Omit<FileSystemBackend, 'create' | 'mount' | 'capacity' | 'unmap'> {
  return {
    areClonedAtOnce: () => true,
    areClonesAtomic: () => true,
    list: (pool, signal, freshness) => listDisks(on(pool, signal), freshness),
    measure: (pool, signal) => measurePool(on(pool, signal)),
    async measureDisk(pool, { id }, signal) {
      const row = await runZfsQuery(
        on(pool, signal),
        'zfs',
        ['list', '-Hpo', 'referenced,usedbydataset', id],
        changeTimeoutMs,
      );
      const [totalBytes = 0, ownBytes = 0] = row.split('\t').map(Number);
      return { totalBytes, ownBytes };
    },
    isFreeing: async (pool, signal) =>
      Number(await runScript(on(pool, signal), freeingScript, zpoolOf(pool))) > 0,
    apply(pool, step, signal) {
      const work = on(pool, signal);
      return work.listings.change(pool, async () => {
        if (step.action === 'createPool') await createPool(work, step.sizeBytes);
        if (step.action === 'openPool') await openPool(work);
        if (step.action === 'removeLeftovers' || step.action === 'deletePool')
          await destroyUnusedDatasets(work);
        if (step.action === 'deletePool') await deletePool(work);
      });
    },
    clone: (pool, from, name, signal, how) => cloneDisk(on(pool, signal), from, name, how),
    rename: (pool, disk, name, signal) => renameDisk(on(pool, signal), disk, name),
    remove: (pool, disk, signal) => removeDisk(on(pool, signal), disk),
    trackChanges: (pool, volume, signal) => trackDatasetChanges(on(pool, signal), sessions, volume),
    streams: {
      format,
      describeSending(pool, disk, call, signal) {
        const work = on(pool, signal);
        return work.turns.take(pool.uid, signal, () => buildZfsSendCommand(work, disk, call));
      },
      receive: (pool, name, part, signal) => receiveStream(on(pool, signal), sessions, name, part),
    },
  };
}

/** The zvol is sparse, because its clones cannot reserve space either. */
function createZvol(work: ZfsDiskContext, name: string, sizeBytes: number): Promise<Disk> {
  const { blockMode, recordSize } = work.pool.settings?.zfs ?? {};
  // Use the record size only in block mode: a size that suits files would turn each small write of a guest into a large one.
  const blocks = recordSize === undefined || blockMode !== true ? [] : ['-b', `${parseBytes(recordSize)}`];
  return createDisk(work, name, ['-s', '-V', `${sizeBytes}`, ...blocks]);
}

/** Returns the zvol's device. No mapping is needed, because a zvol has its device for as long as it exists. */
async function requireDevice(work: ZfsCallContext, { id, name }: Disk): Promise<string> {
  const device = await findDevice(work, id, appearSeconds);
  if (device !== '') return device;
  throw new HostError(
    'Unavailable',
    `opening ${name}: ZFS created no device for ${id}; "zfs get volmode" must show dev`,
  );
}

async function requireZvolUnused(work: ZfsCallContext, { id, name }: Disk): Promise<void> {
  const device = await findDevice(work, id, 0);
  if (device !== '') await requireIdle(work, name, device);
}

async function findDevice({ files, signal }: ZfsCallContext, id: string, seconds: number): Promise<string> {
  return (await files.run(diskProgram, ['zvol', id, `${seconds}`], signal, changeTimeoutMs)).trim();
}
