import { runInLanes } from '../runtime/run-in-lanes.ts';
import { BackupDirectory } from './backup-directory.ts';
import { listRepositories, type BackupHeader } from './backup-index.ts';
import { listBackups, listBackupsOfSameSchedule } from './catalog.ts';
import {
  repositoriesAtOnce,
  Repository,
  type RepositoryLocation,
  type ResticOperationOptions,
} from './restic/repository.ts';

/**
 * Removes the backups that `choose` picks from `current`'s schedule, and the repositories that only they use. A backup's
 * summary file goes last, so that the next run can finish an interrupted removal. Repositories that stay need a later prune.
 * Returns whether there were any.
 */
export async function removeBackups(
  place: RepositoryLocation,
  current: BackupHeader,
  choose: (siblings: readonly BackupHeader[]) => readonly BackupHeader[],
  work: ResticOperationOptions,
): Promise<boolean> {
  const { backupStore } = place;
  const { signal, onProgress } = work;
  const labels = await listBackups(backupStore, signal);
  const chosen = choose(listBackupsOfSameSchedule(labels, current));
  const remaining = [current, ...labels.filter((one) => !chosen.includes(one))];
  const listShared = ({ imageSnapshots = [] }: BackupHeader): readonly string[] => imageSnapshots;
  const directoryOf = ({ id }: BackupHeader): BackupDirectory => new BackupDirectory(backupStore, id);
  for (const one of chosen) await directoryOf(one).invalidate(one, signal);
  const used = new Set(remaining.flatMap(listRepositories));
  const names = [...new Set(chosen.flatMap(listRepositories))];
  await runInLanes(names, { width: repositoriesAtOnce }, async (name) => {
    const repository = new Repository(place, name);
    if (!used.has(name)) return repository.files.removeAll(signal, onProgress);
    // Only the current repositories are edited. An older one may have another key or be damaged, and goes with its last backup.
    if (!listRepositories(current).includes(name)) return;
    const users = chosen.filter((one) => listRepositories(one).includes(name));
    const shared = { also: users.flatMap(listShared), kept: remaining.flatMap(listShared) };
    await repository.forget(
      users.map(({ id }) => id),
      work,
      shared,
    );
  });
  for (const one of chosen) {
    await directoryOf(one).remove(signal);
    onProgress?.();
  }
  return chosen.length > 0;
}
