import type { Snapshot } from '../../api/generated/snapshot.ts';
import type { TrashItem } from '../../api/generated/trash-item.ts';
import { buildTargetReference } from '../../api/operation.ts';
import { describeSnapshotSource } from '../../api/storage/snapshot-source.ts';
import { readManifest } from '../../api/storage/trash.ts';
import { type Item, unknownDigest } from '../sources/read-contents.ts';
import {
  type DiskAndTrashItem,
  canRenameFromTrash,
  findSwapObstacle,
  isItemOnOtherMember,
} from './plan-renames.ts';
import { planRestore } from './plan-restore.ts';
import {
  type RestorePlanFacts,
  type PlannedDisk,
  type RestorePlan,
  type InstanceOrVolume,
  isInstance,
} from './restore-plan.ts';

/** Plans the restore of TrashItems. The maps are keyed by the uid of the object that had the disk. */
export function planFromTrash(
  cluster: Omit<RestorePlanFacts, 'contents'>,
  items: ReadonlyMap<string, TrashItem>,
  measured: ReadonlyMap<string, Partial<Item>>,
  snapshots: readonly Snapshot[],
): RestorePlan {
  const contents = {
    objects: [...items.values()].map(readManifest),
    items: [...items].map(([uid, item]): Item => {
      const subject = readManifest(item);
      const type = isInstance(subject) ? subject.spec.type : undefined;
      return { ...item.spec.of, uid, digest: unknownDigest, sizeBytes: 0, type, ...measured.get(uid) };
    }),
  };
  const pair = (planned: PlannedDisk): DiskAndTrashItem => ({
    planned,
    item: items.get(planned.original.metadata.uid ?? '') as TrashItem,
  }); // each original is an item's manifest
  const swapping = planRestore({ ...cluster, contents, maySwap: true });
  const overwritten = [...swapping.volumes, ...swapping.instances]
    .filter(({ existing }) => existing !== undefined)
    .map(pair);
  const obstacle =
    overwritten.length === 0 ? undefined : findSwapObstacle(overwritten, swapping, cluster, snapshots);
  const plan = obstacle === undefined ? swapping : planRestore({ ...cluster, contents });
  const notes =
    obstacle === undefined
      ? overwritten.map(describeSwap)
      : [`the disks are copied instead of swapped, because ${obstacle}`];
  const choose = <T extends InstanceOrVolume>(planned: PlannedDisk<T>): PlannedDisk<T> => {
    const { item } = pair(planned);
    if (
      planned.existing === undefined ? canRenameFromTrash({ planned, item }, cluster) : obstacle === undefined
    )
      return { ...planned, item: undefined, trashItem: item };
    if (item.spec.snapshots?.[0] !== undefined)
      notes.push(`the snapshots of ${item.spec.of.name} stay in trash item ${item.metadata.name}`);
    return planned;
  };
  return {
    ...plan,
    volumes: plan.volumes.map(choose),
    instances: plan.instances.map(choose),
    notes: [...notes, ...plan.notes],
  };
}

function describeSwap(pairing: DiskAndTrashItem): string {
  const name = describeSnapshotSource(buildTargetReference(pairing.planned.object));
  return isItemOnOtherMember(pairing)
    ? `${name} is now on member ${pairing.item.spec.member ?? ''}, and its former disk is in the trash with its snapshots`
    : `the former disk of ${name} is in the trash`;
}
