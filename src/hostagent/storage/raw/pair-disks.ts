import type { Disk } from '../block/block-devices.ts';
import { nameReplacementDisk, volumeOrImageOfDisk } from '../mounted/disk-names.ts';
import type { FileSystemBackend } from '../mounted/file-system-backend.ts';
import { nameRawDisk } from './raw-device.ts';

/**
 * Makes a backend treat a file system and its raw disk as one `Disk`. The file system is created first, and renamed and removed
 * last. So a pair is complete when it gets its name, and only an interrupted rename leaves a raw disk without a file system.
 */
export function withRawDisks(backend: FileSystemBackend): FileSystemBackend {
  return {
    ...backend,
    async list(pool, signal, freshness) {
      const listing = await backend.list(pool, signal, freshness);
      return { ...listing, disks: pairRawDisksWithFileSystems(listing.disks) };
    },
    async clone(pool, from, name, signal, how) {
      const first = from.raw === undefined ? how : { ...how, mark: undefined, onFixed: undefined };
      const disk = await backend.clone(pool, from, name, signal, first);
      if (from.raw === undefined) return disk;
      return { ...disk, raw: await backend.clone(pool, from.raw, nameRawDisk(name), signal, how) };
    },
    async rename(pool, disk, name, signal) {
      const { raw } = disk;
      if (raw !== undefined && raw.name !== nameRawDisk(name))
        await backend.rename(pool, raw, nameRawDisk(name), signal);
      await backend.rename(pool, disk, name, signal);
    },
    async remove(pool, disk, signal) {
      if (disk.raw !== undefined) await backend.remove(pool, disk.raw, signal);
      await backend.remove(pool, disk, signal);
    },
  };
}

/** A raw disk without a file system stays in the list under its own name. */
export function pairRawDisksWithFileSystems(disks: readonly Disk[]): readonly Disk[] {
  const byName = new Map(disks.map((disk) => [disk.name, disk]));
  const pairs = disks.map((disk): Disk => {
    const volume = volumeOrImageOfDisk(disk.name);
    // After an interrupted replacement, the new raw disk may already have the volume's name while its file system does not.
    const isSucceeding = disk.name === nameReplacementDisk(volume) && !byName.has(volume);
    const raw =
      byName.get(nameRawDisk(disk.name)) ?? (isSucceeding ? byName.get(nameRawDisk(volume)) : undefined);
    if (raw === undefined) return disk;
    return { ...disk, raw, ...(raw.isSevered === true ? { isSevered: true } : {}) };
  });
  const paired = new Set(pairs.map(({ raw }) => raw?.name));
  return pairs.filter(({ name }) => !paired.has(name));
}
