import { realpath } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { listDirectory } from '../../exec/list-directory.ts';
import { readText } from '../../exec/read-text.ts';
import type { PoolHealth } from '../driver.ts';
import { readMounts } from '../read-mounts.ts';
import { readBtrfsHealth } from './btrfs-health.ts';

const readOnlyFault =
  'its btrfs is read-only, probably after a full or failing disk; fix the disk, and stop the instances that use the pool. Only a pool in a loop file is then remounted automatically';

/**
 * Returns the health of the file system that contains a resolved path. It reads only the kernel's counters, and
 * never the disk.
 */
export function readDirectoryHealth(path: string): Promise<PoolHealth> {
  // The pool must keep working even if these files cannot be read.
  return read(path).catch(() => ({}));
}

async function read(path: string, above: readonly string[] = []): Promise<PoolHealth> {
  const mount = (await readMounts())
    .filter(({ directory }) => `${path}/`.startsWith(join(directory, '/')))
    .toSorted((a, b) => a.directory.length - b.directory.length)
    .at(-1);
  // `above` stops an endless recursion: a loop file may lie under the mount point of its own file system.
  if (mount?.source.startsWith('/dev/') !== true || above.includes(mount.directory)) return {};
  const device = basename(await realpath(mount.source));
  const { devices = [device], ...health } =
    mount.type === 'btrfs' ? await readBtrfsHealth(device, mount.directory) : await readExt4Health(device);
  // btrfs becomes read-only after a failed write.
  const faults =
    mount.type === 'btrfs' && mount.isReadOnly ? [readOnlyFault, ...(health.faults ?? [])] : health.faults;
  return {
    ...health,
    ...(faults && { faults }),
    devices: await findDisks(devices, [...above, mount.directory]),
  };
}

async function readExt4Health(device: string): Promise<PoolHealth> {
  const count = Number(await readText(`/sys/fs/ext4/${device}/errors_count`));
  return {
    faults: count > 0 ? [`the ext4 on /dev/${device} has had errors; unmount it and run e2fsck`] : [],
  };
}

/** Returns the whole disks below partitions, RAID, LVM and loop files. */
async function findDisks(devices: readonly string[], above: readonly string[]): Promise<readonly string[]> {
  const below = devices.map(async (device) => {
    const place = await realpath(`/sys/class/block/${device}`);
    const file = (await readText(join(place, 'loop/backing_file'))).trim();
    if (file !== '') return (await read(file, above)).devices ?? [];
    const isPart = (await readText(join(place, 'partition'))) !== '';
    const lower = isPart ? [basename(dirname(place))] : await listDirectory(join(place, 'slaves'));
    return lower.length === 0 ? [`/dev/${device}`] : findDisks(lower, above);
  });
  return [...new Set((await Promise.all(below)).flat())];
}
