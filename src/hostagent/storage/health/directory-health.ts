import { realpath } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { formatTimestamp } from '../../../api/formats/timestamp.ts';
import { listDirectory } from '../../exec/list-directory.ts';
import { readText } from '../../exec/read-text.ts';
import type { PoolHealth } from '../driver.ts';
import { findMount } from '../../../base/read-mounts.ts';

const readOnlyFault =
  'its btrfs is read-only, probably after a full or failing disk; fix the disk, and stop the instances that use the pool. Only a pool in a loop file is then remounted automatically';

const counted = '/sys/fs/btrfs';

/**
 * Returns the health of the file system that contains a resolved path. It reads only the kernel's counters, and
 * never the disk.
 */
export function readDirectoryHealth(path: string): Promise<PoolHealth> {
  // The pool must keep working even if these files cannot be read.
  return read(path).catch(() => ({}));
}

async function read(path: string, above: readonly string[] = []): Promise<PoolHealth> {
  const mount = await findMount(path);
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

/** Returns the health of the btrfs on this device. Devices have the kernel's names, such as `sda2`. */
async function readBtrfsHealth(device: string, directory: string): Promise<PoolHealth> {
  for (const uuid of await listDirectory(counted)) {
    const devices = await listDirectory(`${counted}/${uuid}/devices`);
    if (!devices.includes(device)) continue;
    const scrub = parseScrub(await readText(`/var/lib/btrfs/scrub.status.${uuid}`));
    return { devices, faults: await listFaults(`${counted}/${uuid}/devinfo`, directory), ...scrub };
  }
  return {};
}

async function listFaults(devices: string, directory: string): Promise<readonly string[]> {
  const faults: string[] = [];
  for (const id of await listDirectory(devices)) {
    if (Number(await readText(`${devices}/${id}/missing`)) === 1)
      faults.push(`device ${id} of its btrfs is missing; see "btrfs filesystem show ${directory}"`);
    else if (/ [1-9]/.test(await readText(`${devices}/${id}/error_stats`)))
      faults.push(
        `device ${id} of its btrfs has had errors; see "btrfs device stats ${directory}", and clear this warning with its --reset`,
      );
  }
  return faults;
}

/** Parses the status file of `btrfs scrub`, which has one line per device. */
function parseScrub(text: string): Pick<PoolHealth, 'scrub'> {
  const read = (key: string): readonly number[] =>
    [...text.matchAll(new RegExp(`\\|${key}:(\\d+)`, 'g'))].map(([, value]) => Number(value));
  const sum = (key: string): number => read(key).reduce((all, one) => all + one, 0);
  const [startSeconds] = read('t_start');
  if (startSeconds === undefined) return {};
  const outcome =
    read('finished').includes(0) || sum('canceled') > 0
      ? 'has not finished'
      : `repaired ${sum('corrected_errors')} errors and left ${sum('uncorrectable_errors')}`;
  return { scrub: `scrub of ${formatTimestamp(startSeconds * 1_000)} ${outcome}` };
}
