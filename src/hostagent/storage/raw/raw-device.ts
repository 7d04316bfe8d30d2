import { randomUUID } from 'node:crypto';
import { mkdir, readlink, rename, rm, symlink } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { sha256Hex } from '../../../base/sha256-hex.ts';
import { systemCodeOf } from '../../../base/system-code-of.ts';
import { imagePrefix } from '../content/tree-entries.ts';

// The suffix of raw disks. A volume's name ends with a hash, so it never ends with this suffix.
const suffix = '.raw';
// The links to raw disks lie outside every pool: tenants cannot write here, a hung disk blocks no lookup, a boot clears them.
const linksDirectory = '/run/muster-raw-disks';

/** An empty directory beside `rootfs/`. It distinguishes a volume that has lost its raw disk from one whose disk is a file. */
export const rawMarker = 'raw-disk';

/** Raw disks are created in multiples of this size. */
const rawStepBytes = 4 * 1024 ** 2;

export function roundRawBytes(bytes: number): number {
  return Math.max(1, Math.ceil(bytes / rawStepBytes)) * rawStepBytes;
}

/**
 * Returns the name of the raw disk that is paired with a volume, snapshot, image or temporary disk. The name has the same form
 * as the original, so a backend applies the same locking and cleanup rules to both.
 */
export function nameRawDisk(volume: string): string {
  return volume.replace(/^\.(new-[0-9a-f]+|next)-/, '').startsWith(imagePrefix)
    ? volume + suffix
    : volume.replace(/@|$/, `${suffix}$&`);
}

/** The inverse of `nameRawDisk`. Returns undefined for any other name. */
export function ownerOfRawDisk(name: string): string | undefined {
  const owner = name.replace(/\.raw(?=@|$)/, '');
  return nameRawDisk(owner) === name ? owner : undefined;
}

export function isRawDisk(name: string): boolean {
  return ownerOfRawDisk(name) !== undefined;
}

/** Makes `findRawDevice` return the device for `<directory>/rootfs`. The directory itself is not accessed. */
export async function exposeRawDevice(directory: string, device: string): Promise<void> {
  const draft = join(linksDirectory, `.${randomUUID()}`);
  await mkdir(linksDirectory, { recursive: true, mode: 0o700 });
  await symlink(device, draft);
  await rename(draft, linkOf(directory));
}

/** Makes every open of the volume's disk fail until its device is exposed. Otherwise a VM would get the empty file that stands in for it. */
export function denyRawDeviceAccess(directory: string): Promise<void> {
  return exposeRawDevice(directory, join(linksDirectory, 'not-attached'));
}

/** Removes the link to the device. Call it before unmapping, because the device's path may then be reused for another disk. */
export async function unlinkRawDevice(directory: string): Promise<void> {
  await rm(linkOf(directory), { force: true });
}

/** Returns the block device of an attached volume, or undefined if its disk is a file or it has none. */
export async function findRawDevice(rootfs: string): Promise<string | undefined> {
  try {
    return await readlink(linkOf(dirname(rootfs)));
  } catch (error) {
    if (systemCodeOf(error) === 'ENOENT') return undefined;
    throw error;
  }
}

/** The value of `status.rawDisk`. */
export async function describeRawDisk(rootfs: string): Promise<true | undefined> {
  return (await findRawDevice(rootfs)) === undefined ? undefined : true;
}

function linkOf(directory: string): string {
  return join(linksDirectory, sha256Hex(resolve(directory)));
}
