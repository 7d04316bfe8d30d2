import { createHash, randomUUID } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { mkdir, open, readdir, readFile, rename, rm, type FileHandle } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import type { Image } from '../../api/generated/image.ts';
import { diskHeaderBytes } from '../../api/image/disk-format.ts';
import { batchChunks } from '../../base/batch-chunks.ts';
import { replaceFile } from '../../base/replace-file.ts';
import { systemCodeOf } from '../../base/system-code-of.ts';
import type { CommandRunner } from '../exec/command.ts';
import { HostError, hostErrorFrom, isHostError } from '../exec/host-error.ts';
import { listDirectory } from '../exec/list-directory.ts';
import type { VolumeImage } from '../storage/driver.ts';
import { isHostFailure } from './is-host-failure.ts';
import { checkMetadataBoundary, type ImageFiles } from './check-metadata-boundary.ts';
import { detectCompression } from './compression.ts';
import { draftPrefix, requireSpace } from './image-drafts.ts';
import { readImageMetadata, type ImageMetadata } from './image-metadata.ts';
import { checkDisk } from '../storage/content/unpack-disk.ts';

/** A complete, verified image. */
export interface StoredImage extends ImageMetadata {
  /** `sha256:` and 64 hex digits. */
  readonly digest: string;
  readonly sizeBytes: number;
  /** For a split image, the size of the metadata file. */
  readonly metadataBytes?: number;
  /** The instance type of a unified tarball, derived from the name of its root. */
  readonly type?: Image['spec']['type'];
  readonly file: VolumeImage;
}

export interface ImageContent {
  readonly stream: Readable;
  /** The total size. */
  readonly sizeBytes: number;
}

/** This member's images, by digest. Stored content is verified and immutable. */
export interface ImageStore {
  find(digest: string): Promise<StoredImage | undefined>;
  /** Opens the content at that offset, for another member. Returns undefined if it is missing. */
  open(digest: string, fromBytes?: number): Promise<ImageContent | undefined>;
  list(): Promise<readonly string[]>;
  /**
   * Reads the whole stream, verifies it and stores it. Without `wantedDigest`, any digest is accepted. The stream is read even
   * if the content is already stored, because knowing a digest must not give access to another tenant's image.
   */
  add(content: ContentSource, wantedDigest: string | undefined, signal: AbortSignal): Promise<StoredImage>;
  /** Like `add`, for a digest that the API vouches for. Concurrent calls for one digest share the first one's stream. */
  fetch(content: ContentSource, digest: string, signal: AbortSignal): Promise<StoredImage>;
  remove(digest: string): Promise<void>;
  /** Removes the files of interrupted `add` calls. Call it before the first `add`. */
  removeLeftovers(): Promise<void>;
}

export interface ContentSource {
  readonly open: (signal: AbortSignal) => Promise<Readable>;
  /** A file or member name, for messages. */
  readonly description: string;
  /** See `StoredImage`. The content is the two files concatenated. */
  readonly metadataBytes?: number | undefined;
  /** Called with the size so far; throws to end the download. */
  readonly checkSize?: (sizeBytes: number) => void;
}

export interface ImageStoreDeps {
  readonly commands: CommandRunner;
  readonly directory: string;
  /** Stores content under the wanted digest without verifying it, so that a placeholder can stand for a pinned image. */
  readonly holdsPlaceholders?: true;
}

/** Omits the path, because the data directory may be moved. */
type Manifest = Omit<StoredImage, 'file'> & Pick<VolumeImage, 'compression'>;

/** The metadata assumed for a plain cloud image, which has none. VMs are supported only on x86_64. */
const ofPlainDisk: ImageMetadata = { architecture: 'x86_64', properties: {} };

const contentFile = 'image';
const metadataFile = 'metadata';
const manifestFile = 'manifest.json';
const lookAfterBytes = 64 * 1024 * 1024;
const digestPattern = /^sha256:([0-9a-f]{64})$/;

