import { readdir, readFile, realpath, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { RunProgram } from '../lxcfs.ts';
import { findMount, unescapeMountField } from '../read-mounts.ts';

/** Unknown: the data is on another host, or on something that cannot be inspected. */
export type Encryption = 'Encrypted' | 'Plain' | 'Unknown';

const commandMs = 10_000;
/** Ends a recursion: a loop file may lie under the mount point of its own file system. */
const maxDepth = 16;

const readOptional = async (path: string): Promise<string> =>
  (await readFile(path, 'utf8').catch(() => '')).trim();

/**
 * Finds whether all data in these places is encrypted by dm-crypt, ZFS or fscrypt before it reaches a disk.
 * A place is a device, a resolved path or a ZFS dataset.
 */
export async function readEncryption(
  places: readonly string[],
  run: RunProgram,
  depth = 0,
): Promise<Encryption> {
  if (places.length === 0 || depth > maxDepth) return 'Unknown';
  const found = new Set<Encryption>();
  for (const place of places) {
    const lower = await lookBelow(place, run).catch((): Encryption => 'Unknown');
    found.add(typeof lower === 'string' ? lower : await readEncryption(lower, run, depth + 1));
  }
  if (found.has('Plain')) return 'Plain';
  return found.has('Unknown') ? 'Unknown' : 'Encrypted';
}

/** Lists the swap devices and files. zram counts only through the device that it writes back to. */
export async function listSwap(): Promise<readonly string[]> {
  const [, ...lines] = (await readOptional('/proc/swaps')).split('\n');
  const places = lines.map(async (line) => {
    const place = unescapeMountField(line.replace(/\s.*/, ''));
    return place.startsWith('/dev/zram') ? readOptional(`/sys/block/${basename(place)}/backing_dev`) : place;
  });
  return (await Promise.all(places)).filter((place) => place.startsWith('/'));
}

/** Returns the answer, or the places on which this one is stored. */
async function lookBelow(place: string, run: RunProgram): Promise<Encryption | readonly string[]> {
  if (!place.startsWith('/')) return lookBelowDataset(place, run);
  if (place.startsWith('/sys/')) return lookBelowDevice(await realpath(place));
  if (place.startsWith('/dev/')) return [await locateInSysfs(place)];
  const { source = '', type = '' } = (await findMount(place)) ?? {};
  if (type === 'zfs') return [source];
  if (!source.startsWith('/dev/')) return 'Unknown';
  if (type === 'btrfs') return listBtrfsDevices(basename(await locateInSysfs(source)));
  const hasFscrypt =
    ['ext4', 'f2fs'].includes(type) && /^\S*E/.test(await run('lsattr', ['-d', '--', place], commandMs));
  return hasFscrypt ? 'Encrypted' : [source];
}

async function lookBelowDataset(dataset: string, run: RunProgram): Promise<Encryption | readonly string[]> {
  const cipher = await run('zfs', ['get', '-H', '-o', 'value', 'encryption', dataset], commandMs);
  if (cipher.startsWith('aes-')) return 'Encrypted';
  const status = await run('zpool', ['status', '-PL', dataset.replace(/\/.*/, '')], commandMs);
  return status.match(/(?<=^\t +)\/\S+/gm) ?? [];
}

async function lookBelowDevice(directory: string): Promise<Encryption | readonly string[]> {
  // cryptsetup also names devices that only verify data, such as CRYPT-VERITY.
  if (/^CRYPT-(LUKS|PLAIN)/.test(await readOptional(join(directory, 'dm/uuid')))) return 'Encrypted';
  const file = await readOptional(join(directory, 'loop/backing_file'));
  if (file !== '') return [file];
  if ((await readOptional(join(directory, 'partition'))) !== '') return [dirname(directory)];
  if (/^(nbd|rbd|zd)\d/.test(basename(directory))) return 'Unknown';
  const lower = await readdir(join(directory, 'slaves'));
  return lower.length === 0 ? 'Plain' : lower.map((name) => `/sys/class/block/${name}`);
}

/** Goes by the device number, because without udev a name in /dev/mapper is no symlink. */
async function locateInSysfs(device: string): Promise<string> {
  const { rdev } = await stat(device);
  return realpath(`/sys/dev/block/${(rdev >> 8) & 0xfff}:${(rdev & 0xff) | ((rdev >> 12) & 0xfff00)}`);
}

async function listBtrfsDevices(device: string): Promise<readonly string[]> {
  for (const uuid of await readdir('/sys/fs/btrfs')) {
    const devices = await readdir(`/sys/fs/btrfs/${uuid}/devices`).catch((): string[] => []);
    if (devices.includes(device)) return devices.map((name) => `/sys/class/block/${name}`);
  }
  return [];
}
