import { humanizeBytes } from '../../api/formats/quantity.ts';
import { nameSubject } from '../../backup/backup-index.ts';
import { openBackup, type BackupChoice } from '../../backup/open-backup.ts';
import { whileMoving } from '../../backup/while-moving.ts';
import { systemClock } from '../../base/clock.ts';
import { describeError } from '../../base/describe-error.ts';
import { openProgressLine } from '../progress-line.ts';

/** Whether a backup is still what it was when the cluster checked it. Goes on behind what is damaged. */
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
  using line = openProgressLine();
  for (const [at, file] of files.entries()) {
    line.show(`${Math.floor((100 * at) / files.length)} %, ${file.what}`);
    await whileMoving(systemClock, (moved, until) => directory.check(file, until, moved), signal).catch(
      (error: unknown) => failures.push(`${file.what}: ${describeError(error)}`),
    );
  }
  line.clear();
  if (failures.length > 0)
    throw new Error(
      [`${failures.length} of the ${files.length} files of ${label.id} cannot be restored`, ...failures].join(
        '\n',
      ),
    );
  console.log(`all ${files.length} files of ${label.id}, ${humanizeBytes(label.sizeBytes)}, are intact`);
}
