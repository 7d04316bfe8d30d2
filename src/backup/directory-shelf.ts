import { createWriteStream } from 'node:fs';
import { mkdir, open, readdir, rename, rm, rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import type { Shelf } from './shelf.ts';

const readAtOnceBytes = 1024 * 1024;

/** The directory itself is never made: where it is missing, a disk is probably not mounted. */
export function openDirectoryShelf(directory: string): Shelf {
  return {
    async listFolders() {
      const entries = await readdir(directory, { withFileTypes: true }).catch((cause: unknown) => {
        throw hasCode(cause, 'ENOENT')
          ? new Error(`there is no directory ${directory}: make it, or mount it`)
          : cause;
      });
      return entries.filter((entry) => entry.isDirectory()).map(({ name }) => name);
    },
    listFiles: (folder) => readdir(join(directory, folder)),
    async write(folder, file, chunks, signal) {
      const parent = join(directory, folder);
      await mkdir(parent, { mode: 0o700 }).catch(ignore('EEXIST'));
      const draft = join(parent, `${file}.part`);
      try {
        await pipeline(chunks, createWriteStream(draft, { mode: 0o600, flush: true }), { signal });
        await rename(draft, join(parent, file));
      } catch (error) {
        await rm(draft, { force: true });
        throw error;
      }
      // Older backups are removed on the strength of this one.
      for (const changed of [parent, directory]) {
        await using handle = await open(changed);
        await handle.sync().catch(ignore('EINVAL'));
      }
    },
    async open(folder, file, signal) {
      const handle = await open(join(directory, folder, file)).catch(ignore('ENOENT'));
      return handle?.createReadStream({ highWaterMark: readAtOnceBytes, signal });
    },
    async remove(folder, file) {
      await rm(join(directory, folder, file), { force: true });
      await rmdir(join(directory, folder)).catch(ignore('ENOTEMPTY', 'ENOENT'));
    },
  };
}

function hasCode(error: unknown, ...codes: readonly string[]): boolean {
  return error instanceof Error && 'code' in error && codes.includes(String(error.code));
}

function ignore(...codes: readonly string[]): (error: unknown) => undefined {
  return (error) => {
    if (!hasCode(error, ...codes)) throw error;
    return undefined;
  };
}
