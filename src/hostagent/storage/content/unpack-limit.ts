import { join } from 'node:path';
import { humanizeBytes } from '../../../api/formats/quantity.ts';
import { stallTimeoutMs } from '../../exec/command.ts';
import { HostError, isHostError } from '../../exec/host-error.ts';
import type { VolumeImage } from '../driver.ts';
import type { PoolFiles } from '../pool-files.ts';
import { fileSystemSizeForDiskFile, type DiskSpace } from '../file-system-size-for-disk-file.ts';

/**
 * Limits how much an image may unpack to, based on the disk's size. The limit has a margin, so that the export of a full disk
 * can be imported. A backup is not limited, because the cluster wrote it.
 */
export function withUnpackLimit<T extends { readonly kind: string; readonly image?: VolumeImage }>(
  origin: T,
  size: DiskSpace | undefined,
): T {
  const { image } = origin;
  if (image === undefined || size === undefined || image.isOfOneHost === true) return origin;
  return { ...origin, image: { ...image, maxBytes: fileSystemSizeForDiskFile(size) } };
}

/** Runs `unpack` under the file system's own quota, where it has one. The disk of a VM is checked before it is converted. */
export async function unpackWithinLimit(
  { compression, hasDiskFile, maxBytes }: VolumeImage,
  limit: (sizeBytes: number | undefined) => Promise<void>,
  unpack: () => Promise<void>,
): Promise<void> {
  if (maxBytes === undefined || compression === 'disk') return unpack();
  if (!(await tryLimit(limit(hasDiskFile === true ? 2 * maxBytes : maxBytes)))) return unpack();
  await unpack().catch((cause: unknown) => {
    throw isHostError(cause, 'NoSpace') ? exceedsSize(maxBytes, 'or the pool is full', cause) : cause;
  });
  // The limit is removed again, because clones would inherit it.
  await limit(undefined);
}

// The disk of a VM is sparse, so its apparent size counts.
const measureScript = 'du -sxB1 -- "$0" && find "$0" -maxdepth 1 -name root.img -type f -printf "%s\\n"';

/** Returns a refusal if a cached image, or its clone, exceeds the limit. The cache was filled under another disk's limit. */
export async function findUnpackLimitError(
  files: Pick<PoolFiles, 'run'>,
  directory: string,
  { maxBytes }: VolumeImage,
  signal: AbortSignal,
): Promise<HostError | undefined> {
  if (maxBytes === undefined) return undefined;
  const output = await files.run(
    'sh',
    ['-c', measureScript, join(directory, 'rootfs')],
    signal,
    stallTimeoutMs,
  );
  const bytes = Math.max(...output.split('\n').map((line) => Number.parseInt(line, 10) || 0));
  return bytes > maxBytes ? exceedsSize(maxBytes, `namely ${humanizeBytes(bytes)}`) : undefined;
}

export function exceedsSize(maxBytes: number, detail: string, cause?: unknown): HostError {
  return new HostError(
    'NoSpace',
    `unpacking an image: it needs more than the ${humanizeBytes(maxBytes)} that the size of the disk allows, ${detail}; give the disk a larger size`,
    { cause },
  );
}

/** Returns false if the pool has no quotas. That error is reported later, when the finished disk gets its size limit. */
async function tryLimit(limiting: Promise<void>): Promise<boolean> {
  try {
    await limiting;
    return true;
  } catch (error) {
    if (isHostError(error, 'NotSupported')) return false;
    throw error;
  }
}
