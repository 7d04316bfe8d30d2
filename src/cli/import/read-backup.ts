import { openQuietProgress } from '../shared/progress-line.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { measureDisk, readDisk, type Backup, type Disk } from './backup.ts';
import type { Spool } from './scratch-file.ts';
import { printableText } from '../../base/tar/entry.ts';
import type { LocalDisk } from './upload.ts';

/** Takes the snapshot's original name, a data disk's key, or "" for the current disk. */
export type FindDisk = (name: string) => Promise<LocalDisk>;

/** Reads the whole backup before anything is created, and reports the files that are left out. */
export async function readBackup(
  { signal }: Pick<ClusterConnection, 'signal'>,
  backup: Backup,
  file: string,
  spool: Spool,
): Promise<FindDisk> {
  const left = new Map<string, { readonly example: string; readonly count: number }>();
  const leaveOut = (what: string, example: string): void =>
    void left.set(what, { example, ...left.get(what), count: (left.get(what)?.count ?? 0) + 1 });
  let disks: ReadonlyMap<string, Disk>;
  try {
    using progress = openQuietProgress();
    disks = await backup.read({
      spool,
      leaveOut,
      report: (how, bytes) => progress.show(`Reading ${file}: ${how}`, bytes),
    });
  } catch (cause) {
    throw new Error(`cannot import ${file}`, { cause });
  }
  for (const [what, { example, count }] of left)
    console.error(`Skipped: ${what} (${example}${count > 1 ? `, and ${count - 1} more` : ''})`);
  return (name) => {
    const disk = disks.get(name);
    if (disk === undefined) throw new Error(`${file} lacks the disk of ${printableText(name)}`);
    return measureDisk(() => readDisk(disk), disk.metadata?.length ?? 0, signal);
  };
}
