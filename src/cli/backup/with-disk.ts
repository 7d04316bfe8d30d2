import { humanizeBytes } from '../../api/formats/quantity.ts';
import { nameSubject, type BackupItem } from '../../backup/backup-index.ts';
import { openDisk, type Disk } from '../../backup/files/open-disk.ts';
import { openRawDisk } from '../../backup/files/open-raw-disk.ts';
import { openBackup, type BackupChoice, type OpenedBackup } from '../../backup/open-backup.ts';
import { withIdleTimeout } from '../../backup/idle-timeout.ts';
import { systemClock } from '../../base/clock.ts';
import { valueAt } from '../../base/json-object.ts';
import { openNamelessFile } from '../../base/nameless-file.ts';
import { sanitizeLine } from '../../base/sanitize-line.ts';
import { openQuietProgress } from '../shared/progress-line.ts';
import { UsageError } from '../../base/usage-error.ts';

export interface DiskFlags extends BackupChoice {
  readonly namespace?: string;
  readonly volume?: boolean;
  readonly raw?: boolean;
  readonly partition?: number;
}

function report(line: string): void {
  console.error(sanitizeLine(line));
}

export function openForReading(
  place: string,
  choice: BackupChoice,
  signal: AbortSignal,
): Promise<OpenedBackup> {
  return openBackup(place, choice, { environment: process.env, report }, signal);
}

/** Runs work on the files of an instance or volume in a backup, and shows how far it has read. */
export async function withBackupDiskFiles<T>(
  { place, name, flags }: { readonly place: string; readonly name: string; readonly flags: DiskFlags },
  work: (disk: Disk) => Promise<T>,
  signal: AbortSignal,
): Promise<T> {
  const backup = await openForReading(place, flags, signal);
  const item = findItem(backup, name, flags);
  if (item.kind === 'Instance' && !isRawDisk(item) && (flags.raw ?? flags.partition) !== undefined)
    throw new UsageError(`${name} is a container; --raw and --partition are for VMs and block volumes`);
  const subject = sanitizeLine(nameSubject(item));
  const isInside = flags.partition !== undefined || (flags.raw !== true && isRawDisk(item));
  // /tmp is often in memory.
  const spoolDirectory = process.env['TMPDIR'] ?? '/var/tmp';
  using line = openQuietProgress();
  const reportBelow = (text: string): void => {
    line[Symbol.dispose]();
    report(text);
  };
  let running: Promise<unknown> | undefined;
  const run = (moved: () => void, until: AbortSignal): Promise<T> => {
    const show = (readBytes: number): void => {
      moved();
      const percent = Math.min(100, Math.floor((100 * readBytes) / Math.max(1, item.sizeBytes)));
      line.show(`${percent} % of ${humanizeBytes(item.sizeBytes)} read, ${subject}`, {
        done: readBytes,
        total: item.sizeBytes,
      });
    };
    const packed = openDisk(backup, item, show, until);
    const inside = async (): Promise<T> => {
      await using spool = await openNamelessFile(spoolDirectory).catch((cause: unknown) => {
        throw new Error(
          `cannot create a temporary file in ${spoolDirectory}; set TMPDIR to another directory`,
          { cause },
        );
      });
      const options = { spool, partition: flags.partition, onRead: moved, report: reportBelow };
      return await work(await openRawDisk(packed, options, until));
    };
    const result = isInside ? inside() : work(packed);
    running = result;
    return result;
  };
  try {
    return await withIdleTimeout(systemClock, run, signal);
  } catch (cause) {
    // Wait for the work to remove its partial output.
    await running?.catch(() => undefined);
    if (cause instanceof UsageError) throw cause;
    throw new Error(subject, { cause });
  }
}

/** A backup of 0.2 does not record the content type of a volume. */
function isRawDisk({ type, object }: BackupItem): boolean {
  return type === 'virtual-machine' || valueAt(object, ['spec', 'contentType']) === 'block';
}

function findItem(
  { index, label }: OpenedBackup,
  name: string,
  { namespace, volume }: DiskFlags,
): BackupItem {
  const [kind, word] = volume === true ? ['StorageVolume', 'volume'] : ['Instance', 'instance'];
  const named = index.items.filter(
    (one) => one.name === name && one.namespace === (namespace ?? one.namespace),
  );
  const [found, ...others] = named.filter((one) => one.kind === kind);
  if (found === undefined) {
    const advice = named.some((one) => one.kind === 'StorageVolume')
      ? 'pass --volume for the volume of that name'
      : '"muster backup items PLACE" lists what it has';
    throw new Error(
      `${label.id} has no ${word} ${namespace === undefined ? '' : `${namespace}/`}${name}; ${advice}`,
    );
  }
  if (others.some((one) => one.namespace !== found.namespace)) {
    const all = [found, ...others].map((one) => sanitizeLine(one.namespace)).join(', ');
    throw new UsageError(`${word} ${name} is in several namespaces (${all}); pass --namespace`);
  }
  return found;
}
