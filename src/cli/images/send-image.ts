import type { Readable } from 'node:stream';
import { isTrue } from '../../api/conditions.ts';
import { images, members } from '../../api/generated/resources.ts';
import { resourcePath } from '../../runtime/request.ts';
import { sendContent } from '../../runtime/send-content.ts';
import type { ClusterConnection } from '../cluster-connection.ts';
import { waitForImage } from './fetch-image.ts';
import type { Image } from '../../api/generated/image.ts';

export interface SentImage extends Pick<Image['spec'], 'type'> {
  readonly digest: string;
  readonly annotations?: Readonly<Record<string, string>>;
  /** Of an image that is two files, the size of the first one. */
  readonly metadataBytes?: number | undefined;
  readonly open: () => Readable;
  /** What it is called where somebody would put it by hand. */
  readonly file: string;
  /** Who is to have it; any that is online unless said. */
  readonly member?: string | undefined;
}

/** Makes an image of what is here, and waits until it can be used. Its member checks the digest. */
export async function sendImage(
  connection: ClusterConnection,
  name: string,
  { annotations, digest, metadataBytes, open, file, member, type }: SentImage,
): Promise<void> {
  const { clusterApi, endpoint, namespace, signal } = connection;
  const { apiVersion, kind } = images;
  const spec = { source: { file, member: member ?? (await chooseMember(connection)) }, digest, type };
  const image = await clusterApi.create(
    images,
    { apiVersion, kind, metadata: { name, namespace, ...(annotations && { annotations }) }, spec },
    signal,
  );
  const query = metadataBytes === undefined ? '' : `?metadataBytes=${metadataBytes}`;
  const path = `${resourcePath(images, { name, namespace })}/content${query}`;
  try {
    (await sendContent(endpoint, { method: 'PUT', path, body: open() }, signal)).resume();
  } catch (error) {
    // Nobody else would bring what is missing.
    await clusterApi.delete(images, { name, namespace }, {}, signal);
    throw error;
  }
  await waitForImage(connection, image);
}

export async function chooseMember({ clusterApi, signal }: ClusterConnection): Promise<string> {
  const { items } = await clusterApi.list(members, {}, signal);
  const online = items.filter(({ status }) => isTrue(status, 'Online')).map(({ metadata }) => metadata.name);
  const chosen = online[Math.floor(Math.random() * online.length)];
  if (chosen === undefined) throw new Error('no member is online that could take it');
  return chosen;
}
