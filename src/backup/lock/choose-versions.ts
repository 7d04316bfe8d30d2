import type { FileVersion } from '../backup-store.ts';
import type { LockedFile } from './version-list.ts';

/** restic's own lock files, which no backup needs. */
const transientFile = /^[^/]+\/(muster-)?locks\//;

export function isPrunable(path: string, currentRepository: string | undefined): boolean {
  return ['data', 'index', 'snapshots'].some((type) =>
    path.startsWith(`${currentRepository ?? ''}/${type}/`),
  );
}

/**
 * Returns the versions that the retained backups need, with the known ends of their locks. Muster never overwrites a file of a
 * finished backup, and only prunes the current repository. Any other change is not its own, and is ignored.
 */
export function chooseVersionsToLock(
  found: readonly FileVersion[],
  previous: readonly LockedFile[],
  currentRepository: string | undefined,
): readonly LockedFile[] {
  const locked = new Map(previous.map((file) => [file.path, file]));
  const needed = found.filter(({ path }) => !transientFile.test(path));
  return [...Map.groupBy(needed, ({ path }) => path)].flatMap(([path, versions]) => {
    const current = versions.find(({ isCurrent }) => isCurrent);
    const isPruned = current === undefined && isPrunable(path, currentRepository);
    if (isPruned) return [];
    const known = locked.get(path);
    if (known !== undefined && versions.some(({ versionId }) => versionId === known.versionId)) return known;
    return current ? { path, versionId: current.versionId, sizeBytes: current.sizeBytes, untilMs: 0 } : [];
  });
}
