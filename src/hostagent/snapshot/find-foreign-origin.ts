import { snapshots } from '../../api/generated/resources.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import { keyInNamespaceOf } from '../../api/resource.ts';
import type { InstanceRecords } from '../storage/instance-records.ts';
import type { RecordStore } from '../shared/record-store.ts';
import type { SnapshotRef } from '../storage/driver.ts';
import type { OpenLinkedClusterDisk, RemoteSource } from '../instance/disk/remote-source.ts';
import type { CrossClusterSnapshotSource, VolumeSource } from '../storage/transfer/volume-transfer.ts';
import type { HeldVolumeDeps } from '../volume/is-volume-locked-by-move.ts';
import type { VolumeRecord } from '../storage/volume-record.ts';
import { HostError } from '../exec/host-error.ts';
import type { SnapshotOriginDeps } from './find-snapshot-origin.ts';

export interface ExternalOriginDeps extends HeldVolumeDeps, SnapshotOriginDeps {
  /** Whether the namespace may have privileged containers, and so their files. */
  readonly allowsPrivileged: (namespace: string) => boolean;
  readonly openLinkedSource: OpenLinkedClusterDisk;
  readonly records: Pick<InstanceRecords, 'get'>;
  readonly volumeRecords: Pick<RecordStore<VolumeRecord>, 'get'>;
}

/** Returns the source of a snapshot that is copied from another namespace or a linked cluster, or undefined for any other. */
export async function findOriginOutsideNamespace(
  deps: ExternalOriginDeps,
  snapshot: Snapshot,
  { volume }: SnapshotRef,
): Promise<CrossClusterSnapshotSource | undefined> {
  const { from } = snapshot.spec;
  if (from === undefined) return undefined;
  const { cluster = '', name, uid } = from;
  const { namespace = 'default' } = snapshot.metadata;
  const source: VolumeSource = async function* (call, signal, input) {
    using remote =
      from.namespace === undefined
        ? deps.openLinkedSource(cluster, snapshots, { namespace, name, uid })
        : await openLocal(deps, { namespace: from.namespace, name, uid }, signal);
    yield* remote.source(call, signal, input);
  };
  const isTrusted = from.namespace !== undefined && deps.allowsPrivileged(namespace);
  return { kind: 'foreign', source, isTrusted, ...(await findShape(deps, snapshot, volume)) };
}

async function openLocal(
  { clusterApi, openRemoteSource }: ExternalOriginDeps,
  { namespace, name, uid }: { readonly namespace: string; readonly name: string; readonly uid: string },
  signal: AbortSignal,
): Promise<RemoteSource> {
  const original = await clusterApi.get(snapshots, { namespace, name }, signal);
  if (original?.metadata.uid !== uid || original.status?.member === undefined)
    throw new HostError('NotFound', `fetching snapshot ${namespace}/${name}: it no longer exists`);
  return openRemoteSource(original.status.member, snapshots, original);
}

async function findShape(
  { placed, records, volumeRecords, volumes }: ExternalOriginDeps,
  snapshot: Snapshot,
  volume: string,
): Promise<Pick<CrossClusterSnapshotSource, 'isDisk' | 'sizeBytes'>> {
  const { kind, name } = snapshot.spec.of;
  const key = keyInNamespaceOf(snapshot, name);
  if (kind === 'StorageVolume') {
    const isDisk = (volumes.get(key)?.spec.contentType ?? 'filesystem') !== 'filesystem';
    return { isDisk, sizeBytes: isDisk ? undefined : (await volumeRecords.get(volume))?.sizeBytes };
  }
  const record = await records.get(volume);
  const sizeBytes = record === 'unreadable' ? undefined : record?.disk?.sizeBytes;
  return { isDisk: placed.get(key)?.spec.type === 'virtual-machine', sizeBytes };
}
