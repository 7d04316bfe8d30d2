import { S3mini, type UploadPart } from 's3mini';
import { systemClock } from '../base/clock.ts';
import type { BucketAccess, Chunks, Shelf } from './shelf.ts';

const firstPartBytes = 16 * 1024 * 1024;
// An object has at most 10,000 parts, and its size is not known beforehand: growing so, they hold 1.6 TiB.
const partsOfOneSize = 500;
const retryAfterMs = [1_000, 10_000];
const abortLimitMs = 30_000;

/** `place` is `https://HOST/BUCKET`, perhaps with a folder behind it. */
export function openS3Shelf(place: string, { region = 'us-east-1', ...keys }: BucketAccess): Shelf {
  const { origin, pathname } = new URL(place);
  const [bucket, ...folders] = pathname.split('/').filter((part) => part !== '');
  if (bucket === undefined) throw new Error(`${place} names no bucket: write https://HOST/BUCKET`);
  const root = folders.map((folder) => `${decodeURIComponent(folder)}/`).join('');
  // The library takes no signal but by way of its fetch.
  const connect = (signal: AbortSignal): S3mini =>
    new S3mini({
      ...{ ...keys, region, endpoint: `${origin}/${bucket}` },
      fetch: (url, init) => fetch(url, { ...init, signal, redirect: 'manual' }),
    });
  async function list(prefix: string, signal: AbortSignal): Promise<readonly string[]> {
    const found = await retried(
      () => connect(signal).listObjects('/', prefix, undefined, { delimiter: '/' }),
      signal,
    );
    if (found === null) throw new Error(`${origin} has no bucket ${bucket ?? ''}: make it there`);
    return found.map(({ Key }) => Key.slice(prefix.length));
  }
  return {
    listFolders: async (signal) =>
      (await list(root, signal)).filter((name) => name.endsWith('/')).map((name) => name.slice(0, -1)),
    listFiles: (folder, signal) => list(`${root}${folder}/`, signal),
    write: (folder, file, chunks, signal) => upload(connect, `${root}${folder}/${file}`, chunks, signal),
    async open(folder, file, signal) {
      const response = await retried(
        () => connect(signal).getObjectResponse(`${root}${folder}/${file}`),
        signal,
      );
      return response?.body ?? undefined;
    },
    async remove(folder, file, signal) {
      await retried(() => connect(signal).deleteObject(`${root}${folder}/${file}`), signal);
    },
  };
}

async function upload(
  connect: (signal: AbortSignal) => S3mini,
  key: string,
  chunks: Chunks,
  signal: AbortSignal,
): Promise<void> {
  const bucket = connect(signal);
  const parts: UploadPart[] = [];
  let uploadId: string | undefined;
  try {
    for await (const { bytes, isLast } of cutIntoParts(chunks)) {
      if (uploadId === undefined && isLast) {
        await (await retried(() => bucket.putObject(key, bytes), signal)).body?.cancel();
        return;
      }
      const id = (uploadId ??= await retried(() => bucket.getMultipartUploadId(key), signal));
      parts.push(await retried(() => bucket.uploadPart(key, id, bytes, parts.length + 1), signal));
    }
    await bucket.completeMultipartUpload(key, uploadId ?? '', parts);
  } catch (error) {
    // Its parts would be kept, and paid for, where no listing shows them.
    if (uploadId !== undefined)
      await connect(AbortSignal.timeout(abortLimitMs))
        .abortMultipartUpload(key, uploadId)
        .catch(() => undefined);
    throw error;
  }
}

async function* cutIntoParts(chunks: Chunks): AsyncGenerator<{ bytes: Buffer; isLast: boolean }> {
  let held: Uint8Array[] = [];
  let heldBytes = 0;
  let count = 0;
  for await (const chunk of chunks) {
    if (heldBytes >= firstPartBytes * (1 + Math.floor(count / partsOfOneSize))) {
      yield { bytes: Buffer.concat(held), isLast: false };
      [held, heldBytes, count] = [[], 0, count + 1];
    }
    held.push(chunk);
    heldBytes += chunk.length;
  }
  yield { bytes: Buffer.concat(held), isLast: true };
}

/** Among thousands of requests, S3 fails a few on purpose. What it refuses is not asked again. */
async function retried<T>(ask: () => Promise<T>, signal: AbortSignal): Promise<T> {
  for (const waitMs of retryAfterMs) {
    try {
      return await ask();
    } catch (error) {
      const status = error instanceof Error && 'status' in error ? Number(error.status) : 500;
      if (status < 500 && status !== 429) throw error;
      await systemClock.sleep(waitMs, signal);
    }
  }
  return ask();
}
