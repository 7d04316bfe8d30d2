import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { crc32 } from 'node:zlib';
import type { KnownRange } from '../api/storage/known-range.ts';
import { isJsonObject, parseJson } from '../base/json-object.ts';
import { backupHeaderFormats, type BackupIndex, type BackupHeader, type StoredFile } from './backup-index.ts';
import { describeError } from '../base/describe-error.ts';
import { WrongKeyError, type BackupKey } from './encryption.ts';
import { measureDigestAndSize } from './measure.ts';
import { addHeaderToChecksum } from './pieces-checksum.ts';
import { Repository } from './restic/repository.ts';
import type { Chunks, BackupStore } from './backup-store.ts';

const labelFile = 'backup.json';
const indexFile = 'index.json';
export const storeArchiveName = 'store.tar';
/** Matches every file that Muster writes into a backup's directory, except its summary (`backup.json`, the label). */
const ownFile =
  /^(backup\.json\.part|probe(-[\da-f]+)?(\.part)?|(index\.json|store\.tar|disk-[\da-f-]{36})(\.age)?(\.part)?)$/;
const formats: readonly unknown[] = Object.values(backupHeaderFormats);
const maxLabelBytes = 64 * 1024;
const maxIndexBytes = 256 * 1024 * 1024;

export function nameDiskFile(uid: string): string {
  return `disk-${uid}`;
}

/** Lists the files without which a backup cannot be opened, as paths in the destination. */
export function listOpeningPaths({
  id,
  isEncrypted,
}: Pick<BackupHeader, 'id' | 'isEncrypted'>): readonly string[] {
  return [`${id}/${labelFile}`, `${id}/${indexFile}${isEncrypted ? '.age' : ''}`];
}

/** Checks the fields by which backups are named and ordered. The format implies the others. */
export function isBackupHeader(value: unknown): value is BackupHeader {
  return (
    isJsonObject(value) &&
    formats.includes(value['format']) &&
    ['id', 'startedAt', 'state'].every((field) => typeof value[field] === 'string')
  );
}

/** The files of one backup. */
export class BackupDirectory {
  readonly #backupStore: BackupStore;
  readonly #id: string;
  readonly #key: BackupKey | undefined;
  #repository: Repository | undefined;

  constructor(backupStore: BackupStore, id: string, key?: BackupKey) {
    this.#backupStore = backupStore;
    this.#id = id;
    this.#key = key;
  }

