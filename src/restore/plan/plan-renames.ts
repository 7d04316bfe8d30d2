// Decides whether objects can have the disks of TrashItems by a rename. A disk then stays in its pool and on its member.
import { isMemberInGroups } from '../../api/access/restriction.ts';
import { resourceQuotas } from '../../api/builtin.ts';
import { isManagedSnapshot } from '../../api/capture/build-capture.ts';
import { describeMissingFeature, hasFeature } from '../../api/cluster/features.ts';
import { instanceType } from '../../api/defaults.ts';
import { parseBytes } from '../../api/formats/quantity.ts';
import {
  instances,
  profiles,
  restrictions,
  storagePools,
  storageVolumes,
} from '../../api/generated/resources.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import type { TrashItem } from '../../api/generated/trash-item.ts';
import { expandWithExistingProfiles } from '../../api/instance/expand-instance.ts';
import { findRootDisk } from '../../api/instance/root-disk.ts';
import { restrictionName } from '../../api/names.ts';
import { nameDiskOf } from '../../api/storage/disk-names.ts';
import { poolHas } from '../../api/storage/driver-capabilities.ts';
import { findSource } from '../../api/storage/snapshot-source.ts';
import { findObject, selectKind } from '../kinds.ts';
import { listVolumeNames } from './adapt-spec.ts';
import { listInstancesToStop } from './list-instances-to-stop.ts';
import {
  type ClusterFacts,
  type PlannedDisk,
  type RestorePlan,
  type InstanceOrVolume,
  isInstance,
  isOnline,
} from './restore-plan.ts';

const maxNamesBytes = 235;

export interface DiskAndTrashItem {
  readonly planned: PlannedDisk;
  readonly item: TrashItem;
}

/** For an object that the restore creates. */
export function canRenameFromTrash({ planned, item }: DiskAndTrashItem, facts: ClusterFacts): boolean {
  const { member } = item.spec;
  if (findIncompatibility(planned.object, { planned, item }, facts) !== undefined) return false;
  return member === undefined || (mayUse(member, facts) && (planned.member ?? member) === member);
}

/** For the objects that the restore overwrites. Returns why their disks have to be copied instead. */
export function findSwapObstacle(
  pairings: readonly DiskAndTrashItem[],
  plan: RestorePlan,
  facts: ClusterFacts,
  present: readonly Snapshot[],
): string | undefined {
  if (!hasFeature(facts, 'trashSwaps')) return `a swap ${describeMissingFeature(facts, 'trashSwaps')}`;
  for (const pairing of pairings) {
    const { object, existing = object } = pairing.planned;
    const { reason, pool } = pairing.item.spec;
    const hasSnapshots = present.some(
      (one) => findSource(one)?.uid === existing.metadata.uid && !isManagedSnapshot(one.metadata),
    );
    // CephFS keeps snapshots inside their volume.
    const losesSnapshots = isItemOnOtherMember(pairing)
      ? ['Rebuilt', 'Restored'].includes(reason)
      : !poolHas(findObject(facts.pools, storagePools, pool), 'separateSnapshots');
    const problem =
      findIncompatibility(object, pairing, facts) ??
      findIncompatibility(existing, pairing, facts) ??
      (hasSnapshots && losesSnapshots ? `${object.metadata.name} would lose its snapshots` : undefined);
    if (problem !== undefined) return problem;
  }
  const member = pairings.find(isItemOnOtherMember)?.item.spec.member;
  return member && findRelocationObstacle(member, pairings, plan, facts);
}

export function isItemOnOtherMember({ planned, item: { spec } }: DiskAndTrashItem): boolean {
  return spec.member !== undefined && spec.member !== planned.existing?.status?.member;
}

/** The objects go to the member of their items, so nothing may tie them to another. */
function findRelocationObstacle(
  member: string,
  pairings: readonly DiskAndTrashItem[],
  plan: RestorePlan,
  facts: ClusterFacts,
): string | undefined {
  if (!mayUse(member, facts)) return `member ${member}, which has the item, is evacuated or not allowed`;
  const follows = (kind: string, name: string): boolean =>
    pairings.some(
      ({ planned: { object }, item }) =>
        object.kind === kind && object.metadata.name === name && item.spec.member === member,
    );
  const isFree = (name: string): boolean => {
    const { spec, status } = findObject(facts.present, storageVolumes, name) ?? {};
    return (
      follows(storageVolumes.kind, name) ||
      status?.scope === 'Cluster' ||
      (spec !== undefined && (status?.member ?? member) === member)
    );
  };
  const holder = facts.members.find(({ metadata }) => metadata.name === member);
  const tied = [
    ...listInstancesToStop(facts.present, plan),
    ...plan.instances.map(({ object }) => object),
  ].find(({ metadata, spec }) => {
    const { member: pin = member, clusterGroup } = spec.placement ?? {};
    return (
      !follows(instances.kind, metadata.name) ||
      pin !== member ||
      !isMemberInGroups(holder, clusterGroup === undefined ? undefined : [clusterGroup]) ||
      !listVolumeNames(spec, (name) => findObject(facts.present, profiles, name)).every(isFree)
    );
  });
  return (
    tied &&
    `the item is on member ${member}, and the placement or a volume of instance ${tied.metadata.name} keeps it elsewhere`
  );
}

function findIncompatibility(
  object: InstanceOrVolume,
  { planned, item: { spec } }: DiskAndTrashItem,
  { namespace, present }: ClusterFacts,
): string | undefined {
  const { name } = object.metadata;
  if (planned.pool !== spec.pool) return `${name} is in another pool than the item`;
  const { size } = isInstance(object)
    ? (findRootDisk(
        expandWithExistingProfiles(object, (one) => findObject(present, profiles, one)).devices,
      ) ?? {})
    : object.spec;
  // A quota counts the size in the spec, so the disk must not be larger than that.
  if (
    size !== undefined &&
    parseBytes(size) < (spec.sizeBytes ?? readDeclaredBytes(planned.original, present))
  )
    return `${name} has a smaller size than the item`;
  // In a pool, the names of a disk and of its snapshot must fit into one file name together.
  const diskBytes = Math.max(
    spec.disk.length,
    nameDiskOf({ ...object, metadata: { ...object.metadata, namespace } }).length,
  );
  const isTooLong = spec.snapshots?.some(({ storedName }) => diskBytes + storedName.length > maxNamesBytes);
  return isTooLong === true ? `the name ${name} is too long for the item's snapshots` : undefined;
}

/** The size of a VM's disk is no limit of its volume, so the item has it only in its manifest. */
function readDeclaredBytes(original: InstanceOrVolume, present: ClusterFacts['present']): number {
  if (!isInstance(original) || instanceType(original.spec) === 'container') return Infinity;
  // A profile may have had a larger size, which a quota must not lose sight of.
  const hasQuota = selectKind(present, resourceQuotas).length > 0;
  const { devices } = expandWithExistingProfiles(original, (one) =>
    hasQuota ? undefined : findObject(present, profiles, one),
  );
  const { size } = findRootDisk(devices) ?? {};
  return size === undefined ? Infinity : parseBytes(size);
}

function mayUse(member: string, facts: ClusterFacts): boolean {
  const holder = facts.members.find(({ metadata }) => metadata.name === member);
  return (
    isOnline(facts, member) &&
    isMemberInGroups(holder, findObject(facts.present, restrictions, restrictionName)?.spec.clusterGroups)
  );
}
