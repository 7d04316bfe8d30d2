import { lstatSync, readdirSync, readlinkSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock } from '../../../src/base/clock.ts';
import { HostError } from '../../../src/hostagent/exec/host-error.ts';
import { createSessionRunner } from '../../../src/hostagent/exec/session-runner.ts';
import type { Host } from '../../../src/hostagent/host/host.ts';
import { readInstanceHost } from '../../../src/hostagent/instance/instance-host.ts';
import { createRecordStore } from '../../../src/hostagent/shared/record-store.ts';
import type { BlockDevices } from '../../../src/hostagent/storage/block/block-devices.ts';
import { createBlockDriver } from '../../../src/hostagent/storage/block/block-driver.ts';
import { diskProgram } from '../../../src/hostagent/exec/disk-program.ts';
import { exclusiveDiskUsage } from '../../../src/hostagent/storage/disk-usage.ts';
import type { PoolRef, StorageDriver } from '../../../src/hostagent/storage/driver.ts';
import { createIdRangeAllocator } from '../../../src/hostagent/storage/id-range-allocator.ts';
import type { DiskStreams } from '../../../src/hostagent/storage/mounted/disk-streams.ts';
import { createPoolFiles, type PoolFiles } from '../../../src/hostagent/storage/pool-files.ts';

/** The driver of block devices on loop files, in the place of `lvm`: all but LVM itself, on a kernel without device-mapper. */
export async function createLoopDriver(
  { commands, places }: Pick<Host, 'commands' | 'places'>,
  streams?: DiskStreams,
): Promise<StorageDriver> {
  const { idMap } = await readInstanceHost();
  const files = createPoolFiles(commands);
  return createBlockDriver({
    commands,
    files,
    idMap,
    clock: systemClock,
    directory: places.pools,
    sessions: createSessionRunner(commands, `${places.sessions}2`),
    ids: createIdRangeAllocator(idMap, createRecordStore(join(places.records, 'ids'))),
    name: 'lvm',
    defaultSource: (own, name) => join(own, `${name}.disks`),
    devices: { ...createLoopDevices(files), ...(streams && { streams }) },
  });
}

const findLoop = 'loop=$(losetup --noheadings --output NAME --associated "$1")';

function createLoopDevices(files: PoolFiles): BlockDevices {
  const run = async ({ source }: PoolRef, signal: AbortSignal, script: string, ...args: readonly string[]) =>
    (await files.run('sh', ['-ec', `cd "$0"; ${script}`, source, ...args], signal, 60_000)).trim();
  const readMark = ({ source }: PoolRef) =>
    lstatSync(`${source}.mark`, { throwIfNoEntry: false }) && readlinkSync(`${source}.mark`);
  return {
    areClonedAtOnce: () => true,
    list(pool) {
      const mark = readMark(pool);
      return Promise.resolve(
        mark === undefined
          ? { disks: [] }
          : { mark, disks: readdirSync(pool.source).map((name) => ({ name, id: name })) },
      );
    },
    measure({ source }) {
      const { blocks, bfree, bsize } = statfsSync(source);
      return Promise.resolve({ totalBytes: blocks * bsize, usedBytes: (blocks - bfree) * bsize });
    },
    measureDisk: ({ source }, { id }) =>
      Promise.resolve(exclusiveDiskUsage(lstatSync(join(source, id)).blocks * 512)),
    isFreeing: () => Promise.resolve(false),
    async apply(pool, { action }, signal) {
      const { source, uid } = pool;
      if ((readMark(pool) ?? uid) !== uid) throw new HostError('InUse', `${source} is another pool`);
      if (action === 'createPool')
        await files.run('sh', ['-ec', 'mkdir -p "$0"; ln -sfn "$1" "$0.mark"', source, uid], signal);
      if (action === 'deletePool') await files.run('rm', ['-df', `${source}.mark`, source], signal);
    },
    async create(pool, name, sizeBytes, signal) {
      await run(pool, signal, `truncate --size=${sizeBytes} "$1"`, name);
      return { name, id: name };
    },
    async clone(pool, { id }, name, signal) {
      await run(pool, signal, 'cp --sparse=always "$1" "$2"', id, name);
      return { name, id: name };
    },
    async rename(pool, { id }, name, signal) {
      await run(pool, signal, '[ ! -e "$2" ]; mv "$1" "$2"', id, name);
    },
    async resize(pool, { id }, sizeBytes, signal) {
      await run(
        pool,
        signal,
        `truncate --size=${sizeBytes} "$1"; ${findLoop}; losetup --set-capacity $loop`,
        id,
      );
    },
    async remove(pool, { id }, signal) {
      await run(pool, signal, 'rm "$1"', id);
    },
    map: (pool, { id }, _how, signal) => run(pool, signal, 'losetup --find --nooverlap --show "$1"', id),
    async unmap(pool, { id }, signal) {
      const script = `${findLoop}; [ -z "$loop" ] || "$2" idle $loop | grep busy || losetup --detach $loop`;
      if ((await run(pool, signal, script, id, diskProgram)) !== '')
        throw new HostError('Busy', `${id} is mounted`);
    },
  };
}