  async write(file: string, chunks: Chunks, signal: AbortSignal): Promise<StoredFile> {
    const measured = measureDigestAndSize(chunks);
    const content = (await this.#key?.encrypt(measured.chunks)) ?? measured.chunks;
    await this.#backupStore.write(this.#id, this.#nameOf(file), content, signal);
    return { file, ...measured.finish() };
  }

  /** Throws at the end of the file if the checksum does not match. A file in restic is fetched only where `known` differs. */
  async *read(
    { file, digest, restic, sizeBytes }: StoredFile,
    signal: AbortSignal,
    known?: KnownRange,
  ): Chunks {
    const damaged = new Error(
      `${this.#id}/${restic ? file : this.#nameOf(file)} is damaged: checksum mismatch`,
    );
    const head = Buffer.from(restic?.head ?? '', 'base64');
    const shifted = known && { ...known, startBytes: known.startBytes - head.length };
    const body = restic
      ? this.openRepository(restic.repository).read(
          { snapshot: restic.snapshot, file, known: shifted },
          signal,
        )
      : await this.#open(file, signal);
    if (restic?.pieces === undefined) {
      const measured = measureDigestAndSize(prepend(head, body));
      yield* measured.chunks;
      if (measured.finish().digest !== digest) throw damaged;
      return;
    }
    let checksum = 0;
    let readBytes = head.length;
    if (head.length > 0) yield head;
    for await (const chunk of body) {
      checksum = crc32(chunk, checksum);
      readBytes += chunk.length;
      yield chunk;
    }
    if (addHeaderToChecksum(checksum, head) !== restic.pieces.crc32 || readBytes !== sizeBytes) throw damaged;
  }

  openRepository(name: string): Repository {
    // Opening one derives its key and loads its index, so the last one is kept.
    if (this.#repository?.files.name !== name)
      this.#repository = new Repository({ backupStore: this.#backupStore, key: this.#key }, name);
    return this.#repository;
  }

  async check(stored: StoredFile, signal: AbortSignal, onChunk?: () => void): Promise<void> {
    for await (const _ of this.read(stored, signal)) onChunk?.();
  }

  async writeIndex(index: BackupIndex, signal: AbortSignal): Promise<void> {
    const bytes = formatJson(index);
    // Rejects an index above the size limit: no restore could read it, and its backup would replace
    // older ones that are readable.
    if (bytes.length > maxIndexBytes)
      throw new Error(
        `the index of the backup exceeds ${maxIndexBytes / 1024 ** 2} MiB; split the schedule with spec.namespaces`,
      );
    await this.check(await this.write(indexFile, Readable.from([bytes]), signal), signal);
  }

  async readIndex(signal: AbortSignal): Promise<BackupIndex> {
    const index = await readJson(await this.#open(indexFile, signal), maxIndexBytes);
    if (
      isJsonObject(index) &&
      isJsonObject(index['store']) &&
      Array.isArray(index['items']) &&
      Array.isArray(index['missing'])
    )
      return index as unknown as BackupIndex; // the fields checked above imply the other fields
    throw new Error(`${this.#id}/${this.#nameOf(indexFile)} is damaged`);
  }

  /** Lists the backup's own files and its restic snapshots, as paths in the destination. */
  listPaths({ store, items }: BackupIndex): readonly string[] {
    const contents = [store, ...items].map(({ file, restic }) =>
      restic ? `${restic.repository}/snapshots/${restic.snapshot}` : `${this.#id}/${this.#nameOf(file)}`,
    );
    return [
      ...new Set([...listOpeningPaths({ id: this.#id, isEncrypted: this.#key !== undefined }), ...contents]),
    ];
  }

  writeLabel(label: BackupHeader, signal: AbortSignal): Promise<void> {
    return this.#backupStore.write(this.#id, labelFile, Readable.from([formatJson(label)]), signal);
  }

  /** Returns undefined for a directory that is not a backup, or is a copy of one under another name. */
  async readLabel(signal: AbortSignal): Promise<BackupHeader | undefined> {
    const chunks = await this.#backupStore.open(this.#id, labelFile, signal);
    const label = chunks && (await readJson(chunks, maxLabelBytes));
    return isBackupHeader(label) && label.id === this.#id ? label : undefined;
  }

  /** Throws if this host cannot write here. */
  async probe(signal: AbortSignal): Promise<void> {
    // Several members probe at once.
    const file = `probe-${randomBytes(6).toString('hex')}`;
    await this.#backupStore.write(this.#id, file, Readable.from([]), signal);
    await this.#backupStore.remove(this.#id, file, signal);
  }

  /** Marks the backup as unfinished. Call it before `remove`, so that an interrupted removal does not look complete. */
  async invalidate(label: BackupHeader, signal: AbortSignal): Promise<void> {
    // A failure is ignored: a full disk rejects even this write, and that is when the removal is needed most.
    await this.writeLabel({ ...label, state: 'Unfinished' }, signal).catch(() => undefined);
  }

  /** Leaves files that Muster has not written. */
  async remove(signal: AbortSignal): Promise<void> {
    const files = (await this.#backupStore.listTree(this.#id, signal))
      .map(({ path }) => path)
      .filter((file) => ownFile.test(file));
    for (const file of [...files, labelFile]) await this.#backupStore.remove(this.#id, file, signal);
  }

  #nameOf(file: string): string {
    return this.#key === undefined ? file : `${file}.age`;
  }

  async #open(file: string, signal: AbortSignal): Promise<Chunks> {
    const name = this.#nameOf(file);
    const chunks = ownFile.test(name) ? await this.#backupStore.open(this.#id, name, signal) : undefined;
    if (chunks === undefined) throw new Error(`${this.#id}/${name} is missing`);
    if (this.#key === undefined) return chunks;
    const plain = await this.#key.decrypt(chunks).catch((cause: unknown) => {
      const isWrongKey = describeError(cause).includes('no identity matched');
      const message = `${this.#id}/${name} cannot be decrypted with this key`;
      throw new (isWrongKey ? WrongKeyError : Error)(message, { cause });
    });
    return failingAs(`${this.#id}/${name} is damaged, or cannot be read`, plain);
  }
}

async function* prepend(head: Buffer, chunks: Chunks): Chunks {
  if (head.length > 0) yield head;
  yield* chunks;
}

async function* failingAs(message: string, chunks: Chunks): Chunks {
  try {
    yield* chunks;
  } catch (cause) {
    throw new Error(message, { cause });
  }
}

function formatJson(content: object): Buffer {
  return Buffer.from(`${JSON.stringify(content, undefined, 2)}\n`);
}

/** Returns undefined for content that is not JSON or is too long. Throws if it cannot be read. */
async function readJson(chunks: Chunks, maxBytes: number): Promise<unknown> {
  const held: Uint8Array[] = [];
  let sizeBytes = 0;
  for await (const chunk of chunks) {
    sizeBytes += chunk.length;
    if (sizeBytes > maxBytes) return undefined;
    held.push(chunk);
  }
  return parseJson(Buffer.concat(held).toString());
}
