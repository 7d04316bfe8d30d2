import { isDeepStrictEqual } from 'node:util';
import { isApiError } from '../../api/api-error.ts';
import { findCondition, isTrue } from '../../api/conditions.ts';
import type { Image } from '../../api/generated/image.ts';
import { imageRemotes, images } from '../../api/generated/resources.ts';
import { formatImageSource, permanentFailureNote } from '../../api/image/image-source.ts';
import {
  nameRemoteImage,
  imageTypeForVmFlag,
  type RemoteImageRef,
} from '../../api/image/remote-image-ref.ts';
import { readyCondition } from '../../api/report-condition.ts';
import { waitUntil, type WaitCheck } from '../../runtime/wait-for.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { createObject } from '../shared/create-object.ts';
import { openProgressLine } from '../shared/progress-line.ts';
import { UsageError } from '../../base/usage-error.ts';
import { requireExisting } from '../instance/shared/require-existing.ts';
import { getImage } from './image-access.ts';

type Connection = Pick<ClusterConnection, 'clusterApi' | 'namespace' | 'signal'>;

/** Makes the cluster fetch a remote's image unless it already has it. Returns the name of the Image. */
export async function requireRemoteImage(
  connection: Connection,
  word: RemoteImageRef,
  name = nameRemoteImage(word),
  keeping: Pick<Image['spec'], 'autoUpdate' | 'cached'> = { autoUpdate: true, cached: true },
): Promise<string> {
  const { clusterApi, namespace, signal } = connection;
  const { remote, alias } = word;
  await requireExisting(connection, namespace, [['remote', imageRemotes, [remote]]]);
  const spec = { source: { remote, alias }, ...imageTypeForVmFlag(word), ...keeping };
  let image = await clusterApi.get(images, { name, namespace }, signal);
  if (image === undefined) {
    console.error(`Fetching ${remote}:${alias}`);
    image = await createObject(connection, images, name, { spec }).catch((error: unknown) => {
      // A concurrent launch has just created it.
      if (isApiError(error, 'AlreadyExists')) return getImage(connection, name);
      throw error;
    });
  }
  if (!isDeepStrictEqual(image.spec.source, spec.source)) {
    throw new UsageError(
      `image "${name}" already comes from ${formatImageSource(image)}; create an Image with another name`,
    );
  }
  // An image that a launch cached is now explicitly requested, so it stops being a cache entry.
  if (keeping.cached !== true)
    await clusterApi.mergePatch(images, image.metadata, { spec: { ...keeping, cached: null } }, {}, signal);
  await waitForImage(connection, image);
  return name;
}

/** Waits until instances can be created from the image, and shows the progress. */
export async function waitForImage(connection: Connection, image: Image): Promise<Image> {
  if (isTrue(image.status, readyCondition)) return image;
  const { name } = image.metadata;
  const source = formatImageSource(image);
  using line = openProgressLine();
  const check: WaitCheck<Image> = (seen) => {
    if (isTrue(seen.status, readyCondition)) return true;
    const { message = '', reason } = findCondition(seen.status, readyCondition) ?? {};
    if (isTrue(seen.status, 'Stalled')) {
      const retry = message.endsWith(permanentFailureNote) ? '' : 'it will be retried; ';
      const advice = `${retry}"muster image delete ${name}" deletes it`;
      throw new Error(`${source}: ${message}; ${advice}`);
    }
    const bytes = seen.status?.members?.find((copy) => copy.byteProgress !== undefined)?.byteProgress;
    if (reason === 'NotImported') line.show(message, bytes);
    return message;
  };
  return await waitUntil(connection, images, image, check, {
    stallMs: Infinity,
    rereads: true,
    explainDeletion: () => new Error(`image "${name}" was deleted during the import`),
  });
}
