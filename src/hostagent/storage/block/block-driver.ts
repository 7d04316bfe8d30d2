import { parseBytes, humanizeBytes } from '../../../api/formats/quantity.ts';
import { stallTimeoutMs } from '../../exec/command.ts';
import { HostError, isHostError } from '../../exec/host-error.ts';
import type { PoolRef } from '../driver.ts';
import type { DiskStreams } from '../mounted/disk-streams.ts';
import type { FileSystemBackend, FixedSizeOperations } from '../mounted/file-system-backend.ts';
import {
  createMountedDriver,
  type MountedDriver,
  type MountedDriverDeps,
} from '../mounted/mounted-driver.ts';
import type { PoolFiles } from '../pool-files.ts';
import type { BlockDevices, Disk } from './block-devices.ts';

const stepBytes = 4 * 1024 ** 2;
const leastBytes = 4 * stepBytes; // leaves space for a journal
const hugeBytes = 1024 ** 4;
const blockBytes = 4096;
const mountMs = 2 * 60_000;
const gently = { isTakeover: false };

// A small file system is laid out like a large one, because it may grow. Inode tables are never zeroed: in a
// thin pool that would cost each volume 2% of its size, and checksums identify the entries in use.
const formatArgs = [
  ...['-q', '-F', '-T', 'default', '-b', `${blockBytes}`, '-m', '0', '-O', 'metadata_csum'],
  ...['-E', 'nodiscard,lazy_itable_init=1,lazy_journal_init=1'],
];
const mountOptions = 'discard,noinit_itable,errors=remount-ro';

// e2fsck exits with 1 if it has corrected errors.
const resizeScript = 'e2fsck -f -p -- "$1" >&2 || [ $? = 1 ] && exec resize2fs -- "$1" "$2"';

/**
 * A driver that formats each disk as ext4. Guests never write to that file system directly: a VM gets either a separate raw
 * disk, or a disk image file inside the file system.
 */
export function createBlockDriver({
  devices,
  ...deps
}: Omit<MountedDriverDeps, 'fileSystems'> & {
  readonly devices: BlockDevices & { readonly streams?: DiskStreams };
}): MountedDriver {
  const { files } = deps;
  const fileSystems: FileSystemBackend = {
    ...devices,
    capacity: createSizes(files, devices),
    raw: {
      ...devices,
      async create(pool, name, sizeBytes, signal) {
        await requireModest(devices, pool, sizeBytes, signal);
        return devices.create(pool, name, sizeBytes, signal);
      },
      async resize(pool, disk, sizeBytes, signal) {
        await requireModest(devices, pool, sizeBytes, signal);
        await devices.resize(pool, disk, sizeBytes, signal);
      },
    },
    async create(pool, name, sizeBytes, signal) {
      const bytes = chooseSize(pool, sizeBytes);
      await requireModest(devices, pool, bytes, signal);
      const disk = await devices.create(pool, name, bytes, signal);
      const device = await devices.map(pool, disk, gently, signal);
      await files.run('mkfs.ext4', [...formatArgs, '--', device, `${bytes / blockBytes}`], signal, mountMs);
      return disk;
    },
    async mount(pool, disk, { directory, isTakeover }, signal) {
      const device = await devices.map(pool, disk, { isTakeover }, signal);
      await files.run('mount', ['-t', 'ext4', '-o', mountOptions, '--', device, directory], signal, mountMs);
    },
  };
  return createMountedDriver({ ...deps, fileSystems });
}

function chooseSize({ settings }: PoolRef, sizeBytes = parseBytes(settings?.volumeSize ?? '10GiB')): number {
  return Math.max(leastBytes, Math.ceil(sizeBytes / stepBytes) * stepBytes);
}

/**
 * Rejects a thin disk that is hugely larger than its pool, because ext4's tables use space and host memory in
 * proportion to the disk's size.
 */
async function requireModest(
  devices: BlockDevices,
  pool: PoolRef,
  sizeBytes: number,
  signal: AbortSignal,
): Promise<void> {
  if (sizeBytes <= hugeBytes) return;
  const maxBytes = Math.max(hugeBytes, chooseSize(pool), (await devices.measure(pool, signal)).totalBytes);
  if (sizeBytes > maxBytes)
    throw new HostError(
      'NoSpace',
      `resizing a volume to ${humanizeBytes(sizeBytes)}: pool ${pool.name} is smaller; request at most ${humanizeBytes(maxBytes)}`,
    );
}

function createSizes(files: PoolFiles, devices: BlockDevices): FixedSizeOperations {
  async function mapWithSpace(pool: PoolRef, disk: Disk, sizeBytes: number, signal: AbortSignal) {
    const device = await devices.map(pool, disk, gently, signal);
    const hadBytes = Number(await files.run('blockdev', ['--getsize64', device], signal));
    if (hadBytes < sizeBytes) {
      await requireModest(devices, pool, sizeBytes, signal);
      await devices.resize(pool, disk, sizeBytes, signal);
    }
    return { args: [device, `${sizeBytes / blockBytes}`], hadBytes };
  }
  return {
    kind: 'sizes',
    choose: chooseSize,
    // Returns the file system's size. Its disk is larger if a resize was interrupted.
    async read(pool, disk, signal) {
      const device = await devices.map(pool, disk, gently, signal);
      const [, blocks] =
        /^Block count: +(\d+)$/m.exec(await files.run('dumpe2fs', ['-h', '--', device], signal)) ?? [];
      if (blocks === undefined)
        throw new HostError('CommandFailed', `measuring ${device}: dumpe2fs reported no block count`);
      return Number(blocks) * blockBytes;
    },
    async grow(pool, disk, sizeBytes, signal) {
      const { args } = await mapWithSpace(pool, disk, sizeBytes, signal);
      try {
        await files.run('resize2fs', ['--', ...args], signal, stallTimeoutMs);
        return true;
      } catch (error) {
        if (complaintOf(error).includes('Permission denied to resize')) return false;
        throw error;
      }
    },
    async resize(pool, disk, sizeBytes, signal) {
      const { args, hadBytes } = await mapWithSpace(pool, disk, sizeBytes, signal);
      await files
        .run('sh', ['-c', resizeScript, 'resize', ...args], signal, stallTimeoutMs)
        .catch((error: unknown) => {
          const [, least] = /smaller than minimum \((\d+)\)/.exec(complaintOf(error)) ?? [];
          if (least === undefined) throw error;
          throw new HostError(
            'NoSpace',
            `shrinking a volume to ${humanizeBytes(sizeBytes)}: its data needs ${humanizeBytes(Number(least) * blockBytes)}`,
          );
        });
      if (hadBytes > sizeBytes) await devices.resize(pool, disk, sizeBytes, signal);
    },
  };
}

function complaintOf(error: unknown): string {
  return isHostError(error) ? (error.failed?.stderrTail ?? '') : '';
}
