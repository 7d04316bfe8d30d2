import { randomBytes } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';

import type { StoredFile } from '../backup/backup-index.ts';
import type { Chunks } from '../backup/backup-store.ts';
import type { DiskWarning } from '../backup/backup-writer.ts';
import { addHeaderToChecksum } from '../backup/pieces-checksum.ts';
import type { Repository } from '../backup/restic/repository.ts';
import {
  maxHeadBytes,
  type SaveContentRequest,
  type SaveProgressOptions,
} from '../backup/restic/save-content.ts';
import { describeError } from '../base/describe-error.ts';
import { sha256Hex } from '../base/sha256-hex.ts';
import { splitLines } from '../base/split-lines.ts';
import { piecesProgram } from '../hostagent/exec/disk-program.ts';
import { type ChangeTrackedSnapshot, nameBaseline } from '../hostagent/storage/change-tracked-snapshot.ts';
import { DiskBackupHistory, type LastBackup } from './disk-backup-history.ts';

export interface IncrementalSaveRequest
  extends Pick<LastBackup, 'pool' | 'volume'>, Pick<SaveContentRequest, 'file' | 'label'> {
  readonly repository: Repository;
  readonly snapshot: ChangeTrackedSnapshot;
  /** Precedes the tarball. */
  readonly metadata: Buffer;
  readonly workDirectory: string;
  readonly warn: (warning: DiskWarning) => void;
}

/** A line that `muster-pieces serve` prints. */
interface Output {
  readonly doneBytes?: number;
  readonly totalBytes?: number;
  readonly refusal?: string;
  readonly result?: Record<'crc32' | 'readBytes' | 'sizeBytes', number> & {
    readonly hasMissedChange: boolean;
  };
}

const batchBytes = 64 * 1024;
const missedMessage =
  "data differs from the last backup, although its pool reported no change; this backup read all of it, but earlier ones may have older content there; check the pool's disks";

/** Saves a disk, and reads only what has changed. Returns undefined if it has to be saved as one tarball instead. */
export async function saveDiskIncrementally(
  order: IncrementalSaveRequest,
  transfer: SaveProgressOptions,
): Promise<StoredFile | undefined> {
  const { file, label, metadata, pool, repository, snapshot, volume, warn } = order;
  const series = sha256Hex(label.schedule).slice(0, 12);
  const history = new DiskBackupHistory(order.workDirectory, `${series}-${sha256Hex(volume).slice(0, 24)}`);
  const run = randomBytes(8).toString('hex');
  await using _ = await history.begin(run);
  const readWhole = (cause: string): StoredFile | undefined => {
    warn({ reason: 'DiskReadWhole', message: `all of it is read, because ${cause}` });
    return undefined;
  };

  const last = await chooseParent(order, await history.read(), history.pathOf(run, 'changes'), transfer);
  if (last instanceof Error) return readWhole(`its pool does not list its changes: ${describeError(last)}`);
  const head = metadata.length > maxHeadBytes ? Buffer.alloc(0) : metadata;
  await writeFile(history.pathOf(run, 'head'), [metadata.subarray(head.length), snapshot.head ?? '']);
  const directory = history.pathOf(run, file);
  await mkdir(directory);
  const words = [
    ...[piecesProgram, 'serve', snapshot.rootfs, snapshot.tracking, snapshot.device ?? ''],
    ...[last === undefined ? '' : history.pathOf(last.run, 'state'), history.pathOf(run), directory],
  ];
  const tags = { backup: label.id, host: label.schedule, parent: last?.snapshot };
  const { session, output } = repository.saveMounted(tags, { words, directory }, transfer);
  const { refusal, result } = await followOutput(output, transfer);
  if (refusal !== undefined) return readWhole(refusal);
  if (result === undefined || session.snapshot === undefined) throw new Error('restic wrote no snapshot');
  if (result.hasMissedChange) warn({ reason: 'ChangeMissed', message: missedMessage });

  const baseline = nameBaseline(series, run);
  const { lineage } = snapshot;
  // Recorded first, so that no baseline exists without a record by which it expires.
  await history.write({
    schedule: label.schedule,
    pool,
    volume,
    lineage,
    baseline,
    run,
    snapshot: session.snapshot,
  });
  await snapshot.keepBaseline(baseline).catch((error: unknown) => {
    warn({
      reason: 'DiskReadWhole',
      message: `the next backup will read all of it: ${describeError(error)}`,
    });
  });
  const restic = {
    repository: repository.files.name,
    snapshot: session.snapshot,
    addedBytes: session.addedBytes,
    head: head.toString('base64') || undefined,
    pieces: { crc32: addHeaderToChecksum(result.crc32, head), readBytes: result.readBytes },
  };
  return { file, sizeBytes: head.length + result.sizeBytes, restic };
}

/** Writes the pool's changes to a file, and returns the backup that they are relative to, if any. */
async function chooseParent(
  order: IncrementalSaveRequest,
  last: LastBackup | undefined,
  path: string,
  transfer: SaveProgressOptions,
): Promise<Error | LastBackup | undefined> {
  const { repository, snapshot } = order;
  const isUsable =
    last?.lineage === snapshot.lineage && (await repository.listSnapshots(transfer)).has(last.snapshot);
  const parent = isUsable ? last : undefined;
  try {
    await writeFile(path, formatChanges(snapshot.listChanges(parent?.baseline), transfer));
    return parent;
  } catch (error) {
    transfer.signal.throwIfAborted();
    // A restore, or a backup by another member, removes the baseline.
    return isUsable ? chooseParent(order, undefined, path, transfer) : new Error(describeError(error));
  }
}

async function* formatChanges(
  ranges: ReturnType<ChangeTrackedSnapshot['listChanges']>,
  { onProgress }: SaveProgressOptions,
): AsyncGenerator<string> {
  const limit = (bytes: number): number => Math.min(bytes, Number.MAX_SAFE_INTEGER);
  let batch = '';
  for await (const { inode = 0, offset, lengthBytes, version = -1 } of ranges) {
    onProgress();
    batch += `${inode} ${limit(offset)} ${limit(lengthBytes)} ${version}\n`;
    if (batch.length < batchBytes) continue;
    yield batch;
    batch = '';
  }
  yield batch;
}

/** Returns the last line. */
async function followOutput(output: Chunks, { onProgress }: SaveProgressOptions): Promise<Output> {
  let last: Output = {};
  for await (const line of splitLines(output)) {
    last = JSON.parse(line) as Output; // printed by Muster's helper
    onProgress(last.doneBytes, last.totalBytes);
  }
  return last;
}
