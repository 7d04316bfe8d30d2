import { instances, snapshots } from '../../api/generated/resources.ts';
import type { SnapshotOf } from '../../api/generated/snapshot.ts';
import { describeSnapshotSource } from '../../api/storage/snapshot-source.ts';
import type { AgentTools } from '../shared/agent-tools.ts';
import type { DiskOrigin } from '../instance/disk/instance-disks.ts';
import type { DiskRecord } from '../storage/instance-records.ts';
import type { OpenRemoteSource } from '../instance/disk/remote-source.ts';
import { locateSnapshot } from '../storage/locate-snapshot.ts';

export interface SnapshotOriginDeps extends Pick<AgentTools, 'clusterApi' | 'memberName'> {
  readonly openRemoteSource: OpenRemoteSource;
}

type SnapshotOrigin =
  /** `digest` is that of the image that the disk was originally created from. */
  | { readonly from: DiskOrigin; readonly digest: string | undefined }
  | { readonly reason: 'SnapshotNotFound' | 'SnapshotNotReady'; readonly message: string };

/** Finds the snapshot that a new disk is created from, in a local pool or on another member. Its source must be of `kind`. */
export async function findSnapshotOrigin(
  { clusterApi, memberName, openRemoteSource }: SnapshotOriginDeps,
  { namespace, name, kind }: SnapshotOf & { readonly namespace: string },
  findDisk: (volume: string) => Promise<Pick<DiskRecord, 'imageDigest' | 'pool'> | undefined>,
  signal: AbortSignal,
): Promise<SnapshotOrigin> {
  const snapshot = await clusterApi.get(snapshots, { namespace, name }, signal);
  if (snapshot === undefined)
    return { reason: 'SnapshotNotFound', message: `snapshot ${name} does not exist` };
  const { of } = snapshot.spec;
  if (of.kind !== kind)
    return {
      reason: 'SnapshotNotFound',
      message: `snapshot ${name} belongs to ${describeSnapshotSource(of)}, which is not of kind ${kind}`,
    };
  const place = locateSnapshot(snapshot);
  const { member, takenAt } = snapshot.status ?? {};
  if (place === undefined || member === undefined || takenAt === undefined)
    return { reason: 'SnapshotNotReady', message: `snapshot ${name} has not been taken yet` };
  if (member !== memberName) {
    const original =
      kind === 'Instance' ? await clusterApi.get(instances, { namespace, name: of.name }, signal) : undefined;
    return {
      from: { kind: 'remote', open: () => openRemoteSource(member, snapshots, snapshot) },
      digest: original?.status?.imageDigest,
    };
  }
  const disk = await findDisk(place.volume);
  if (disk === undefined)
    return {
      reason: 'SnapshotNotFound',
      message: `snapshot ${name} does not belong to a disk on this member`,
    };
  return { from: { kind: 'snapshot', pool: disk.pool, ...place }, digest: disk.imageDigest };
}
