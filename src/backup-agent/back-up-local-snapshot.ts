import { hasFeature } from '../api/cluster/features.ts';
import { clusters } from '../api/generated/resources.ts';
import type { Snapshot } from '../api/generated/snapshot.ts';
import { clusterName, defaultNamespace } from '../api/names.ts';
import { nameResticFile } from '../backup/backup-index.ts';
import { canJail } from '../backup/jail.ts';
import { saveContent, type SavedContent, type SaveProgressOptions } from '../backup/restic/save-content.ts';
import type { Clock } from '../base/clock.ts';
import type { Host } from '../hostagent/host/host.ts';
import { openSnapshotContent } from '../hostagent/snapshot/open-content.ts';
import { findVolumePool } from '../hostagent/host/find-volume-pool.ts';
import { estimateSize } from '../hostagent/storage/transfer/transfer-progress.ts';
import type { VolumeSource } from '../hostagent/storage/transfer/volume-transfer.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';
import { type IncrementalSaveRequest, saveDiskIncrementally } from './save-disk-incrementally.ts';

interface SavingDeps {
  readonly clock: Clock;
  readonly clusterApi: ClusterApi;
  readonly host: Host;
}

/** Saves a snapshot of this member: in pieces if its pool can tell what has changed, and otherwise as one tarball. */
export async function backUpLocalSnapshot(
  deps: SavingDeps,
  snapshot: Snapshot,
  order: Pick<IncrementalSaveRequest, 'label' | 'repository' | 'warn'>,
  transfer: SaveProgressOptions,
): Promise<SavedContent> {
  const { clock, clusterApi, host } = deps;
  const { signal } = transfer;
  const subject = { ...snapshot.spec.of, namespace: snapshot.metadata.namespace ?? defaultNamespace };
  const content = await openSnapshotContent(host, clusterApi, { snapshot, packing: 'stable' }, signal);
  const { metadata, place } = content;
  const { driver, pool } = await findVolumePool(host, place.volume);
  await using tracked = (await allowsPieces(deps, signal))
    ? await driver.openTracked?.(pool, place, signal)
    : undefined;
  if (tracked !== undefined) {
    const disk = { snapshot: tracked, metadata, pool: pool.name, volume: place.volume };
    const file = nameResticFile(subject, '.pieces');
    const saved = await saveDiskIncrementally(
      { ...order, ...disk, file, workDirectory: host.places.restic },
      transfer,
    );
    if (saved !== undefined) return { ...saved, metadataBytes: metadata.length };
  }
  const source: VolumeSource = (call, until) => driver.send(pool, { volume: place.volume, call }, until);
  using size = estimateSize(clock, source, place.snapshot);
  const onProgress = (sizeBytes?: number): void => transfer.onProgress(sizeBytes, size.read());
  const chunks = await content.open(signal);
  const saving = { label: order.label, file: nameResticFile(subject), chunks, headBytes: metadata.length };
  const saved = await saveContent(order.repository, saving, { signal, onProgress }).finally(() =>
    chunks.destroy(),
  );
  return { ...saved, metadataBytes: metadata.length };
}

async function allowsPieces({ clusterApi }: SavingDeps, signal: AbortSignal): Promise<boolean> {
  const cluster = await clusterApi.get(clusters, { name: clusterName }, signal);
  return hasFeature(cluster?.status, 'changeTracking') && (await canJail());
}
