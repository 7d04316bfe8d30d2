import { createHash } from 'node:crypto';
import { constants } from 'node:fs';
import { lstat, mkdir, open, readdir, rename, rm, rmdir, statfs, type FileHandle } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { openWithoutLinks, pathInOpenDirectory } from '../base/open-without-links.ts';
import { ignoreCodes, systemCodeOf } from '../base/system-code-of.ts';
import type { BackupStore, TreeFile } from './backup-store.ts';

const bufferBytes = 1024 * 1024;
// The read size stays below the threshold at which musterd's malloc maps new pages for each block.
const readBytes = 192 * 1024;
const maxAttempts = 20;
/** The types that statfs(2) reports for NFS, SMB, CIFS, SMB2 and CephFS. */
const networkFileSystems = [0x69_69, 0x51_7b, 0xff_53_4d_42, 0xfe_53_4d_42, 0xc3_64_00];
const { O_DIRECT, O_DIRECTORY, O_NOFOLLOW, O_NONBLOCK, O_RDONLY } = constants;

interface Root {
  readonly place: string;
  readonly resolved: string | undefined;
}

declare const WebAssembly: { Memory: new (pages: { initial: number }) => { readonly buffer: ArrayBuffer } };

const idleBuffers: Uint8Array[] = [];

/**
 * Opens a backup store in a directory. The directory itself is never created: if it is missing, a disk is probably not
 * mounted. A file server's owner controls the content and root writes here, so no symlink is followed and no open call
 * can block. `resolved` is the same directory with its symlinks resolved. If it is given, no symlink in the directory's
 * own path is followed either.
 */
export function openDirectoryStore(place: string, resolved?: string): BackupStore {
  const root: Root = { place, resolved };
  return {
    async listDirectories() {
      await using handle = await openRoot(root).catch((cause: unknown) => {
        throw systemCodeOf(cause) === 'ENOENT'
          ? new Error(`directory ${place} does not exist: create or mount it`)
          : cause;
      });
      const entries = await readdir(resolved === undefined ? place : pathInOpenDirectory(handle, ''), {
        withFileTypes: true,
      });
      return entries.filter((entry) => entry.isDirectory()).map(({ name }) => name);
    },
    listTree: (directory) => listTree(root, directory),
    async write(directory, file, chunks, signal) {
      const opened = await createDraft(root, directory, file);
      await using parent = opened.parent;
      const { draft, handle } = opened;
      try {
        const stream = handle.createWriteStream({ flush: true, highWaterMark: bufferBytes });
        await pipeline(chunks, stream, { signal });
        await rename(draft, pathInOpenDirectory(parent, file));
      } catch (error) {
        await rm(draft, { force: true });
        throw explainFull(root, error);
      }
      // The directory entry must be durable, because older backups are removed once this one is written.
      await sync(parent);
    },
    async open(directory, file, signal, { start = 0, end = Infinity } = { start: 0 }) {
      await using parent = await openBelow(root, directory).catch(ignoreCodes('ENOENT'));
      if (parent === undefined) return undefined;
      const flags = O_RDONLY | O_NOFOLLOW | O_NONBLOCK;
      const handle = await open(pathInOpenDirectory(parent, file), flags)
        .catch(ignoreCodes('ENOENT', 'ELOOP', 'ENXIO'))
        .catch(withPath(join(root.place, directory, file)));
      if (handle !== undefined && (await handle.stat()).isFile()) {
        const stream = handle.createReadStream({ start, end: end - 1, highWaterMark: readBytes, signal });
        // Without a listener, an abort before the first read would be an uncaught error. The reader still gets the error.
        return stream.on('error', () => undefined);
      }
      await handle?.close();
      return undefined;
    },
    async remove(directory, file) {
      for (
        let [path, name] = [directory, file];
        ;
        [path, name] = [dirname(path), path.split('/').at(-1) ?? '']
      ) {
        await using parent = await openBelow(root, path).catch(ignoreCodes('ENOENT'));
        if (parent === undefined) return;
        if (path === directory) await rm(pathInOpenDirectory(parent, name), { force: true });
        else await rmdir(pathInOpenDirectory(parent, name)).catch(ignoreCodes('ENOTEMPTY', 'ENOENT'));
        if (path === '.') return;
      }
    },
    async hash(directory, file, signal) {
      await using parent = await openBelow(root, directory);
      return await hashUncached(pathInOpenDirectory(parent, file), signal);
    },
    measureFreeBytes: () =>
      // Some FUSE file systems report no size at all.
      statfs(place).then(({ bavail, blocks, bsize }) => (blocks === 0 ? Infinity : bavail * bsize)),
    isRemote: () => statfs(place).then(({ type }) => networkFileSystems.includes(type)),
  };
}

