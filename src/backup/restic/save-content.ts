import type { BackupItem, BackupHeader, StoredFile } from '../backup-index.ts';
import type { Chunks } from '../backup-store.ts';
import { measureDigestAndSize } from '../measure.ts';
import type { Repository } from './repository.ts';

export type SavedContent = Pick<BackupItem, 'metadataBytes'> & StoredFile;

export interface SaveContentRequest {
  readonly label: Pick<BackupHeader, 'id' | 'schedule'>;
  readonly file: string;
  readonly chunks: Chunks;
  /** The length of the content's header, which is stored in the backup's index instead of in restic. */
  readonly headBytes?: number | undefined;
}

export interface SaveProgressOptions {
  readonly signal: AbortSignal;
  /** Called whenever data moves, with the bytes read so far and in all, if they are known. */
  readonly onProgress: (sizeBytes?: number, totalBytes?: number) => void;
}

/** The largest header that goes into the index, whose size is limited. An image's templates can make a header large. */
export const maxHeadBytes = 32 * 1024;

export async function saveContent(
  repository: Repository,
  { label, file, chunks, headBytes = 0 }: SaveContentRequest,
  transfer: SaveProgressOptions,
): Promise<StoredFile> {
  const measured = measureDigestAndSize(chunks, transfer.onProgress);
  const head: Uint8Array[] = [];
  async function* skipHead(): Chunks {
    let leftBytes = headBytes > maxHeadBytes ? 0 : headBytes;
    for await (const chunk of measured.chunks) {
      if (leftBytes > 0) head.push(Buffer.from(chunk.subarray(0, leftBytes)));
      if (chunk.length > leftBytes) yield chunk.subarray(leftBytes);
      leftBytes = Math.max(0, leftBytes - chunk.length);
    }
  }
  const saved = await repository.save({ file, backup: label.id, host: label.schedule }, skipHead(), transfer);
  const restic = {
    repository: repository.files.name,
    ...saved,
    head: Buffer.concat(head).toString('base64') || undefined,
  };
  return { file, ...measured.finish(), restic };
}
