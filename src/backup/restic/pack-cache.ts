import { mebibyte } from '../../base/sizes.ts';
import type { ByteRange, Chunks } from '../backup-store.ts';
import type { RepositoryFile, RepositoryFiles } from './repository-files.ts';

interface Part {
  readonly name: string;
  readonly start: number;
  readonly bytes: Buffer;
}

const partBytes = mebibyte;
const smallBytes = partBytes / 4;
const maxParts = 32;

/** Reads ahead in packs. restic requests each small piece separately, mostly in the order in which they were written. */
export class PackCache {
  readonly #files: RepositoryFiles;
  /** The most recently used one is first. */
  #parts: readonly Part[] = [];

  constructor(files: RepositoryFiles) {
    this.#files = files;
  }

  async open(
    file: RepositoryFile,
    signal: AbortSignal,
    range?: ByteRange,
  ): Promise<Chunks | readonly Buffer[] | undefined> {
    const { start = 0, end = Infinity } = range ?? {};
    if (file.type !== 'data' || end - start > smallBytes) return this.#files.open(file, signal, range);
    const covers = (one: Part): boolean =>
      one.name === file.name && one.start <= start && end <= one.start + one.bytes.length;
    const part = this.#parts.find(covers) ?? (await this.#load(file, start, signal));
    if (part === undefined) return undefined;
    this.#parts = [part, ...this.#parts.filter((one) => one !== part)].slice(0, maxParts);
    return [part.bytes.subarray(start - part.start, end - part.start)];
  }

  async #load(file: RepositoryFile, first: number, signal: AbortSignal): Promise<Part | undefined> {
    // Also reads backwards, because a directory is written after those below it.
    const start = first - (first % partBytes);
    const chunks = await this.#files.open(file, signal, { start, end: start + partBytes + smallBytes });
    return chunks && { name: file.name, start, bytes: Buffer.concat(await Array.fromAsync(chunks)) };
  }
}
