import { BackupDirectory } from './backup-directory.ts';
import type { BackupLabel } from './backup-index.ts';
import { listBackups, listSiblings } from './catalog.ts';
import { isRepositoryName, Repository, type RepositoryPlace, type Work } from './restic/repository.ts';

/**
 * Removes the backups that `choose` picks from `current`'s schedule, and the repositories that only they use. A backup's
 * summary file goes last, so that the next run can finish an interrupted removal. Repositories that stay need a later prune.
 */
export async function removeBackups(
  place: RepositoryPlace,
  current: BackupLabel,
  choose: (siblings: readonly BackupLabel[]) => readonly BackupLabel[],
  work: Work,
): Promise<void> {
  const { backupStore } = place;
  const { signal, onProgress } = work;
  const labels = await listBackups(backupStore, signal);
  const chosen = choose(listSiblings(labels, current));
  const remaining = [current, ...labels.filter((one) => !chosen.includes(one))];
  const directoryOf = ({ id }: BackupLabel): BackupDirectory => new BackupDirectory(backupStore, id);
  for (const one of chosen) await directoryOf(one).invalidate(one, signal);
  for (const [name, users] of Map.groupBy(chosen, ({ repository }) => repository)) {
    if (!isRepositoryName(name)) continue;
    const repository = new Repository(place, name);
    if (!remaining.some((one) => one.repository === name))
      await repository.files.removeAll(signal, onProgress);
    // Only the current repository is edited. An older one may have another key or be damaged, and goes with its last backup.
    else if (name === current.repository)
      await repository.forget(
        users.map(({ id }) => id),
        work,
      );
  }
  for (const one of chosen) {
    await directoryOf(one).remove(signal);
    onProgress?.();
  }
}
