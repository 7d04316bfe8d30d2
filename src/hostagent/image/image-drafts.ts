// The files that are being written in the image store's directory.
import { randomUUID } from 'node:crypto';
import { mkdir, rm, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { HostError } from '../exec/host-error.ts';

/** The store removes the entries with this prefix when the member starts. */
export const draftPrefix = '.new-';
/** This space is reserved for the database, which may share the disk. */
const keptFreeBytes = 512 * 1024 * 1024;

/** Creates a private directory, which is removed when it is disposed. */
export async function createImageDraft(
  directory: string,
): Promise<AsyncDisposable & { readonly path: string }> {
  const path = join(directory, `${draftPrefix}${randomUUID()}`);
  await mkdir(path, { recursive: true, mode: 0o700 });
  return { path, [Symbol.asyncDispose]: () => rm(path, { recursive: true, force: true }) };
}

/** Returns the number of bytes that may be written. Throws unless that is more than `neededBytes`. */
export async function requireSpace(directory: string, neededBytes = 0): Promise<number> {
  const { bavail, bsize } = await statfs(directory);
  const leftBytes = bavail * bsize - keptFreeBytes;
  if (leftBytes > neededBytes) return leftBytes;
  throw new HostError(
    'NoSpace',
    `storing an image: less than ${keptFreeBytes} bytes would be left at ${directory}`,
  );
}
