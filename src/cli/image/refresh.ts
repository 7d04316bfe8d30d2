import { randomUUID } from 'node:crypto';
import { findCondition } from '../../api/conditions.ts';
import { images } from '../../api/generated/resources.ts';
import { isRefreshWanted } from '../../api/image/image-source.ts';
import { watchUntil } from '../../runtime/watch-until.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { waitForImage } from './fetch-image.ts';
import { getImage } from './image-access.ts';

/** Makes the cluster check for a newer version now, and waits for the result. */
export async function refreshImage(connection: ClusterConnection, word: string): Promise<void> {
  const { clusterApi, signal } = connection;
  const { metadata } = await waitForImage(connection, await getImage(connection, word));
  await clusterApi.mergePatch(images, metadata, { spec: { refresh: randomUUID() } }, {}, signal);
  let told = '';
  await watchUntil(connection, images, metadata, async (seen) => {
    const image = seen ?? (await getImage(connection, metadata.name));
    const { reason, message = '' } = findCondition(image.status, 'UpToDate') ?? {};
    if (!isRefreshWanted(image)) {
      if (reason === 'UpdateFailed') throw new Error(`image "${metadata.name}" was not updated: ${message}`);
      console.error(
        `image "${metadata.name}" ${reason === 'Updated' ? 'was updated' : 'is up to date'}: ${message}`,
      );
      return true;
    }
    if (reason === 'Updating' && message !== told) console.error(message);
    told = message;
    return undefined;
  });
}
