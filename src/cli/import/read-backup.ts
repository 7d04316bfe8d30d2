import { isWorthShowing, openProgressLine } from '../progress-line.ts';
import type { ClusterConnection } from '../cluster-connection.ts';
import type { Tree } from '../commands/instance/instance-import.ts';
import { diskEntry, snapshotEntry } from '../../api/formats/export-index.ts';
import { measureDisk, readDisk, type Backup, type Disk } from './backup.ts';
import type { Spool } from './scratch-file.ts';
import { showText } from '../../base/tar/entry.ts';

export interface ReadBackup {
  /** Takes the snapshot's original name, or "" for the current disk. */
  treeOf(disk: string, name?: string): Promise<Pick<Tree, 'archive' | 'disk' | 'entry'>>;
}

const quietLogMs = 10_000;

/** Reads all of it before anything is made, and says which of its files do not come along. */
export async function readBackup(
  { signal }: Pick<ClusterConnection, 'signal'>,
  backup: Backup,
  file: string,
  spool: Spool,
): Promise<ReadBackup> {
  const left = new Map<string, { readonly example: string; readonly count: number }>();
  const leaveOut = (what: string, example: string): void =>
    void left.set(what, { example, ...left.get(what), count: (left.get(what)?.count ?? 0) + 1 });
  let disks: ReadonlyMap<string, Disk>;
  try {
    using progress = openProgress(`Reading ${file}`);
    disks = await backup.read({ spool, leaveOut, report: progress.report });
  } catch (cause) {
    throw new Error(`cannot import ${file}`, { cause });
  }
  for (const [what, { example, count }] of left)
    console.error(`Skipped: ${what} (${example}${count > 1 ? `, and ${count - 1} more` : ''})`);
  return {
    async treeOf(was, name = was) {
      const disk = disks.get(was);
      if (disk === undefined) throw new Error(`${file} lacks the disk of ${showText(was)}`);
      const { digest, sizeBytes } = await measureDisk(disk, signal);
      async function* read(whole: Disk): AsyncGenerator<Buffer> {
        using progress = openProgress(was === '' ? 'Sending its disk' : `Sending snapshot ${name}`);
        let sentBytes = 0;
        for await (const chunk of readDisk(whole)) {
          progress.report(`${Math.floor((100 * sentBytes) / sizeBytes)} %`);
          yield chunk;
          sentBytes += chunk.length;
        }
      }
      return {
        archive: { read: () => read(disk) },
        entry: was === '' ? diskEntry : snapshotEntry(name),
        disk: { digest, metadataBytes: disk.metadata?.length },
      };
    },
  };
}

/** A log gets a line now and then, and not one for each percent. */
function openProgress(doing: string) {
  const line = openProgressLine();
  const startMs = performance.now();
  let shownMs = -Infinity;
  return {
    report: (how: string): void => {
      const nowMs = performance.now();
      if (!isWorthShowing(nowMs - startMs) || (!process.stderr.isTTY && nowMs - shownMs < quietLogMs)) return;
      shownMs = nowMs;
      line.show(`${doing}: ${how}`);
    },
    [Symbol.dispose]: () => line.clear(),
  };
}
