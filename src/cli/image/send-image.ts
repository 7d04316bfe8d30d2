import type { Readable } from 'node:stream';
import { images } from '../../api/generated/resources.ts';
import { importingMemberOf } from '../../api/image/image-source.ts';
import { resourcePath } from '../../api/resource.ts';
import { sendStreamingRequest } from '../../runtime/send-streaming-request.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { waitWithProgress } from '../shared/wait-until-ready.ts';
import { waitForImage } from './fetch-image.ts';
import type { Image } from '../../api/generated/image.ts';

export interface SentImage extends Pick<Image['spec'], 'expiresAt' | 'type'> {
  readonly digest: string;
  readonly annotations?: Readonly<Record<string, string>>;
  /** For a split image, the size of the first file. */
  readonly metadataBytes?: number | undefined;
  readonly open: () => Readable;
  /** The file's name in a member's import directory. */
  readonly file: string;
  /** The member that stores the image. By default the cluster chooses, because tenants cannot list members. */
  readonly member?: string | undefined;
}

/** Uploads local content as an image, and waits until it is usable. Returns the member that stored it and checked its digest. */
export async function sendImage(
  connection: ClusterConnection,
  name: string,
  { annotations, digest, expiresAt, metadataBytes, open, file, member, type }: SentImage,
): Promise<string | undefined> {
  const { clusterApi, endpoint, namespace, signal } = connection;
  const { apiVersion, kind } = images;
  const spec = { source: { file, member }, digest, expiresAt, type };
  const image = await clusterApi.create(
    images,
    {
      apiVersion,
      kind,
      metadata: { name, namespace, ...(annotations && { annotations }) },
      spec,
    },
    signal,
  );
  const query = metadataBytes === undefined ? '' : `?metadataBytes=${metadataBytes}`;
  const path = `${resourcePath(images, { name, namespace })}/content${query}`;
  try {
    await waitWithProgress(connection, images, image, (seen) => importingMemberOf(seen) !== undefined);
    (await sendStreamingRequest(endpoint, { method: 'PUT', path, body: open() }, signal)).resume();
  } catch (error) {
    // Delete the Image, because nothing else would upload the missing content.
    await clusterApi.delete(images, { name, namespace }, {}, signal);
    throw error;
  }
  return importingMemberOf(await waitForImage(connection, image));
}
