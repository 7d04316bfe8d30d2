import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { apiError } from '../api/api-error.ts';
import { findCondition, isTrue } from '../api/conditions.ts';
import { formatTimestamp } from '../api/formats/timestamp.ts';
import type { Image } from '../api/generated/image.ts';
import { images } from '../api/generated/resources.ts';
import { importerOf } from '../api/image/image-source.ts';
import { resourcePath } from '../api/resource.ts';
import { exportedAnnotation } from '../api/storage/snapshot-content.ts';
import { systemClock } from '../base/clock.ts';
import { withQuery } from '../runtime/request.ts';
import { sendContent } from '../runtime/send-content.ts';
import { temporaryMs, waitFor, type Client } from './client.ts';
import type { CreatedObjects } from './created-objects.ts';

export interface StagedDisk extends Pick<Image['spec'], 'digest' | 'type'> {
  /** The member that stores it. The cluster chooses one only if the digest is given. */
  readonly member: string | undefined;
  /** 0 for a VM disk image, which has no metadata. */
  readonly metadataBytes: number;
  /** Absent if another Image on that member already has the content with this digest. */
  readonly content?: AsyncIterable<Buffer>;
}

/** Stores a disk as a temporary Image, whose member verifies the digest, the quota and its free space. */
export async function stageDisk(
  client: Client,
  created: CreatedObjects,
  { digest, type, member, metadataBytes, content }: StagedDisk,
): Promise<Image> {
  const { namespace } = client;
  const { apiVersion, kind } = images;
  const name = `import-${randomBytes(4).toString('hex')}`;
  const metadata = { name, namespace, annotations: { [exportedAnnotation]: 'true' } };
  const expiresAt = formatTimestamp(systemClock.now() + temporaryMs);
  const spec = { source: { file: name, member }, digest, type, expiresAt };
  const image = await created.create(images, { apiVersion, kind, metadata, spec });
  if (content !== undefined) {
    await waitForImporter(client, image);
    await uploadDisk(client, image, metadataBytes, content);
  }
  // `Stalled` is ignored here, because the member reported the file as missing until the upload.
  return waitFor(client, images, image, ({ status }) => isTrue(status, 'Ready'));
}

/** Resolves when the Image has a member that accepts its content. */
export async function waitForImporter(client: Client, image: Image): Promise<void> {
  await waitFor(client, images, image, (seen) => {
    const { reason, message = '' } = findCondition(seen.status, 'Ready') ?? {};
    if (reason === 'MemberNotFound') throw apiError('BadRequest', message);
    return reason !== undefined && importerOf(seen) !== undefined;
  });
}

export async function uploadDisk(
  { endpoint, signal }: Pick<Client, 'endpoint' | 'signal'>,
  { metadata }: Pick<Image, 'metadata'>,
  metadataBytes: number,
  content: AsyncIterable<Uint8Array>,
): Promise<void> {
  const query = metadataBytes === 0 ? {} : { metadataBytes: String(metadataBytes) };
  const path = withQuery(`${resourcePath(images, metadata)}/content`, query);
  const body = Readable.from(content, { objectMode: false });
  (await sendContent(endpoint, { method: 'PUT', path, body }, signal)).resume();
}
