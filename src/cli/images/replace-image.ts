import { findCondition } from '../../api/conditions.ts';
import type { Image } from '../../api/generated/image.ts';
import { images } from '../../api/generated/resources.ts';
import { systemClock } from '../../base/clock.ts';
import { mergeDiff } from '../../runtime/commit.ts';
import type { ClusterConnection } from '../cluster-connection.ts';
import { waitUntil } from '../wait-until-ready.ts';

/** Gives an Image the content of a snapshot, as a new version. The old one serves until then, and instances keep their disks. */
export async function replaceImage(
  connection: ClusterConnection,
  existing: Image,
  { source, type }: Pick<Image['spec'], 'source' | 'type'>,
): Promise<void> {
  const { clusterApi, signal } = connection;
  const refresh = new Date(systemClock.now()).toISOString();
  const spec = mergeDiff(existing.spec, { source, type, refresh, description: existing.spec.description });
  const changed = await clusterApi.mergePatch(images, existing.metadata, { spec }, {}, signal);
  const { status } = await waitUntil(
    connection,
    images,
    changed,
    (seen) => seen.status?.refreshed === refresh,
  );
  const result = findCondition(status, 'UpToDate');
  if (result?.status !== 'True')
    throw new Error(`image "${existing.metadata.name}" keeps its old content: ${result?.message ?? ''}`);
}
