import { join } from 'node:path';
import { Turns } from '../../../base/turns.ts';
import { isHostError } from '../../exec/host-error.ts';
import type { PoolRef, StorageDriver } from '../driver.ts';
import type { FileSystems } from '../mounted/file-systems.ts';
import { createMountedDriver } from '../mounted/mounted-driver.ts';
import type { MountedTools } from '../mounted/pool-work.ts';
import {
  cloneDisk,
  createDisk,
  limitDisk,
  listDisks,
  removeDisk,
  renameDisk,
  requireUnused,
  sweep,
  type DiskWork,
} from './zfs-disks.ts';
import { createPool, deletePool, growPool, measurePool, openPool } from './zfs-pools.ts';
import { describeSending, receiveStream } from './zfs-streams.ts';
import { changeMs } from './zfs-tools.ts';

type ZfsDriverDeps = Omit<MountedTools, 'fileSystems'>;

/** Each volume, snapshot and image is a dataset, and copies are clones. So any snapshot can be restored, and none is lost by it. */
export function createZfsDriver(deps: ZfsDriverDeps): StorageDriver {
  const driver = createMountedDriver({
    ...deps,
    name: 'zfs',
    defaultSource: (own, name) => join(own, `${name}.img`),
    fileSystems: createDatasets(deps),
  });
  return {
    ...driver,
    grow: (pool, sizeBytes, signal) => growPool({ files: deps.files, pool, signal }, sizeBytes),
    apply: (pool, step, signal, tell) =>
      driver.apply(pool, step, signal, tell).catch((error: unknown) => {
        // A member without ZFS has nothing that it could delete, and must not keep the object for ever.
        if (step.action !== 'deletePool' || !isHostError(error, 'NotSupported')) throw error;
      }),
  };
}

function createDatasets({ clock, files, sessions }: ZfsDriverDeps): FileSystems {
  const turns = new Turns();
  const on = (pool: PoolRef, signal: AbortSignal): DiskWork => ({ clock, files, turns, pool, signal });
  return {
    areClonedAtOnce: () => true,
    list: (pool, signal) => listDisks(on(pool, signal)),
    measure: (pool, signal) => measurePool(on(pool, signal)),
    async apply(pool, step, signal) {
      const work = on(pool, signal);
      if (step.action === 'createPool') await createPool(work, step.sizeBytes);
      if (step.action === 'openPool') await openPool(work);
      if (step.action === 'removeLeftovers' || step.action === 'deletePool') await sweep(work);
      if (step.action === 'deletePool') await deletePool(work);
    },
    create: (pool, name, _sizeBytes, signal) => createDisk(on(pool, signal), name),
    clone: (pool, from, name, signal) => cloneDisk(on(pool, signal), from, name),
    rename: (pool, disk, name, signal) => renameDisk(on(pool, signal), disk, name),
    remove: (pool, disk, signal) => removeDisk(on(pool, signal), disk),
    async mount(_pool, { id }, { folder }, signal) {
      await files.run(
        'mount',
        ['--internal-only', '--no-canonicalize', '-t', 'zfs', '--', id, folder],
        signal,
        changeMs,
      );
    },
    unmap: (pool, disk, signal) => requireUnused(on(pool, signal), disk),
    room: {
      kind: 'quotas',
      limit: (pool, disk, sizeBytes, signal) => limitDisk(on(pool, signal), disk, sizeBytes),
    },
    streams: {
      format: 'zfs',
      describeSending: (pool, disk, call, signal) =>
        turns.take(pool.uid, signal, () => describeSending(on(pool, signal), disk, call)),
      receive: (pool, name, part, signal) => receiveStream(on(pool, signal), sessions, name, part),
    },
  };
}
