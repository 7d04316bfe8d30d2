import type { Instance } from '../../api/generated/instance.ts';
import { snapshots } from '../../api/generated/resources.ts';
import { standbyLabel } from '../../api/storage/snapshot-names.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { locateSnapshot } from '../storage/locate-snapshot.ts';
import { type VolumeOffer, type VolumeSource, readOffer } from '../storage/transfer/volume-transfer.ts';

/** Leaves out the snapshots of a standby copy in progress, which the move abandons. They would be sent in full, or vanish meanwhile. */
export async function readMoveOffer(
  { clusterApi }: { readonly clusterApi: Pick<ClusterApi, 'list'> },
  carrier: Instance | undefined,
  source: VolumeSource,
  signal: AbortSignal,
): Promise<VolumeOffer> {
  if (carrier?.spec.standby === undefined) return readOffer(source, signal);
  const { namespace = 'default' } = carrier.metadata;
  // Listed first, because an object outlasts its snapshot in the pool.
  const { items } = await clusterApi.list(snapshots, { namespace, labelSelector: standbyLabel }, signal);
  const abandoned = new Set(items.map((snapshot) => locateSnapshot(snapshot)?.snapshot));
  const offer = await readOffer(source, signal);
  return { ...offer, snapshots: offer.snapshots.filter((name) => !abandoned.has(name)) };
}
