import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { apiError } from '../../api/api-error.ts';
import { findCondition } from '../../api/conditions.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Image } from '../../api/generated/image.ts';
import { images } from '../../api/generated/resources.ts';
import { importingMemberOf } from '../../api/image/image-source.ts';
import { resourcePath, type ObjectName } from '../../api/resource.ts';
import { exportedAnnotation } from '../../api/storage/snapshot-content.ts';
import { systemClock, nowUpperBound } from '../../base/clock.ts';
import { withQuery } from '../../runtime/request.ts';
import { sendStreamingRequest } from '../../runtime/send-streaming-request.ts';
import { isReady, temporaryObjectTtlMs, waitThroughFailures, type Client } from '../client.ts';
import { createWithRestoreMarker, patch, remove, type RestoreJob } from '../restore-job.ts';

/** Sends the content of an Image that is awaiting its upload, or has a client send it. */
export type UploadImageContent = (image: Image) => Promise<void>;

export function describeStagedImage(job: RestoreJob): Readonly<Record<'expiresAt' | 'name', string>> {
  return {
    name: `${job.created === undefined ? 'restore' : 'import'}-${randomBytes(4).toString('hex')}`,
    expiresAt: formatTimestamp(nowUpperBound(job.own.clock ?? systemClock) + temporaryObjectTtlMs),
  };
}

/** Stores a disk as a temporary Image, whose member verifies the digest, the quota and its free space. */
export function stageDisk(
  job: RestoreJob,
  { digest, type }: Pick<Image['spec'], 'digest' | 'type'>,
  /** The member that receives the content. It may be omitted only if the digest is given, and the cluster then chooses one. */
  member: string | undefined,
  fill: UploadImageContent,
  { name, expiresAt } = describeStagedImage(job),
): Promise<Image> {
  const { apiVersion, kind } = images;
  const metadata = { name, namespace: job.user.namespace, annotations: { [exportedAnnotation]: 'true' } };
  const spec = { source: { file: name, member }, digest, type, expiresAt };
  return supplyImage(job, { apiVersion, kind, metadata, spec }, fill);
}

export async function supplyImage(job: RestoreJob, wanted: Image, fill: UploadImageContent): Promise<Image> {
  const image = await createWithRestoreMarker(job, images, wanted);
  await waitThroughFailures(job.own, images, image, (seen) => {
    const { reason, message = '' } = findCondition(seen.status, 'Ready') ?? {};
    if (reason === 'MemberNotFound') throw apiError('BadRequest', message);
    return reason !== undefined && importingMemberOf(seen) !== undefined;
  });
  await fill(image);
  // `Stalled` is ignored here, because the member reported the file as missing until the upload.
  return waitThroughFailures(job.own, images, image, isReady);
}

/**
 * An Image that is still needed expires instead of being deleted: it stays usable, and is deleted after its last user. A
 * failure is ignored, because the Image expires anyway.
 */
export async function releaseImage({ own }: RestoreJob, image: Image, isNeeded = false): Promise<void> {
  const spec = { expiresAt: image.metadata.creationTimestamp };
  await (isNeeded ? patch(own, images, image, { spec }) : remove(own, images, image)).catch(() => undefined);
}

/** `metadataBytes` is 0 for a VM disk image, which has no metadata. */
export async function uploadDisk(
  { endpoint, signal }: Pick<Client, 'endpoint' | 'signal'>,
  { metadata }: { readonly metadata: ObjectName },
  metadataBytes: number,
  content: AsyncIterable<Uint8Array>,
): Promise<void> {
  const query = metadataBytes === 0 ? {} : { metadataBytes: String(metadataBytes) };
  const path = withQuery(`${resourcePath(images, metadata)}/content`, query);
  const body = Readable.from(content, { objectMode: false });
  const sending = sendStreamingRequest(endpoint, { method: 'PUT', path, body }, signal);
  // Report the error of the source, because a damaged source would otherwise look like a lost connection.
  (await sending.catch((error: unknown) => Promise.reject(body.errored ?? (error as Error)))).resume();
}
