import type { IncomingMessage, ServerResponse } from 'node:http';
import type { ByteRange } from '../backup-store.ts';
import { PackCache } from './pack-cache.ts';
import type { FileType, RepositoryFile, RepositoryFiles } from './repository-files.ts';

/** What a command may do to the repository. `append` can remove only its own locks. */
export type RepositoryAccess = 'append' | 'create' | 'prune' | 'read';

/** The repository lacks a file that its index names. */
export class MissingFileError extends Error {
  override readonly name = 'MissingFileError';
}

const pathPattern = /^\/(?:(config)|(data|index|keys|locks|snapshots)\/([\da-f]{64})?)$/;
// The size limit of a repository file. restic's packs have 16 MiB; the index of a very large prune is the largest file.
const maxFileBytes = 256 * 1024 ** 2;
const maxLockBytes = 64 * 1024;

/** Serves restic's REST protocol, version 2, to one restic process. */
export class RestSession {
  /** The locks that the process holds. */
  readonly locks = new Set<string>();
  /** The ID of the snapshot that the restic process has written. */
  snapshot: string | undefined;
  addedBytes = 0;
  readonly #listedLocks = new Map<string, readonly Uint8Array[]>();
  readonly #files: RepositoryFiles;
  readonly #packs: PackCache;
  readonly #access: RepositoryAccess;
  readonly #onProgress: () => void;

  constructor(files: RepositoryFiles, access: RepositoryAccess, onProgress: () => void) {
    this.#files = files;
    this.#packs = new PackCache(files);
    this.#access = access;
    this.#onProgress = onProgress;
  }

  /** Rejects without a response if the process cannot succeed: restic would retry for up to 15 minutes, and hide the cause. */
  async handle(request: IncomingMessage, response: ServerResponse, signal: AbortSignal): Promise<void> {
    const { method, url = '' } = request;
    if (method === 'POST' && url === '/?create=true') return void response.end();
    const [, config, directory, hash] = pathPattern.exec(url) ?? [];
    const type = (config ?? directory) as FileType | undefined; // the path pattern allows only these types
    if (type === undefined) throw new Error('restic sent a request that Muster does not know');
    const name = config ?? hash;
    if (name === undefined) {
      const listing = JSON.stringify(await this.#list(type, signal));
      response.writeHead(200, { 'content-type': 'application/vnd.x.restic.rest.v2' }).end(listing);
    } else if (method === 'GET' || method === 'HEAD') {
      await this.#read({ type, name }, parseRange(request.headers.range), response, signal);
    } else {
      await this.#change({ type, name }, request, signal);
      response.end();
    }
    // Lock requests do not count as progress, because restic renews its lock even while it is stuck.
    if (type !== 'locks') this.#onProgress();
  }

  /** Lists files, and buffers locks: restic would retry for a minute to read a lock that has since been removed. */
  async #list(type: FileType, signal: AbortSignal): Promise<readonly object[]> {
    const files = await this.#files.list(type, signal);
    if (type !== 'locks') return files;
    this.#listedLocks.clear();
    for (const { name } of files.filter(({ size }) => size <= maxLockBytes)) {
      const chunks = await this.#files.open({ type, name }, signal);
      if (chunks !== undefined) this.#listedLocks.set(name, await Array.fromAsync(chunks));
    }
    return files.filter(({ name }) => this.#listedLocks.has(name));
  }

  async #read(
    file: RepositoryFile,
    range: ByteRange | undefined,
    response: ServerResponse,
    signal: AbortSignal,
  ): Promise<void> {
    const listed =
      file.type === 'locks' && range === undefined ? this.#listedLocks.get(file.name) : undefined;
    const chunks = listed ?? (await this.#packs.open(file, signal, range));
    if (chunks === undefined && this.#access !== 'create' && ['config', 'data', 'index'].includes(file.type))
      throw new MissingFileError(`${this.#files.describe(file)} is missing`);
    if (chunks === undefined) return void response.writeHead(404).end();
    const held: Uint8Array[] = [];
    let sizeBytes = 0;
    for await (const chunk of chunks) {
      held.push(chunk);
      sizeBytes += chunk.length;
      if (sizeBytes > maxFileBytes)
        throw new Error(`${this.#files.describe(file)} is too large for a file of restic`);
    }
    response.writeHead(range === undefined ? 200 : 206, { 'content-length': sizeBytes });
    for (const chunk of held) response.write(chunk);
    response.end();
  }

  async #change(file: RepositoryFile, request: IncomingMessage, signal: AbortSignal): Promise<void> {
    const { type, name } = file;
    const isRemoval = request.method === 'DELETE';
    if (!this.#allows(file, isRemoval))
      throw new Error(`restic may not change ${this.#files.describe(file)}`);
    // Lock renewals are checked too, so that a process whose lock a later backup has removed cannot continue with a new one.
    if (this.locks.size > 0 && !(isRemoval && type === 'locks')) await this.#requireLock(signal);
    if (isRemoval) {
      if (type === 'locks') this.locks.delete(name);
      return this.#files.remove(file, signal);
    }
    if (type === 'data' && this.#access === 'append') await this.#files.requireSpace();
    await this.#files.write(file, request, signal);
    if (type === 'locks') this.locks.add(name);
    else this.addedBytes += Number(request.headers['content-length'] ?? 0);
    if (type === 'snapshots') this.snapshot = name;
  }

  #allows({ type, name }: RepositoryFile, isRemoval: boolean): boolean {
    if (this.#access === 'read') return false;
    if (type === 'config' || type === 'keys') return this.#access === 'create';
    if (type === 'locks') return !isRemoval || this.locks.has(name);
    return this.locks.size > 0 && (!isRemoval || this.#access === 'prune');
  }

  /** Throws if restic's lock is gone, so that a member that was paused cannot keep pruning while another one writes. */
  async #requireLock(signal: AbortSignal): Promise<void> {
    // Iterate over the set itself, not a copy: a renewal during the loop adds the new lock before it removes the old one.
    for (const name of this.locks) if (await this.#files.has({ type: 'locks', name }, signal)) return;
    throw new Error('the lock of the repository was removed: a later backup has taken over');
  }
}

function parseRange(header = ''): ByteRange | undefined {
  const [, first, last] = /^bytes=(\d+)-(\d+)?$/.exec(header) ?? [];
  if (first === undefined || header === 'bytes=0-') return undefined;
  return { start: Number(first), end: last === undefined ? undefined : Number(last) + 1 };
}
