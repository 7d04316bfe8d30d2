import { isHostError } from '../exec/host-error.ts';
import type { HostPathSymlinkGuard } from '../shared/host-paths.ts';
import type { LocatedPool } from './locate-pool.ts';
import { volumesOf } from './pool-files.ts';
import { classifyPoolSource } from './backing-store.ts';

/** Throws if an instance may have put a symlink into the pool's path, or could put one into the path of a new pool. */
export async function requireSymlinkSafeSource(
  paths: HostPathSymlinkGuard | undefined,
  { driver, pool }: LocatedPool,
  isNew: boolean,
  signal: AbortSignal,
): Promise<void> {
  if (paths === undefined || !pool.source.startsWith('/')) return;
  const isFolder = classifyPoolSource(pool.source) === 'folder';
  // Let the driver access the pool first, so that its timeout detects a hung disk. Other errors are ignored here, because the
  // driver reports them later.
  if (isFolder)
    await driver.observe(pool, signal).catch((error: unknown) => {
      if (isHostError(error, 'Timeout')) throw error;
    });
  await paths.guardPool({ name: pool.name, path: isFolder ? volumesOf(pool) : pool.source, isNew }, signal);
}

/** False for a new pool whose path `requireSymlinkSafeSource` rejects. Deleting it or changing its source must not follow that path. */
export async function isPoolSourceSafeToModify(
  paths: HostPathSymlinkGuard | undefined,
  located: LocatedPool,
  { isBeingMade }: { readonly isBeingMade?: true },
  signal: AbortSignal,
): Promise<boolean> {
  try {
    await requireSymlinkSafeSource(paths, located, isBeingMade === true, signal);
    return true;
  } catch (error) {
    if (isBeingMade === true && isHostError(error, 'CommandFailed')) return false;
    throw error;
  }
}