export function createImageStore(deps: ImageStoreDeps): ImageStore {
  const { directory } = deps;
  const underway = new Map<string, Promise<StoredImage>>();
  const pathOf = (digest: string): string => pathIn(directory, digest);

  async function find(digest: string): Promise<StoredImage | undefined> {
    try {
      const manifest = await readFile(join(pathOf(digest), manifestFile), 'utf8');
      return fromManifest(pathOf(digest), JSON.parse(manifest) as Manifest); // this module wrote the file
    } catch (error) {
      if (systemCodeOf(error) === 'ENOENT') return undefined;
      throw hostErrorFrom(error, `reading image ${digest}`);
    }
  }

  return {
    find,

    async open(digest, fromBytes = 0) {
      if (!digestPattern.test(digest)) return undefined;
      const image = await find(digest);
      if (image === undefined) return undefined;
      // The files are opened before the response begins, because the image may be removed while it is read.
      const names = image.metadataBytes === undefined ? [contentFile] : [metadataFile, contentFile];
      const files = await Promise.all(names.map((name) => open(join(pathOf(digest), name), 'r')));
      const starts = [fromBytes, Math.max(0, fromBytes - (image.metadataBytes ?? 0))];
      return {
        stream: Readable.from(readAll(files, starts), { objectMode: false }),
        sizeBytes: image.sizeBytes,
      };
    },

    async list() {
      const names = await listDirectory(directory);
      // Filters out lost+found, which exists if a disk is mounted here.
      return names.map((name) => `sha256:${name}`).filter((digest) => digestPattern.test(digest));
    },

    add: (source, wantedDigest, signal) => receive(deps, source, wantedDigest, find, signal),

    async fetch(source, digest, signal) {
      const known = underway.get(digest);
      if (known !== undefined) return known;
      const receiving = (async () =>
        (await find(digest)) ?? (await receive(deps, source, digest, find, signal)))();
      // The download is registered before any await, so that the next caller sees it.
      underway.set(digest, receiving);
      return receiving.finally(() => underway.delete(digest));
    },

    remove: (digest) => removeImage(directory, digest),

    async removeLeftovers() {
      await mkdir(directory, { recursive: true, mode: 0o700 });
      for (const name of await readdir(directory)) {
        if (name.startsWith(draftPrefix)) await rm(join(directory, name), { recursive: true, force: true });
      }
    },
  };
}

type Find = ImageStore['find'];

async function receive(
  deps: ImageStoreDeps,
  source: ContentSource,
  wantedDigest: string | undefined,
  find: Find,
  signal: AbortSignal,
): Promise<StoredImage> {
  const draft = join(deps.directory, `${draftPrefix}${randomUUID()}`);
  await mkdir(draft, { recursive: true, mode: 0o700 });
  try {
    const { metadataBytes } = source;
    const content = await source.open(signal);
    const { digest: actual, sizeBytes } = await writeAndDigest(content, draft, source, signal);
    const digest = deps.holdsPlaceholders ? (wantedDigest ?? actual) : actual;
    if (wantedDigest !== undefined && digest !== wantedDigest) {
      throw new HostError(
        'NotSupported',
        `checking ${source.description}: its digest is ${digest}, expected ${wantedDigest}`,
      );
    }
    const known = await find(digest);
    if (
      known !== undefined &&
      (known.metadataBytes === metadataBytes || (await isSound(deps, known, signal)))
    )
      return known;
    const start = await buffer(createReadStream(join(draft, contentFile), { end: diskHeaderBytes - 1 }));
    const compression = detectCompression(start);
    if (compression === 'disk') checkDisk(start);
    const described = join(draft, metadataBytes === undefined ? contentFile : metadataFile);
    const metadata =
      compression === 'disk' && metadataBytes === undefined
        ? ofPlainDisk
        : await readImageMetadata(deps.commands, described, signal).catch((error: unknown) => {
            if (!(error instanceof HostError) || error.failed?.exitCode === undefined) throw error;
            if (isHostFailure(error.failed.stderrTail)) throw error;
            const [said = ''] = error.failed.stderrTail.split('\n');
            throw new HostError(
              'NotSupported',
              `reading ${source.description}: it is damaged, or not an archive with a metadata.yaml: ${said}`,
            );
          });
    const type =
      metadata === ofPlainDisk
        ? undefined
        : await checkMetadataBoundary(deps.commands, listFiles(draft, metadataBytes), signal);
    if (type === undefined && metadata !== ofPlainDisk && metadataBytes === undefined)
      throw new HostError(
        'NotSupported',
        `reading ${source.description}: it has only an image's metadata; import it together with the file of its root`,
      );
    const manifest: Manifest = {
      digest,
      sizeBytes,
      ...metadata,
      compression,
      ...(metadataBytes === undefined ? {} : { metadataBytes }),
      ...(type && { type }),
    };
    await replaceFile(join(draft, manifestFile), JSON.stringify(manifest));
    const target = pathIn(deps.directory, digest);
    if (known !== undefined) await removeImage(deps.directory, digest);
    await rename(draft, target).catch(async (error: unknown) => {
      // A concurrent import may have stored the same content.
      if ((await find(digest)) === undefined) throw error;
    });
    return fromManifest(target, manifest);
  } finally {
    await rm(draft, { recursive: true, force: true });
  }
}

