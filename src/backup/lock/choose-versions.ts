import type { FileVersion } from '../backup-store.ts';
import type { LockedFile } from './version-list.ts';

/** restic's own lock files, which no backup needs. */
const transientFile = /^[^/]+\/(muster-)?locks\//;

export function isPrunable(path: string, currentRepositories: readonly string[]): boolean {
  const [, repository = ''] = /^([^/]+)\/(?:data|index|snapshots)\//.exec(path) ?? [];
  return currentRepositories.includes(repository);
}

/**
 * Returns the versions that the retained backups need, with the known ends of their locks. Muster never overwrites a file of a
 * finished backup, and only prunes the current repositories. Any other change is not its own, and is ignored.
 */
export function chooseVersionsToLock(
  found: readonly FileVersion[],
  previous: readonly LockedFile[],
  currentRepositories: readonly string[],
): readonly LockedFile[] {
  const locked = new Map(previous.map((file) => [file.path, file]));
  const needed = found.filter(({ path }) => !transientFile.test(path));
  return [...Map.groupBy(needed, ({ path }) => path)].flatMap(([path, versions]) => {
    const current = versions.find(({ isCurrent }) => isCurrent);
    const isPruned = current === undefined && isPrunable(path, currentRepositories);
    if (isPruned) return [];
    const known = locked.get(path);
    if (known !== undefined && versions.some(({ versionId }) => versionId === known.versionId)) return known;
    return current ? { path, versionId: current.versionId, sizeBytes: current.sizeBytes, untilMs: 0 } : [];
  });
}
