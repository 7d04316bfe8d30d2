import { isDeepStrictEqual } from 'node:util';
import { runInLanes } from '../../../runtime/run-in-lanes.ts';
import type { ByteRange, Chunks } from '../../backup-store.ts';
import { PackCache } from '../pack-cache.ts';
import type { RepositoryFile, RepositoryFiles } from '../repository-files.ts';
import { BlobIndex, type StoredBlob } from './blob-index.ts';
import { decodeBlob, decodeFile, decodeKeyFile, maxDecodedBytes } from './decode.ts';
import { free } from './large-buffers.ts';

interface LoadedIndex {
  readonly blobs: BlobIndex;
  /** The names of its files. */
  readonly names: readonly string[];
  /** An unusable file. It matters only if a blob is missing. */
  readonly flaw: string | undefined;
}

/** Blobs as they are stored. Dispose it once `decode` has been called for the last time. */
export interface FetchedBlobs extends Disposable {
  decode(blob: StoredBlob): Promise<Buffer>;
}

interface PackPart extends ByteRange {
  readonly pack: string;
  readonly blobs: StoredBlob[];
  end: number;
}

/** Reading this much in vain is cheaper than another request. */
const maxGapBytes = 64 * 1024;
const filesAtOnce = 8;
const maxKeyFiles = 20;
const maxReloads = 3;

/** Returns verified blobs. It takes no lock, so read-only access is enough. If a prune moves a blob, it finds that again. */
export class BlobStore {
  readonly #files: RepositoryFiles;
  readonly #key: Buffer;
  readonly #packs: PackCache;
  #index: LoadedIndex;
  #reloading: Promise<void> | undefined;

  private constructor(files: RepositoryFiles, key: Buffer, index: LoadedIndex) {
    this.#files = files;
    this.#key = key;
    this.#packs = new PackCache(files);
    this.#index = index;
  }

  static async open(files: RepositoryFiles, password: string, signal: AbortSignal): Promise<BlobStore> {
    for (const { name } of (await files.list('keys', signal)).slice(0, maxKeyFiles)) {
      const file = await readAll(await files.open({ type: 'keys', name }, signal));
      const key = file && (await decodeKeyFile(file, password));
      if (key !== undefined) return new BlobStore(files, key, await loadIndex(files, key, signal));
    }
    if (!(await files.has({ type: 'config', name: 'config' }, signal)))
      throw new Error(`${files.name}/config is missing`);
    throw new Error(`${files.name} cannot be opened with this key, or its directory keys/ is damaged`);
  }