/** Retries, because the removal of another file also removes its directories if they are still empty. */
async function createDraft(
  root: Root,
  directory: string,
  file: string,
): Promise<{ readonly parent: FileHandle; readonly draft: string; readonly handle: FileHandle }> {
  for (let attempt = 1; ; attempt += 1) {
    let parent: FileHandle | undefined;
    try {
      parent = await openBelow(root, directory, true);
      const draft = pathInOpenDirectory(parent, `${file}.part`);
      await rm(draft, { force: true });
      const handle = await open(draft, 'wx', 0o600).catch(withPath(join(root.place, directory, file)));
      return { parent, draft, handle };
    } catch (error) {
      await parent?.close();
      if (systemCodeOf(error) !== 'ENOENT' || attempt === maxAttempts) throw explainFull(root, error);
    }
  }
}

function explainFull(root: Root, error: unknown): unknown {
  return ['ENOSPC', 'EDQUOT'].includes(systemCodeOf(error) ?? '')
    ? new Error(`${root.place} is full`)
    : error;
}

/** Returns a `catch` handler that makes an error name this path, instead of the file descriptor that was used. */
function withPath(path: string): (error: unknown) => never {
  return (error) => {
    if (error instanceof Error)
      error.message = error.message.replace(/\/proc\/self\/fd\/\d+\/[^':]*/, () => path);
    throw Object.assign(error as Error, { path }); // Node throws only errors
  };
}

function sync(directory: FileHandle): Promise<void> {
  return directory.sync().catch(ignoreCodes('EINVAL'));
}

function openRoot({ place, resolved }: Root): Promise<FileHandle> {
  const flags = O_RDONLY | O_DIRECTORY;
  return resolved === undefined ? open(place, flags) : openWithoutLinks(resolved, flags);
}

/** Opens one component at a time, because O_NOFOLLOW applies only to the last one of a path. */
async function openBelow(root: Root, directory: string, isCreating = false): Promise<FileHandle> {
  const explain = withPath(join(root.place, directory));
  let handle = await openRoot(root);
  for (const name of directory.split('/')) {
    await using parent = handle;
    const path = pathInOpenDirectory(parent, name);
    if (isCreating)
      await mkdir(path, { mode: 0o700 })
        .then(() => sync(parent), ignoreCodes('EEXIST'))
        .catch(explain);
    handle = await open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW).catch(explain);
  }
  return handle;
}

async function listTree(root: Root, directory: string): Promise<readonly TreeFile[]> {
  await using handle = await openBelow(root, directory).catch(ignoreCodes('ENOENT'));
  if (handle === undefined) return [];
  const files: TreeFile[] = [];
  for (const name of await readdir(pathInOpenDirectory(handle, ''))) {
    const found = await lstat(pathInOpenDirectory(handle, name)).catch(ignoreCodes('ENOENT'));
    if (found?.isFile() === true) files.push({ path: name, sizeBytes: found.size });
    if (found?.isDirectory() !== true) continue;
    for (const { path, sizeBytes } of await listTree(root, join(directory, name)))
      files.push({ path: join(name, path), sizeBytes });
  }
  return files;
}

/**
 * Returns the SHA-256 of the file as the disk or file server has it, bypassing the page cache. Undefined if the file
 * system has no direct I/O.
 */
async function hashUncached(path: string, signal: AbortSignal): Promise<string | undefined> {
  // Direct I/O needs aligned memory, which only WebAssembly guarantees. 16 WebAssembly pages are 1 MiB.
  const buffer = idleBuffers.pop() ?? new Uint8Array(new WebAssembly.Memory({ initial: 16 }).buffer);
  const read = async (): Promise<string> => {
    await using file = await open(path, O_RDONLY | O_DIRECT | O_NOFOLLOW | O_NONBLOCK);
    const hash = createHash('sha256');
    // A read after the end would be unaligned.
    for (let { size } = await file.stat(); size > 0;) {
      signal.throwIfAborted();
      const { bytesRead } = await file.read(buffer);
      hash.update(buffer.subarray(0, bytesRead));
      size = bytesRead === 0 ? 0 : size - bytesRead;
    }
    return hash.digest('hex');
  };
  return read()
    .catch(ignoreCodes('EINVAL'))
    .finally(() => idleBuffers.push(buffer));
}
