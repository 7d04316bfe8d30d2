import { createHash } from 'node:crypto';
import { basename, dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { humanizeBytes } from '../../api/formats/quantity.ts';
import { triggerGcForChunk } from '../../base/trigger-gc-for-chunk.ts';
import { mebibyte } from '../../base/sizes.ts';
import type { BackupStore, ByteRange, Chunks } from '../backup-store.ts';

export type FileType = 'config' | 'data' | 'index' | 'keys' | 'locks' | 'snapshots';

export interface RepositoryFile {
  readonly type: FileType;
  /** The file's name: the SHA-256 of its content, or "config" for the repository's configuration file. */
  readonly name: string;
}

/**
 * A directory with an empty file for each lock that Muster has created, to distinguish those locks from the
 * locks of a user's restic.
 */
const ownLocks = 'muster-locks';
const hashPattern = /^[\da-f]{64}$/;

/** The files of a restic repository, in the layout that restic itself uses in directories and buckets. */
export class RepositoryFiles {
  readonly name: string;
  readonly #backupStore: BackupStore;

  constructor(backupStore: BackupStore, name: string) {
    this.#backupStore = backupStore;
    this.name = name;
  }

  async list(
    type: FileType | typeof ownLocks,
    signal: AbortSignal,
  ): Promise<readonly { name: string; size: number }[]> {
    return (await this.#backupStore.listTree(join(this.name, type), signal))
      .map(({ path, sizeBytes }) => ({ name: basename(path), size: sizeBytes }))
      .filter(({ name }) => hashPattern.test(name));
  }

  open(file: RepositoryFile, signal: AbortSignal, range?: ByteRange): Promise<Chunks | undefined> {
    return this.#backupStore.open(this.#directoryOf(file), file.name, signal, range);
  }

  async has(file: RepositoryFile, signal: AbortSignal): Promise<boolean> {
    const chunks = await this.open(file, signal);
    return chunks !== undefined && (await hashAll(chunks)) !== '';
  }

  /** Reads the file back, so that restic refers only to data that has arrived intact. */
  async write(file: RepositoryFile, chunks: Chunks, signal: AbortSignal): Promise<void> {
    const { type, name } = file;
    if (type === 'locks')
      await this.#backupStore.write(join(this.name, ownLocks), name, Readable.from([]), signal);
    await this.#backupStore.write(this.#directoryOf(file), name, collecting(chunks), signal);
    const hash =
      (await this.#backupStore.hash?.(this.#directoryOf(file), name, signal)) ??
      (await hashAll((await this.open(file, signal)) ?? Readable.from([])));
    if (hash === name || type === 'config') return;
    await this.remove(file, signal);
    throw new Error(`${this.describe(file)} was not read back as it was written`);
  }

  async remove(file: RepositoryFile, signal: AbortSignal): Promise<void> {
    await this.#backupStore.remove(this.#directoryOf(file), file.name, signal);
    if (file.type === 'locks') await this.#backupStore.remove(join(this.name, ownLocks), file.name, signal);
  }

  /** Removes Muster's own locks, which also stops a former writer that still runs, and files whose write was cut off. */
  async takeOver(signal: AbortSignal): Promise<void> {
    for (const { name } of await this.list(ownLocks, signal))
      await this.remove({ type: 'locks', name }, signal);
    await this.#removeFiles(/(^|\/)([\da-f]{64}|config)\.part$/, signal);
  }

  /** Leaves files that neither restic nor Muster has written. */
  removeAll(signal: AbortSignal, onProgress?: () => void): Promise<void> {
    return this.#removeFiles(/(^|\/)([\da-f]{64}|config)(\.part)?$/, signal, onProgress);
  }

  /** Throws if the destination is nearly full. A prune needs the reserve to write its lock and index. */
  async requireSpace(reserveBytes = 64 * mebibyte): Promise<void> {
    const freeBytes = (await this.#backupStore.measureFreeBytes?.()) ?? Infinity;
    if (freeBytes < reserveBytes)
      throw new Error(
        `the destination is full: ${humanizeBytes(freeBytes)} remain, which are reserved for pruning`,
      );
  }

  describe(file: RepositoryFile): string {
    return join(this.#directoryOf(file), file.name);
  }

  #directoryOf({ type, name }: RepositoryFile): string {
    return type === 'config' ? this.name : join(this.name, type, type === 'data' ? name.slice(0, 2) : '');
  }

  async #removeFiles(pattern: RegExp, signal: AbortSignal, onProgress?: () => void): Promise<void> {
    for (const { path } of await this.#backupStore.listTree(this.name, signal)) {
      if (pattern.test(path))
        await this.#backupStore.remove(join(this.name, dirname(path)), basename(path), signal);
      onProgress?.();
    }
  }
}

async function hashAll(chunks: Chunks): Promise<string> {
  const hash = createHash('sha256');
  for await (const chunk of collecting(chunks)) hash.update(chunk);
  return hash.digest('hex');
}

async function* collecting(chunks: Chunks): Chunks {
  for await (const chunk of chunks) {
    triggerGcForChunk(chunk, 2);
    yield chunk;
  }
}