  readJson(file: RepositoryFile, signal: AbortSignal): Promise<unknown> {
    return readJson(this.#files, this.#key, file, signal);
  }

  async locate(id: string, signal: AbortSignal): Promise<StoredBlob> {
    for (let reloads = 0; ; reloads += 1) {
      const index = this.#index;
      const [blob] = index.blobs.locate(id);
      if (blob !== undefined) return blob;
      if (reloads === maxReloads || !(await this.#reload(index, signal)))
        throw new Error(index.flaw ?? `${this.#files.name}/index lacks the blob ${id}`);
    }
  }

  /** Tries each copy. It reads ahead, which suits trees. */
  async read(id: string, signal: AbortSignal): Promise<Buffer> {
    for (let reloads = 0; ; reloads += 1) {
      await this.locate(id, signal);
      const index = this.#index;
      let failure = '';
      for (const blob of index.blobs.locate(id)) {
        const file = { type: 'data', name: blob.pack } as const;
        const range = { start: blob.offset, end: blob.offset + blob.storedBytes };
        const stored = await readAll(await this.#packs.open(file, signal, range));
        const content = stored && (await decodeBlob(this.#key, blob, stored, blob.isCompressed));
        if (content !== undefined) return content;
        failure = `${this.#files.describe(file)} is ${stored === undefined ? 'missing' : 'damaged'}`;
      }
      if (reloads === maxReloads || !(await this.#reload(index, signal))) throw new Error(failure);
    }
  }

  /** Neighbors in a pack share a request. */
  async fetch(blobs: readonly StoredBlob[], signal: AbortSignal): Promise<FetchedBlobs> {
    const stored = new Map<string, Buffer>();
    const parts: Buffer[] = [];
    await runInLanes(joinNeighbors(blobs), { width: filesAtOnce }, async (part) => {
      const chunks = await this.#files.open({ type: 'data', name: part.pack }, signal, part);
      if (chunks === undefined) return;
      const bytes = await readPart(chunks, part.end - part.start);
      parts.push(bytes);
      for (const { id, offset, storedBytes } of part.blobs)
        stored.set(id, bytes.subarray(offset - part.start, offset - part.start + storedBytes));
    });
    return {
      decode: async (blob) => {
        const bytes = stored.get(blob.id);
        const content = bytes && (await decodeBlob(this.#key, blob, bytes, blob.isCompressed));
        return content ?? this.read(blob.id, signal);
      },
      [Symbol.dispose]: () => parts.forEach(free),
    };
  }

  /** Returns whether the index differs from the one that was tried. */
  async #reload(tried: LoadedIndex, signal: AbortSignal): Promise<boolean> {
    const load = async (): Promise<void> => {
      if (!isDeepStrictEqual(await listIndexFiles(this.#files, signal), tried.names))
        this.#index = await loadIndex(this.#files, this.#key, signal);
    };
    if (this.#index === tried)
      await (this.#reloading ??= load().finally(() => (this.#reloading = undefined)));
    return this.#index !== tried;
  }
}

/** Copies each chunk at once, so that it is short-lived. What the pack lacks stays zero. */
async function readPart(chunks: Chunks, sizeBytes: number): Promise<Buffer> {
  const bytes = Buffer.alloc(sizeBytes);
  let filledBytes = 0;
  for await (const chunk of chunks) {
    bytes.set(chunk.subarray(0, sizeBytes - filledBytes), filledBytes);
    filledBytes = Math.min(filledBytes + chunk.length, sizeBytes);
  }
  return bytes;
}

function joinNeighbors(blobs: readonly StoredBlob[]): readonly PackPart[] {
  const parts: PackPart[] = [];
  const distinct = new Map(blobs.map((blob) => [blob.id, blob])).values();
  for (const [pack, own] of Map.groupBy(distinct, (blob) => blob.pack)) {
    for (const blob of own.toSorted((a, b) => a.offset - b.offset)) {
      const last = parts.at(-1);
      const end = blob.offset + blob.storedBytes;
      if (last?.pack === pack && blob.offset - last.end <= maxGapBytes) {
        last.blobs.push(blob);
        last.end = Math.max(last.end, end);
      } else parts.push({ pack, start: blob.offset, end, blobs: [blob] });
    }
  }
  return parts;
}

async function listIndexFiles(files: RepositoryFiles, signal: AbortSignal): Promise<readonly string[]> {
  return (await files.list('index', signal)).map(({ name }) => name).toSorted();
}

async function loadIndex(files: RepositoryFiles, key: Buffer, signal: AbortSignal): Promise<LoadedIndex> {
  const names = await listIndexFiles(files, signal);
  const blobs = new BlobIndex();
  let flaw: string | undefined;
  await runInLanes(names, { width: filesAtOnce }, async (name) => {
    const file = { type: 'index', name } as const;
    const bytes = await readAll(await files.open(file, signal));
    if (bytes === undefined || !blobs.add(await decodeFile(key, name, bytes)))
      flaw = `${files.describe(file)} is ${bytes === undefined ? 'missing' : 'damaged'}`;
  });
  return { blobs, names, flaw };
}

async function readJson(
  files: RepositoryFiles,
  key: Buffer,
  file: RepositoryFile,
  signal: AbortSignal,
): Promise<unknown> {
  const bytes = await readAll(await files.open(file, signal));
  const json = bytes && (await decodeFile(key, file.name, bytes));
  if (json === undefined)
    throw new Error(`${files.describe(file)} is ${bytes === undefined ? 'missing' : 'damaged'}`);
  return json;
}

/** Stops at the size limit, so that a larger file counts as damaged. */
async function readAll(chunks: Chunks | readonly Buffer[] | undefined): Promise<Buffer | undefined> {
  if (chunks === undefined) return undefined;
  const held: Uint8Array[] = [];
  let sizeBytes = 0;
  for await (const chunk of chunks) {
    held.push(chunk);
    sizeBytes += chunk.length;
    if (sizeBytes > maxDecodedBytes) break;
  }
  return Buffer.concat(held);
}
