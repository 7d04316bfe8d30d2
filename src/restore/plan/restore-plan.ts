import type { BackupRestoreOf, BackupRestoreSpec } from '../../api/generated/backup-restore.ts';
import { isMemberIn } from '../../api/cluster/member-state.ts';
import type { Image } from '../../api/generated/image.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Member } from '../../api/generated/member.ts';
import { snapshots } from '../../api/generated/resources.ts';
import type { Snapshot, SnapshotOf } from '../../api/generated/snapshot.ts';
import type { StoragePool } from '../../api/generated/storage-pool.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import type { TrashItem } from '../../api/generated/trash-item.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { buildTargetReference } from '../../api/operation.ts';
import { nameSnapshotOf } from '../../api/storage/snapshot-names.ts';
import type { BackupContents, Item } from '../sources/read-contents.ts';

export type RestoreRequest = Omit<BackupRestoreSpec, 'backup'> & { readonly of: BackupRestoreOf };

export interface RestorePlanFacts extends ClusterFacts {
  readonly contents: BackupContents;
  /** An overwritten instance keeps its spec, because the one that comes with the disk is outdated. */
  readonly keepsSpec?: boolean;
  /** The plan is used only if every overwritten disk can be swapped with a TrashItem. */
  readonly maySwap?: boolean;
}

export interface ClusterFacts {
  readonly request: RestoreRequest;
  /** The target namespace. */
  readonly namespace: string;
  /** The target namespace, the objects in it, and the networks. */
  readonly present: readonly KubernetesObject[];
  /** The instances of all namespaces. */
  readonly instances: readonly Instance[];
  readonly members: readonly Member[];
  readonly pools: readonly StoragePool[];
  readonly featureLevel: number;
}

export type InstanceOrVolume = Instance | StorageVolume;

/** Content that is stored in temporary Images already. */
export interface StagedDisk {
  readonly image: Image;
  readonly snapshots: readonly { readonly object: Snapshot; readonly image: Image }[];
}

export interface PlannedDisk<T extends InstanceOrVolume = InstanceOrVolume> {
  /** The object in its final form. */
  readonly object: T;
  readonly original: T;
  /** Absent for a volume that had no content yet. */
  readonly item?: Item | undefined;
  /** Set instead of `item` for a source that can be read only once. The object is then created in its final form. */
  readonly staged?: StagedDisk;
  /** The existing object that the restore overwrites. */
  readonly existing?: T | undefined;
  /** The object gets the disk of this item by a rename, which needs no space. `item` is then absent. */
  readonly trashItem?: TrashItem;
  readonly pool: string;
  /** The member that gets the disk. Undefined if the scheduler chooses the member. */
  readonly member: string | undefined;
}

export interface PlannedImage {
  readonly object: Image;
  readonly item: Item;
  /** Merged into the Image's spec once the Image has its content. */
  readonly specAfterwards: object;
}

export interface RestorePlan {
  /** Created before the disks, in this order. */
  readonly first: readonly KubernetesObject[];
  readonly images: readonly PlannedImage[];
  readonly volumes: readonly PlannedDisk<StorageVolume>[];
  readonly instances: readonly PlannedDisk<Instance>[];
  readonly last: readonly KubernetesObject[];
  /** The items that give up their space first. */
  readonly drops?: readonly TrashItem[];
  /** What is in the restore's scope and exists already. It must have its disk too. */
  readonly leftAlone?: readonly SnapshotOf[];
  /** What is in the restore's scope, and neither the source nor the cluster has. */
  readonly missing?: readonly string[];
  /** Notes for the user on how the result differs from the backup. */
  readonly notes: readonly string[];
}

export function isInstance(subject: InstanceOrVolume): subject is Instance {
  return subject.kind === 'Instance';
}

export function withImage(subject: InstanceOrVolume, image: string): InstanceOrVolume {
  return isInstance(subject)
    ? { ...subject, spec: { ...subject.spec, image } }
    : { ...subject, spec: { ...subject.spec, from: { kind: 'Image', name: image } } };
}

export function buildSnapshot(
  subject: InstanceOrVolume,
  { name, description, expiresAt, settings }: Omit<Snapshot['spec'], 'of'> & { readonly name: string },
): Snapshot {
  const { apiVersion, kind } = snapshots;
  const of = buildTargetReference(subject);
  const metadata = { namespace: subject.metadata.namespace ?? '', name: nameSnapshotOf(of, name) };
  return {
    apiVersion,
    kind,
    metadata,
    spec: { of, description, expiresAt, settings },
  };
}

export function findItem({ contents }: RestorePlanFacts, { metadata }: KubernetesObject): Item | undefined {
  return contents.items.find(({ uid }) => uid === metadata.uid);
}

export function isOnline({ members }: Pick<RestorePlanFacts, 'members'>, name: string | undefined): boolean {
  return members.some((one) => one.metadata.name === name && isMemberIn(one, 'Online'));
}

/** The free space of the pool on each online member that has it. Infinity where it is not reported. */
export function listFreeBytes(
  facts: Pick<RestorePlanFacts, 'members' | 'pools'>,
  pool: string,
): ReadonlyMap<string, number> {
  const parts = facts.pools.find(({ metadata }) => metadata.name === pool)?.status?.members ?? [];
  return new Map(
    parts
      .filter(({ name, state }) => state === 'Created' && isOnline(facts, name))
      .map(({ name, totalBytes = Infinity, usedBytes = 0 }) => [name, totalBytes - usedBytes]),
  );
}
