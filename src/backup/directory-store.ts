import { constants } from 'node:fs';
import { mkdir, open, readdir, rename, rm, rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { ignoreCodes, systemCodeOf } from '../base/system-code-of.ts';
import type { BackupStore } from './backup-store.ts';

const readAtOnceBytes = 1024 * 1024;
const { O_DIRECTORY, O_NOFOLLOW, O_NONBLOCK, O_RDONLY } = constants;

/**
 * The directory itself is never made: where it is missing, a disk is probably not mounted. What is in it may be the work of
 * a file server's owner, and root writes here: no link is followed, and nothing opened in a way that could wait.
 */
export function openDirectoryStore(directory: string): BackupStore {
  /** Its path leads to this very directory, whatever gets its name meanwhile. */
  async function hold(dir: string) {
    const handle = await open(join(directory, dir), O_RDONLY | O_DIRECTORY | O_NOFOLLOW);
    return { handle, path: `/proc/self/fd/${handle.fd}`, [Symbol.asyncDispose]: () => handle.close() };
  }
  return {
    async listDirectories() {
      const entries = await readdir(directory, { withFileTypes: true }).catch((cause: unknown) => {
        throw systemCodeOf(cause) === 'ENOENT'
          ? new Error(`directory ${directory} does not exist: create or mount it`)
          : cause;
      });
      return entries.filter((entry) => entry.isDirectory()).map(({ name }) => name);
    },
    listFiles: (dir) => readdir(join(directory, dir)),
    async write(dir, file, chunks, signal) {
      await mkdir(join(directory, dir), { mode: 0o700 }).catch(ignoreCodes('EEXIST'));
      await using parent = await hold(dir);
      const draft = join(parent.path, `${file}.part`);
      await rm(draft, { force: true });
      try {
        const handle = await open(draft, 'wx', 0o600);
        await pipeline(chunks, handle.createWriteStream({ flush: true }), { signal });
        await rename(draft, join(parent.path, file));
      } catch (error) {
        await rm(draft, { force: true });
        throw error;
      }
      // Older backups are removed on the strength of this one.
      await using top = await open(directory, O_RDONLY | O_DIRECTORY);
      for (const changed of [parent.handle, top]) await changed.sync().catch(ignoreCodes('EINVAL'));
    },
    async open(dir, file, signal) {
      await using parent = await hold(dir).catch(ignoreCodes('ENOENT'));
      if (parent === undefined) return undefined;
      const flags = O_RDONLY | O_NOFOLLOW | O_NONBLOCK;
      const handle = await open(join(parent.path, file), flags).catch(
        ignoreCodes('ENOENT', 'ELOOP', 'ENXIO'),
      );
      if ((await handle?.stat())?.isFile() === true)
        return handle?.createReadStream({ highWaterMark: readAtOnceBytes, signal });
      await handle?.close();
      return undefined;
    },
    async remove(dir, file) {
      await using parent = await hold(dir).catch(ignoreCodes('ENOENT'));
      if (parent !== undefined) await rm(join(parent.path, file), { force: true });
      await rmdir(join(directory, dir)).catch(ignoreCodes('ENOTEMPTY', 'ENOENT'));
    },
  };
}
