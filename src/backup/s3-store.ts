import { Readable } from 'node:stream';
import { S3mini, type UploadPart } from 's3mini';
import { ignoreCodes, systemCodeOf } from '../base/system-code-of.ts';
import { createS3Fetch } from './s3-fetch.ts';
import { openObjectLock } from './s3-object-lock.ts';
import { splitIntoParts } from './s3-parts.ts';
import type { BucketAccess, ByteRange, Chunks, BackupStore } from './backup-store.ts';
import { withS3Retries, statusOf } from './s3-retry.ts';
import { defaultRegion } from './s3-sign.ts';

interface ListOptions {
  readonly delimiter?: string;
  readonly versions?: true;
}

type VersionQuery = Partial<Record<'versionId', string>>;

const abortLimitMs = 30_000;

/** `place` is `https://HOST/BUCKET`, optionally followed by a directory. */
export function openS3Store(place: string, access: BucketAccess): BackupStore {
  const { accessKeyId, secretAccessKey, region = defaultRegion, sessionToken = '' } = access;
  // Checked here, because the error of an invalid header would quote the token.
  if (/[^!-~]/.test(sessionToken))
    throw new Error('the session token has spaces or characters outside ASCII');
  const { origin, pathname } = new URL(place);
  const [bucket, ...directories] = pathname.split('/').filter((part) => part !== '');
  if (bucket === undefined) throw new Error(`${place} has no bucket name: write https://HOST/BUCKET`);
  const root = directories.map((directory) => `${decodeURIComponent(directory)}/`).join('');
  const connect = (signal: AbortSignal): S3mini =>
    new S3mini({
      accessKeyId,
      secretAccessKey,
      region,
      endpoint: `${origin}/${bucket}`,
      fetch: createS3Fetch(access, signal),
    });
  async function listObjects(prefix: string, options: ListOptions, signal: AbortSignal) {
    const found = await withS3Retries(
      () => connect(signal).listObjects('/', prefix, undefined, { ...options }),
      signal,
    );
    if (found === null)
      throw Object.assign(new Error(`${origin} has no bucket ${bucket ?? ''}: create it first`), {
        status: 404,
      });
    return found;
  }
  async function list(prefix: string, options: ListOptions, signal: AbortSignal) {
    const found = await listObjects(prefix, options, signal);
    return found.map(({ Key, Size }) => ({ path: Key.slice(prefix.length), sizeBytes: Size }));
  }
  async function open(path: string, query: VersionQuery, signal: AbortSignal, range?: ByteRange) {
    const key = root + path;
    if (range !== undefined)
      return withS3Retries(() => readRange(connect(signal), key, range, query), signal);
    return (
      (await withS3Retries(() => connect(signal).getObjectResponse(key, query), signal))?.body ?? undefined
    );
  }
  return {
    versions: {
      ...openObjectLock({ origin, bucket, root }, access),
      list: async (directory, signal) =>
        (await listObjects(`${root}${directory}/`, { versions: true }, signal))
          .filter(({ IsDeleteMarker }) => IsDeleteMarker !== true)
          .map(({ Key, Size, VersionId = 'null', IsLatest = false, LastModified }) => ({
            path: Key.slice(root.length),
            versionId: VersionId,
            sizeBytes: Size,
            isCurrent: IsLatest,
            writtenMs: LastModified.getTime(),
          })),
      open: ({ path, versionId }, signal, range) => open(path, { versionId }, signal, range),
    },
    listDirectories: async (signal) =>
      (await list(root, { delimiter: '/' }, signal)).flatMap(({ path }) =>
        path.endsWith('/') ? path.slice(0, -1) : [],
      ),
    listTree: (directory, signal) => list(`${root}${directory}/`, {}, signal),
    write: (directory, file, chunks, signal) =>
      upload(connect, `${root}${directory}/${file}`, chunks, signal),
    open: (directory, file, signal, range) => open(`${directory}/${file}`, {}, signal, range),
    async remove(directory, file, signal) {
      await withS3Retries(() => connect(signal).deleteObject(`${root}${directory}/${file}`), signal);
    },
  };
}

/** Reads all of it here, so that a connection that breaks in the middle is retried. A range is at most one pack of restic. */
async function readRange(
  bucket: S3mini,
  key: string,
  { start, end }: ByteRange,
  query: VersionQuery,
): Promise<Chunks | undefined> {
  const response = await bucket
    .getObjectRaw(key, false, start, end, query)
    .catch(ignoreCodes('NoSuchKey', 'NoSuchVersion'))
    .catch((error: unknown) => {
      // The file is truncated. That is for restic to report as damage, and not a failure of the destination.
      if (statusOf(error) === 416) return new Response();
      throw error;
    });
  if (response === undefined) return undefined;
  const bytes = Buffer.from(await response.arrayBuffer());
  // A server may ignore the range.
  return Readable.from([response.status === 206 ? bytes : bytes.subarray(start, end)]);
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
  let sizeBytes = 0;
  try {
    for await (const { bytes, isLast } of splitIntoParts(chunks)) {
      if (uploadId === undefined && isLast) {
        await (await withS3Retries(() => bucket.putObject(key, bytes), signal)).body?.cancel();
        return;
      }
      const id = (uploadId ??= await withS3Retries(() => bucket.getMultipartUploadId(key), signal));
      parts.push(await withS3Retries(() => uploadPart(bucket, key, id, bytes, parts.length + 1), signal));
      sizeBytes += bytes.length;
    }
    await withS3Retries(() => bucket.completeMultipartUpload(key, uploadId ?? '', parts), signal).catch(
      async (error: unknown) => {
        // An earlier attempt, whose answer was lost, may have completed the upload.
        const stored =
          systemCodeOf(error) === 'NoSuchUpload' && (await bucket.getContentLength(key).catch(() => 0));
        if (stored !== sizeBytes) throw error;
      },
    );
  } catch (error) {
    // Abort the upload, or its parts would be kept and billed although no listing shows them.
    if (uploadId !== undefined)
      await connect(AbortSignal.timeout(abortLimitMs))
        .abortMultipartUpload(key, uploadId)
        .catch(() => undefined);
    throw error;
  }
}

async function uploadPart(
  bucket: S3mini,
  key: string,
  id: string,
  bytes: Buffer,
  number: number,
): Promise<UploadPart> {
  const part = await bucket.uploadPart(key, id, bytes, number);
  if (part.etag === '') throw new Error(`S3 returned no ETag for part ${number}`);
  return part;
}
