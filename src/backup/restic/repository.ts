import { basename } from 'node:path';
import { text } from 'node:stream/consumers';
import { isRepositoryName } from '../backup-index.ts';
import type { BackupStore, Chunks } from '../backup-store.ts';
import type { BackupKey } from '../encryption.ts';
import type { ResticLaunchOptions } from './launch-restic.ts';
import { BlobStore } from './read/blob-store.ts';
import { readSnapshot, type SnapshotFile } from './read/read-snapshot.ts';
import { RepositoryFiles } from './repository-files.ts';
import { MissingFileError, RestSession, type RepositoryAccess } from './rest-session.ts';
import { ResticError, runRestic, type ResticCommand } from './run-restic.ts';

export interface RepositoryLocation {
  readonly backupStore: BackupStore;
  readonly key: BackupKey | undefined;
  /** Where a member keeps restic's cache. */
  readonly workDirectory?: string | undefined;
}

/** Each operation calls `onProgress` as data moves, and has no deadline of its own. */
export interface ResticOperationOptions {
  readonly signal: AbortSignal;
  readonly onProgress?: (() => void) | undefined;
}

interface SnapshotTags {
  readonly backup: string;
  readonly host: string;
  readonly parent?: string | undefined;
}

interface Saved {
  readonly snapshot: string;
  readonly addedBytes: number;
}

interface Started {
  readonly session: RestSession;
  readonly output: Chunks;
}

/** The documented password of backups without an encryption key, because restic requires one. */
const keylessPassword = 'muster';
const forgetAtOnce = 5_000;

/** How many repositories are checked, pruned or listed at once. */
export const repositoriesAtOnce = 3;

/** A restic repository in a directory of the destination. Each file in it is a snapshot, tagged with the ID of its backup. */
export class Repository {
  readonly files: RepositoryFiles;
  readonly #place: RepositoryLocation;
  readonly #password: string;
  #blobs: BlobStore | undefined;

  constructor(place: RepositoryLocation, name: string) {
    if (!isRepositoryName(name)) throw new Error(`${JSON.stringify(name)} is not the name of a repository`);
    this.files = new RepositoryFiles(place.backupStore, name);
    this.#place = place;
    this.#password = place.key?.identity ?? keylessPassword;
  }

  async create(work: ResticOperationOptions): Promise<void> {
    await this.#run('create', ['init', '--repository-version=2'], work);
  }

  async save(
    { file, ...tags }: SnapshotTags & { readonly file: string },
    input: Chunks,
    work: ResticOperationOptions,
  ): Promise<Saved> {
    const args = [...listBackupArgs(tags), '--stdin', `--stdin-filename=${file}`];
    const { session, output } = this.#start('append', args, work, { input });
    await text(output);
    const { snapshot, addedBytes } = session;
    if (snapshot === undefined) throw new Error('restic wrote no snapshot');
    return { snapshot, addedBytes };
  }

  /** Saves a directory, and reads only the files whose size or mtime differs in the parent. The output is the mounter's. */
  saveMounted(
    tags: SnapshotTags,
    mounter: NonNullable<ResticLaunchOptions['mounter']>,
    work: ResticOperationOptions,
  ): Started {
    const args = [...listBackupArgs(tags), '--ignore-inode', `/${basename(mounter.directory)}`];
    return this.#start('append', args, work, { mounter });
  }

  /** Reads without restic, whose `dump` is too slow for a restore: see ADR 286. */
  async *read(wanted: SnapshotFile, signal: AbortSignal): AsyncGenerator<Buffer> {
    this.#blobs ??= await BlobStore.open(this.files, this.#password, signal);
    yield* readSnapshot(this.#blobs, wanted, signal);
  }

  /**
   * Checks the structure, and reads the given part of the data. Returns the damage, if any. Rejects if the check cannot run.
   */
  async findDamage(
    [part, parts]: readonly [number, number],
    work: ResticOperationOptions,
  ): Promise<string | undefined> {
    if (!(await this.files.has({ type: 'config', name: 'config' }, work.signal)))
      return `${this.files.name}/config is missing`;
    try {
      await this.#run('read', ['check', '--quiet', `--read-data-subset=${part}/${parts}`], work);
      return undefined;
    } catch (error) {
      if (isDamage(error)) return error.message;
      throw error;
    }
  }

  async listSnapshots({ signal }: ResticOperationOptions): Promise<ReadonlySet<string>> {
    return new Set((await this.files.list('snapshots', signal)).map(({ name }) => name));
  }

  async requireSnapshots(ids: readonly string[], work: ResticOperationOptions): Promise<void> {
    const present = await this.listSnapshots(work);
    const lost = ids.find((id) => !present.has(id));
    if (lost !== undefined)
      throw new MissingFileError(`${this.files.describe({ type: 'snapshots', name: lost })} is missing`);
  }

  /** Removes the snapshots of these backups and those in `also`, except those in `kept`. Their data remains until a prune. */
  async forget(
    backups: readonly string[],
    work: ResticOperationOptions,
    { also = [], kept = [] }: Partial<Record<'also' | 'kept', readonly string[]>> = {},
  ): Promise<void> {
    if (backups.length === 0) return;
    const listing = await this.#run(
      'read',
      ['snapshots', '--json', ...backups.map((id) => `--tag=${id}`)],
      work,
    );
    const tagged = (JSON.parse(listing) as readonly { readonly id: string }[]).map(({ id }) => id); // restic's documented output
    const unused = new Set([...tagged, ...also]).difference(new Set(kept));
    const ids = [...unused.intersection(await this.listSnapshots(work))];
    for (let start = 0; start < ids.length; start += forgetAtOnce)
      await this.#run('prune', ['forget', '--quiet', '--', ...ids.slice(start, start + forgetAtOnce)], work);
  }

  /** `atOnce` is the number of prunes that share the destination's free space. */
  async prune(work: ResticOperationOptions, atOnce = 1): Promise<void> {
    // Repacking writes before it frees, so it must fit in the free space. Wholly unused packs are removed anyway.
    const freeBytes = (await this.#place.backupStore.measureFreeBytes?.()) ?? Infinity;
    const limit = freeBytes === Infinity ? [] : [`--max-repack-size=${Math.floor(freeBytes / 2 / atOnce)}`];
    await this.#run('prune', ['prune', '--quiet', ...limit], work);
  }

  #run(access: RepositoryAccess, args: readonly string[], work: ResticOperationOptions): Promise<string> {
    return text(this.#start(access, args, work).output);
  }

  #start(
    access: RepositoryAccess,
    words: readonly string[],
    { signal, onProgress = () => undefined }: ResticOperationOptions,
    source: Pick<ResticCommand, 'input' | 'mounter'> = {},
  ): Started {
    const { workDirectory } = this.#place;
    const session = new RestSession(this.files, access, onProgress);
    const args = access === 'read' ? ['--no-lock', ...words] : words;
    // Reads bypass restic's cache, which would hide damage at the destination.
    const cache = access === 'read' ? undefined : workDirectory;
    return {
      session,
      output: runRestic(
        { files: this.files, session, args, password: this.#password, workDirectory: cache, ...source },
        signal,
      ),
    };
  }
}

function listBackupArgs({ backup, host, parent }: SnapshotTags): readonly string[] {
  // --force skips the search for a parent, which reads every snapshot.
  return [
    'backup',
    '--quiet',
    parent === undefined ? '--force' : `--parent=${parent}`,
    `--tag=${backup}`,
    `--host=${host}`,
  ];
}

function isDamage(error: unknown): error is Error {
  return error instanceof ResticError || error instanceof MissingFileError;
}
