import { Readable } from 'node:stream';
import { createInterface } from 'node:readline';
import { ignoreReasons } from '../api/api-error.ts';
import { snapshots } from '../api/generated/resources.ts';
import type { Snapshot } from '../api/generated/snapshot.ts';
import { resourcePath } from '../api/resource.ts';
import type { Clock } from '../base/clock.ts';
import { FairQueue } from '../base/fair-queue.ts';
import { repeat } from '../base/repeat.ts';
import { withQuery } from '../runtime/request.ts';
import { sendStreamingRequest } from '../runtime/send-streaming-request.ts';
import { nameDiskFile, storeArchiveName, type BackupDirectory } from './backup-directory.ts';
import { nameResticFile, type StoredFile, type BackupSubject, type BackupItem } from './backup-index.ts';
import type { Chunks } from './backup-store.ts';
import { openImage, openSnapshot, requireMemberEndpoint, type DiskStreamDeps } from './open-content.ts';
import type { BackupRepositories } from './restic/backup-repositories.ts';
import { saveContent, type SavedContent, type SaveProgressOptions } from './restic/save-content.ts';
import { findUnchangedImage } from './shared-images.ts';

/** Writes and verifies the content of one backup, in one of the formats. */
export interface BackupWriter {
  /** Whether the writer may save several disks at once, beside the store or an image. */
  readonly isConcurrent: boolean;
  saveStore(archive: Buffer, transfer: SaveProgressOptions): Promise<StoredFile>;
  /** Saves the content of an instance, volume or image. `snapshot` is undefined for an image. */
  saveItem(
    subject: BackupSubject,
    snapshot: Snapshot | undefined,
    transfer: SaveProgressOptions,
  ): Promise<SavedContent>;
}

/** A problem that does not fail the backup of a disk. */
export interface DiskWarning {
  readonly reason: 'ChangeMissed' | 'DiskReadWhole';
  readonly message: string;
}

interface IncrementalOrder {
  readonly repositories: BackupRepositories;
  /** The images that the main repository has from the last backup. */
  readonly savedImages: readonly BackupItem[];
  readonly warn: (subject: BackupSubject, warning: DiskWarning) => void;
}

/** A line of the response of `snapshots/backup`. */
export interface DiskBackupStatusLine {
  readonly sizeBytes?: number | undefined;
  readonly totalBytes?: number | undefined;
  readonly warning?: DiskWarning;
  readonly saved?: SavedContent;
  readonly failure?: string;
}

/** Each disk or image that the schedule's member saves itself needs a restic there. */
const maxRelays = 4;

export function createFullWriter(deps: DiskStreamDeps, directory: BackupDirectory): BackupWriter {
  async function save(
    file: string,
    chunks: Chunks,
    { signal, onProgress }: SaveProgressOptions,
  ): Promise<StoredFile> {
    const stored = await directory.write(file, watch(chunks, onProgress), signal);
    await directory.check(stored, signal, onProgress);
    return stored;
  }
  return {
    // Save one file at a time, because each upload to S3 may buffer a large part in memory.
    isConcurrent: false,
    saveStore: (archive, transfer) => save(storeArchiveName, Readable.from([archive]), transfer),
    async saveItem(subject, snapshot, transfer) {
      const { signal } = transfer;
      const { chunks, metadataBytes } = await (snapshot
        ? openSnapshot(deps, snapshot, signal)
        : openImage(deps, subject, signal));
      return { ...(await save(nameDiskFile(subject.uid), chunks, transfer)), metadataBytes };
    },
  };
}

export function createIncrementalWriter(
  deps: DiskStreamDeps,
  { repositories, savedImages, warn }: IncrementalOrder,
): BackupWriter {
  const { label } = repositories;
  const relayed = new Set<string | undefined>();
  const relays = new FairQueue({ workers: maxRelays });
  return {
    isConcurrent: true,
    async saveStore(archive, transfer) {
      return saveContent(
        await repositories.open(),
        { label, file: storeArchiveName, chunks: Readable.from([archive]) },
        transfer,
      );
    },
    async saveItem(subject, snapshot, transfer) {
      const { signal } = transfer;
      const repository = await whileQueued(deps.clock, transfer, repositories.open(subject));
      const unchanged = await findUnchangedImage(deps, savedImages, subject, signal);
      if (unchanged !== undefined) return unchanged;
      if (snapshot !== undefined && !relayed.has(snapshot.status?.member)) {
        const order = { snapshot, repository: repository.files.name };
        const saved = await askMemberToSend(deps, order, transfer, (warning) => warn(subject, warning));
        if (saved !== undefined) return saved;
        relayed.add(snapshot.status?.member);
      }
      using _ = await whileQueued(deps.clock, transfer, relays.take(subject.namespace, signal));
      const { chunks, metadataBytes } = await (snapshot
        ? openSnapshot(deps, snapshot, signal, 'none')
        : openImage(deps, subject, signal));
      const saving = { label, file: nameResticFile(subject), chunks, headBytes: snapshot && metadataBytes };
      return { ...(await saveContent(repository, saving, transfer)), metadataBytes };
    },
  };
}

/** The wait counts as progress, because the work that it waits for has its own deadline. */
function whileQueued<T>(clock: Clock, { onProgress }: SaveProgressOptions, wait: Promise<T>): Promise<T> {
  return wait.finally(repeat(clock, () => 60_000, onProgress));
}

/** Returns undefined if the snapshot's member cannot reach the destination. */
async function askMemberToSend(
  deps: DiskStreamDeps,
  { snapshot, repository }: { readonly snapshot: Snapshot; readonly repository: string },
  { signal, onProgress }: SaveProgressOptions,
  warn: (warning: DiskWarning) => void,
): Promise<SavedContent | undefined> {
  const member = snapshot.status?.member ?? '';
  const path = withQuery(`${resourcePath(snapshots, snapshot.metadata)}/backup`, { repository });
  const response = await sendStreamingRequest(
    await requireMemberEndpoint(deps, member, signal),
    { method: 'PUT', path },
    signal,
  ).catch(ignoreReasons('Conflict'));
  if (response === undefined) return undefined;
  try {
    for await (const line of createInterface({ input: response, signal })) {
      const { sizeBytes, totalBytes, warning, saved, failure } = JSON.parse(line) as DiskBackupStatusLine; // written by a member
      if (saved !== undefined) return saved;
      if (failure !== undefined) throw new Error(failure);
      if (warning !== undefined) warn(warning);
      onProgress(sizeBytes, totalBytes);
    }
    throw new Error('the connection was closed');
  } catch (cause) {
    throw new Error(`member ${member} cannot send it`, { cause });
  } finally {
    response.destroy();
  }
}

async function* watch(chunks: Chunks, onProgress: SaveProgressOptions['onProgress']): Chunks {
  let sizeBytes = 0;
  for await (const chunk of chunks) {
    onProgress((sizeBytes += chunk.length));
    yield chunk;
  }
}
