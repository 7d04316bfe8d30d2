import { humanizeBytes } from '../../api/formats/quantity.ts';
import { nameSubject, type BackupItem } from '../../backup/backup-index.ts';
import { openDisk, type Disk } from '../../backup/files/open-disk.ts';
import { openBackup, type BackupChoice, type OpenedBackup } from '../../backup/open-backup.ts';
import { whileMoving } from '../../backup/while-moving.ts';
import { systemClock } from '../../base/clock.ts';
import { plainLine } from '../../base/plain-line.ts';
import { openQuietProgress } from '../progress-line.ts';
import { UsageError } from '../usage-error.ts';

export interface DiskFlags extends BackupChoice {
  readonly namespace?: string;
  readonly volume?: boolean;
}

export function openForReading(
  place: string,
  choice: BackupChoice,
  signal: AbortSignal,
): Promise<OpenedBackup> {
  const report = (line: string): void => console.error(plainLine(line));
  return openBackup(place, choice, { environment: process.env, report }, signal);
}

/** Runs work on the files of an instance or volume in a backup, and shows how far it has read. */
export async function withDisk<T>(
  { place, name, flags }: { readonly place: string; readonly name: string; readonly flags: DiskFlags },
  work: (disk: Disk) => Promise<T>,
  signal: AbortSignal,
): Promise<T> {
  const backup = await openForReading(place, flags, signal);
  const item = findItem(backup, name, flags);
  const subject = plainLine(nameSubject(item));
  using line = openQuietProgress();
  let running: Promise<unknown> | undefined;
  const run = (moved: () => void, until: AbortSignal): Promise<T> => {
    const show = (readBytes: number): void => {
      moved();
      const percent = Math.min(100, Math.floor((100 * readBytes) / Math.max(1, item.sizeBytes)));
      line.show(`${percent} % of ${humanizeBytes(item.sizeBytes)} read, ${subject}`);
    };
    const result = work(openDisk(backup, item, show, until));
    running = result;
    return result;
  };
  try {
    return await whileMoving(systemClock, run, signal);
  } catch (cause) {
    // It removes what it has written.
    await running?.catch(() => undefined);
    if (cause instanceof UsageError) throw cause;
    const hint = item.type === 'virtual-machine' ? ' (a VM, whose disk is the one file /root.img)' : '';
    throw new Error(`${subject}${hint}`, { cause });
  }
}

function findItem(
  { index, label }: OpenedBackup,
  name: string,
  { namespace, volume }: DiskFlags,
): BackupItem {
  const [kind, word] = volume === true ? ['StorageVolume', 'volume'] : ['Instance', 'instance'];
  const [found, ...others] = index.items.filter(
    (one) => one.kind === kind && one.name === name && one.namespace === (namespace ?? one.namespace),
  );
  if (found === undefined)
    throw new Error(
      `${label.id} has no ${word} ${namespace === undefined ? '' : `${namespace}/`}${name}; "muster backup items PLACE" lists what it has`,
    );
  if (others.some((one) => one.namespace !== found.namespace)) {
    const all = [found, ...others].map((one) => plainLine(one.namespace)).join(', ');
    throw new UsageError(`${word} ${name} is in several namespaces (${all}); pass --namespace`);
  }
  return found;
}