/** Earlier releases accepted some splits that spoil an image. Such content gives way to the same bytes with the right split. */
async function isSound(
  { commands, directory }: ImageStoreDeps,
  { digest, metadataBytes }: StoredImage,
  signal: AbortSignal,
): Promise<boolean> {
  if (metadataBytes === undefined) return true;
  try {
    await checkMetadataBoundary(commands, listFiles(pathIn(directory, digest), metadataBytes), signal);
    return true;
  } catch (error) {
    if (isHostError(error, 'NotSupported')) return false;
    throw error;
  }
}

function listFiles(directory: string, metadataBytes: number | undefined): ImageFiles {
  const metadata = metadataBytes === undefined ? undefined : join(directory, metadataFile);
  return { metadata, content: join(directory, contentFile) };
}

async function removeImage(directory: string, digest: string): Promise<void> {
  // Renamed first, so that a partly deleted image is never found.
  const doomed = join(directory, `${draftPrefix}${randomUUID()}`);
  try {
    await rename(pathIn(directory, digest), doomed);
  } catch (error) {
    if (systemCodeOf(error) === 'ENOENT') return;
    throw hostErrorFrom(error, `deleting image ${digest}`);
  }
  await rm(doomed, { recursive: true, force: true });
}

function fromManifest(directory: string, { compression, ...image }: Manifest): StoredImage {
  const path = join(directory, contentFile);
  const isBare = image.metadataBytes !== undefined;
  const hasDiskFile = image.type === 'virtual-machine';
  return {
    ...image,
    file: { path, compression, ...(isBare && { isBare }), ...(hasDiskFile && { hasDiskFile }) },
  };
}

async function* readAll(files: readonly FileHandle[], starts: readonly number[]): AsyncGenerator<Buffer> {
  try {
    for (const [at, file] of files.entries())
      yield* file.createReadStream({ start: starts[at] }) as AsyncIterable<Buffer>;
  } finally {
    for (const file of files) await file.close();
  }
}

/** Rejects a malformed digest, which could name another directory. */
function pathIn(directory: string, digest: string): string {
  const hex = digestPattern.exec(digest)?.[1];
  if (hex === undefined) throw new HostError('NotSupported', `using "${digest}" as a digest`);
  return join(directory, hex);
}

/**
 * Hashes the bytes as it writes them, so the file need not be read again for verification. The first
 * `metadataBytes` go into a separate file.
 */
async function writeAndDigest(
  content: Readable,
  directory: string,
  { metadataBytes = 0, checkSize }: ContentSource,
  signal: AbortSignal,
): Promise<{ readonly digest: string; readonly sizeBytes: number }> {
  const hash = createHash('sha256');
  let sizeBytes = 0;
  let spaceBytes = 0;
  await using metadata =
    metadataBytes === 0 ? undefined : await open(join(directory, metadataFile), 'w', 0o600);
  // World-readable, because unpacking programs run as a container's root and reopen the file. Its directory is private.
  await using rest = await open(join(directory, contentFile), 'w', 0o644);
  await pipeline(
    content,
    async (chunks: AsyncIterable<Buffer>) => {
      for await (const chunk of batchChunks(chunks)) {
        checkSize?.(sizeBytes + chunk.length);
        if (spaceBytes < chunk.length) spaceBytes = Math.min(await requireSpace(directory), lookAfterBytes);
        spaceBytes -= chunk.length;
        hash.update(chunk);
        const head = Math.max(0, Math.min(chunk.length, metadataBytes - sizeBytes));
        if (head > 0) await metadata?.appendFile(chunk.subarray(0, head));
        if (head < chunk.length) await rest.appendFile(chunk.subarray(head));
        sizeBytes += chunk.length;
      }
    },
    { signal },
  );
  await metadata?.sync();
  await rest.sync();
  return { digest: `sha256:${hash.digest('hex')}`, sizeBytes };
}
