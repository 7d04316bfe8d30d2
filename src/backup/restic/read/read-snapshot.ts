import type { KnownRange } from '../../../api/storage/known-range.ts';
import { asObject, parseJson, type JsonObject } from '../../../base/json-object.ts';
import { mebibyte } from '../../../base/sizes.ts';
import { createByteReader, readSome, type ByteReader } from '../../../base/tar/byte-reader.ts';
import { triggerGcForChunk } from '../../../base/trigger-gc-for-chunk.ts';
import { isId, type StoredBlob } from './blob-index.ts';
import type { BlobStore, FetchedBlobs } from './blob-store.ts';
import { isBlob } from './decode.ts';

export interface SnapshotFile {
  readonly snapshot: string;
  /** A file at the top of the snapshot, or a directory, whose files are joined in the order of their names. */
  readonly file: string;
  readonly known?: KnownRange | undefined;
}

interface Wanted {
  readonly blob: StoredBlob;
  /** Set if it need not be fetched. */
  readonly content?: Buffer | undefined;
}

// Reading ahead begins small, because some callers want only the first bytes.
const firstBatchBytes = 128 * 1024;
const maxBatchBytes = 4 * mebibyte;
const maxFetchedBytes = 3 * maxBatchBytes;
/** Content that waits longer survives the garbage collection of the young generation. */
const maxWaitingBytes = 2 * mebibyte;

/** Yields the content, blob by blob. The snapshot's ID vouches for every byte. */
export async function* readSnapshot(
  store: BlobStore,
  { snapshot, file, known }: SnapshotFile,
  parent: AbortSignal,
): AsyncGenerator<Buffer> {
  using stack = new DisposableStack();
  const signal = AbortSignal.any([parent, stack.adopt(new AbortController(), (one) => one.abort()).signal]);
  const { tree } = asObject(await store.readJson({ type: 'snapshots', name: snapshot }, signal));
  const top = (await readTree(store, tree, signal)).find(({ name }) => name === file);
  if (top === undefined) throw new Error(`the snapshot ${snapshot} has no ${file}`);
  const batches = batchBlobs(findKnown(listBlobs(store, top, signal), known, signal));
  const fetching = mapAhead(batches, maxFetchedBytes, async ({ batch }) => {
    const lacking = batch.filter(({ content }) => content === undefined).map(({ blob }) => blob);
    return { batch, fetched: await store.fetch(lacking, signal) };
  });
  for await (const content of mapAhead(listFetched(fetching), maxWaitingBytes, ({ decode }) => decode())) {
    // Half as often as usual, so that few blobs see two collections.
    triggerGcForChunk(content, 0.5);
    yield content;
  }
}

/** Starts the work on later items while the caller uses earlier results. It gets as far ahead as it has come, up to a limit. */
async function* mapAhead<T extends { readonly sizeBytes: number }, R>(
  items: AsyncIterable<T>,
  maxBytes: number,
  work: (item: T) => Promise<R>,
): AsyncGenerator<R> {
  const started: { readonly result: Promise<R>; readonly sizeBytes: number }[] = [];
  let aheadBytes = 0;
  let doneBytes = 0;
  for await (const item of items) {
    const result = work(item);
    // The failure is thrown in its turn, unless the caller stops before.
    result.catch(() => undefined);
    started.push({ result, sizeBytes: item.sizeBytes });
    aheadBytes += item.sizeBytes;
    while (started[0] !== undefined && aheadBytes - started[0].sizeBytes >= Math.min(doneBytes, maxBytes)) {
      const [first] = started.splice(0, 1) as [(typeof started)[number]]; // checked above
      aheadBytes -= first.sizeBytes;
      doneBytes += first.sizeBytes;
      yield await first.result;
    }
  }
  for (const { result } of started) yield await result;
}

async function* listFetched(
  batches: AsyncIterable<{ readonly batch: readonly Wanted[]; readonly fetched: FetchedBlobs }>,
): AsyncGenerator<{ readonly sizeBytes: number; readonly decode: () => Promise<Buffer> }> {
  for await (const { batch, fetched } of batches) {
    using _ = fetched;
    for (const { blob, content } of batch)
      yield { sizeBytes: blob.sizeBytes, decode: async () => content ?? fetched.decode(blob) };
  }
}

async function readTree(store: BlobStore, id: unknown, signal: AbortSignal): Promise<readonly JsonObject[]> {
  const nodes = isId(id) && asObject(parseJson((await store.read(id, signal)).toString()))['nodes'];
  if (nodes === null) return [];
  if (!Array.isArray(nodes)) throw new Error('the snapshot has a malformed tree');
  return nodes.map((node) => asObject(node));
}

/** restic sorts the nodes of a tree by name. */
async function* listBlobs(
  store: BlobStore,
  top: JsonObject,
  signal: AbortSignal,
): AsyncGenerator<StoredBlob> {
  const pending = [top];
  for (let node = pending.pop(); node !== undefined; node = pending.pop()) {
    const { type, subtree, content } = node;
    if (type === 'dir') {
      for (const child of (await readTree(store, subtree, signal)).toReversed()) pending.push(child);
      continue;
    }
    const ids: unknown = content ?? [];
    if (type !== 'file' || !Array.isArray(ids) || !ids.every(isId))
      throw new Error('the snapshot has a malformed file');
    for (const id of ids) yield await store.locate(id, signal);
  }
}

async function* findKnown(
  blobs: AsyncIterable<StoredBlob>,
  known: KnownRange | undefined,
  signal: AbortSignal,
): AsyncGenerator<Wanted> {
  const { startBytes = 0, lengthBytes = 0 } = known ?? {};
  await using chunks = ignoreFailure(known, signal);
  const copy = createByteReader(chunks);
  let atBytes = 0;
  let usedBytes = startBytes;
  for await (const blob of blobs) {
    const endBytes = atBytes + blob.sizeBytes;
    const isInside = atBytes >= startBytes && endBytes <= startBytes + lengthBytes;
    yield { blob, content: isInside ? await readIfSame(copy, atBytes - usedBytes, blob) : undefined };
    if (isInside) usedBytes = endBytes;
    atBytes = endBytes;
  }
}

/** What cannot be read locally is fetched. */
async function* ignoreFailure(known: KnownRange | undefined, signal: AbortSignal): AsyncGenerator<Buffer> {
  try {
    yield* known?.open(signal) ?? [];
  } catch {
    signal.throwIfAborted();
  }
}

async function readIfSame(
  copy: ByteReader,
  skipBytes: number,
  blob: StoredBlob,
): Promise<Buffer | undefined> {
  for await (const _ of readSome(copy, skipBytes));
  const content = Buffer.concat(await Array.fromAsync(readSome(copy, blob.sizeBytes)));
  return isBlob(blob, content) ? content : undefined;
}

async function* batchBlobs(
  wanted: AsyncIterable<Wanted>,
): AsyncGenerator<{ readonly batch: readonly Wanted[]; readonly sizeBytes: number }> {
  const batch: Wanted[] = [];
  let sizeBytes = 0;
  let limitBytes = firstBatchBytes;
  for await (const one of wanted) {
    batch.push(one);
    sizeBytes += one.blob.sizeBytes;
    if (sizeBytes < limitBytes) continue;
    yield { batch: batch.splice(0), sizeBytes };
    sizeBytes = 0;
    limitBytes = Math.min(2 * limitBytes, maxBatchBytes);
  }
  yield { batch, sizeBytes };
}
