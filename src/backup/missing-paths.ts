import { basename, dirname } from 'node:path';
import type { BackupStore } from './backup-store.ts';

/** Returns a function that finds the first of some paths that the destination lacks. It lists each directory once. */
export function createMissingPathFinder(
  backupStore: BackupStore,
  signal: AbortSignal,
): (paths: readonly string[]) => Promise<string | undefined> {
  const listings = new Map<string, ReadonlySet<string>>();
  return async (paths) => {
    for (const path of paths) {
      const directory = dirname(path);
      const names =
        listings.get(directory) ??
        new Set((await backupStore.listTree(directory, signal)).map((file) => file.path));
      listings.set(directory, names);
      if (!names.has(basename(path))) return path;
    }
    return undefined;
  };
}
