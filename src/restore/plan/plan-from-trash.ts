import type { Instance } from '../../api/generated/instance.ts';
import { instances, profiles } from '../../api/generated/resources.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import type { TrashItem } from '../../api/generated/trash-item.ts';
import { shouldRun } from '../../api/instance/should-run.ts';
import { buildTargetReference } from '../../api/operation.ts';
import { describeSnapshotSource } from '../../api/storage/snapshot-source.ts';
import { readManifest } from '../../api/storage/trash.ts';
import { findObject } from '../kinds.ts';
import { type Item, unknownDigest } from '../sources/read-contents.ts';
import { listVolumeNames } from './adapt-spec.ts';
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
  for (const planned of plan.instances) {
    const shared = findVolumeOfOriginal(planned, cluster);
    if (shared !== undefined)
      notes.push(
        `${planned.original.metadata.name} runs on volume ${shared} too; stop one of the two if it holds a database`,
      );
  }
  return {
    ...plan,
    volumes: plan.volumes.map(choose),
    instances: plan.instances.map(choose),
    notes: [...notes, ...plan.notes],
  };
}

/** Returns a volume that an instance restored beside its running namesake would share with it unasked. Two databases would corrupt it. */
function findVolumeOfOriginal(
  { object, original }: PlannedDisk<Instance>,
  { present, request }: Omit<RestorePlanFacts, 'contents'>,
): string | undefined {
  const namesake = findObject(present, instances, original.metadata.name);
  if (request.trashItem?.withVolumes !== true || object.metadata.name === original.metadata.name)
    return undefined;
  if (namesake === undefined || !shouldRun(namesake)) return undefined;
  const listVolumes = ({ spec }: Instance): readonly string[] =>
    listVolumeNames(spec, (name) => findObject(present, profiles, name));
  return listVolumes(object).find((name) => listVolumes(namesake).includes(name));
}

function describeSwap(pairing: DiskAndTrashItem): string {
  const name = describeSnapshotSource(buildTargetReference(pairing.planned.object));
  return isItemOnOtherMember(pairing)
    ? `${name} is now on member ${pairing.item.spec.member ?? ''}, and its former disk is in the trash with its snapshots`
    : `the former disk of ${name} is in the trash`;
}
