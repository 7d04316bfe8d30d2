import { readdir, stat, statfs } from 'node:fs/promises';
import path from 'node:path';

import type { DiskMeasure } from './disk-level.ts';

const snapshotName = /^snapshot-\d+-\d+-\d+$/;

/** Measures the free space of the database directory, its largest snapshot and the reserve file. */
export async function measureDisk(directory: string, reserve: string): Promise<DiskMeasure> {
  const [freeBytes, snapshotBytes, reserveBytes] = await Promise.all([
    measureFree(directory),
    biggestSnapshot(directory),
    sizeOf(reserve),
  ]);
  return { freeBytes, snapshotBytes, reserveBytes };
}

const extMagic = 0xef53;

/**
 * ext4 reserves blocks for root, 5 % by default. They count as free for the database, because root in a container is
 * another user and no instance can take them. On other file systems, `bfree` minus `bavail` means something else.
 */
async function measureFree(directory: string): Promise<number> {
  const { bavail, bfree, bsize, type } = await statfs(directory);
  return (type === extMagic && process.getuid?.() === 0 ? bfree : bavail) * bsize;
}

async function biggestSnapshot(directory: string): Promise<number> {
  const names = (await readdir(directory)).filter((name) => snapshotName.test(name));
  const sizes = await Promise.all(names.map((name) => sizeOf(path.join(directory, name))));
  return Math.max(0, ...sizes);
}

/** Returns 0 for a missing file: libraft may remove a snapshot at any time, and the reserve may not exist yet. */
async function sizeOf(file: string): Promise<number> {
  try {
    return (await stat(file)).size;
  } catch {
    return 0;
  }
}
