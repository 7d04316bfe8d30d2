import { humanizeBytes } from '../../api/formats/quantity.ts';
import { listRepositories, nameSubject, type StoredFile } from '../../backup/backup-index.ts';
import { openBackup, type BackupChoice } from '../../backup/open-backup.ts';
import { repositoriesAtOnce, type Repository } from '../../backup/restic/repository.ts';
import { withIdleTimeout } from '../../backup/idle-timeout.ts';
import { systemClock } from '../../base/clock.ts';
import { describeError } from '../../base/describe-error.ts';
import { runInLanes } from '../../runtime/run-in-lanes.ts';
import { openQuietProgress } from '../shared/progress-line.ts';

/** Verifies that a backup is unchanged since the cluster checked it. Continues after a damaged file. */
export async function verifyBackup(place: string, choice: BackupChoice): Promise<void> {
  const { signal } = new AbortController();
  const { label, index, directory } = await openBackup(
    place,
    choice,
    { environment: process.env, report: console.error },
    signal,
  );
  const files = [
    { ...index.store, what: 'the store' },
    ...index.items.map((item) => ({ ...item, what: nameSubject(item) })),
  ];
  const failures: string[] = [];
  using line = openQuietProgress();
  line.show('reading the repository');
  let readFiles = 0;
  const damages = new Map<string, string>();
  await runInLanes(listRepositories(label), { width: repositoriesAtOnce }, async (name) => {
    const own = files.filter(({ restic }) => restic?.repository === name);
    const found = await findDamage(directory.openRepository(name), own, () =>
      line.show(`reading the repository: ${(readFiles += 1)} files`),
    );
    if (found !== undefined) damages.set(name, found);
  });
  const [damage] = damages.values();
  // restic's check reads each byte once. Files are read one by one only after damage, to name the affected ones.
  const intact = listRepositories(label).filter((name) => !damages.has(name));
  const doubtful = files.filter(({ restic }) => !intact.includes(restic?.repository ?? ''));
  for (const [at, file] of doubtful.entries()) {
    line.show(`${Math.floor((100 * at) / doubtful.length)} %, ${file.what}`, {
      done: at,
      total: doubtful.length,
    });
    await withIdleTimeout(systemClock, (moved, until) => directory.check(file, until, moved), signal).catch(
      (error: unknown) => failures.push(`${file.what}: ${describeError(error)}`),
    );
  }
  line[Symbol.dispose]();
  if (failures.length > 0)
    throw new Error(
      [`${failures.length} of the ${files.length} files of ${label.id} cannot be restored`, ...failures].join(
        '\n',
      ),
    );
  if (damage)
    throw new Error(
      `all ${files.length} files of ${label.id} can be restored, but its repository is damaged, or was being pruned: ${damage}`,
    );
  console.log(`all ${files.length} files of ${label.id}, ${humanizeBytes(label.sizeBytes)}, are intact`);
}

function findDamage(
  repository: Repository,
  files: readonly StoredFile[],
  show: () => void,
): Promise<string | undefined> {
  return withIdleTimeout(
    systemClock,
    async (moved, signal) => {
      const onProgress = (): void => {
        moved();
        show();
      };
      const snapshots = files.flatMap(({ restic }) => restic?.snapshot ?? []);
      const lost = await repository
        .requireSnapshots(snapshots, { signal })
        .then(() => undefined, describeError);
      return lost ?? repository.findDamage([1, 1], { signal, onProgress });
    },
    new AbortController().signal,
  );
}
