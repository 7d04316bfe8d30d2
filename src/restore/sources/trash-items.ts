// Chooses the TrashItems of a restore, and keeps them for it.
import { ignoreReasons } from '../../api/api-error.ts';
import { isRestoreFinished } from '../../api/cluster/backup.ts';
import { backupRestores, profiles, storageVolumes, trashItems } from '../../api/generated/resources.ts';
import type { TrashItem } from '../../api/generated/trash-item.ts';
import { pairVolume } from '../../api/storage/trash-companions.ts';
import { isStrayItem, readManifest } from '../../api/storage/trash.ts';
import { formatTruncatedList } from '../../base/format-truncated-list.ts';
import { retryOnConflict } from '../../runtime/retry-on-conflict.ts';
import { type Client, listAll, read } from '../client.ts';
import { findObject } from '../kinds.ts';
import { listVolumeNames } from '../plan/adapt-spec.ts';
import { type ClusterFacts, isInstance } from '../plan/restore-plan.ts';
import { type RestoreJob, patch, patchIfUnchanged, remove, reread } from '../restore-job.ts';

/** Returns the controller's client for the namespace of the restore's items. */
export function trashNamespaceClient({ own, restore }: RestoreJob): Client {
  return { ...own, namespace: restore.spec.trashItem?.namespace ?? own.namespace };
}

/** Reads an item as the requester, who must have permission for that. */
export async function readItem(job: RestoreJob, name: string): Promise<TrashItem> {
  const item = await read({ ...job.user, namespace: trashNamespaceClient(job).namespace }, trashItems, name);
  if (item === undefined || item.metadata.deletionTimestamp !== undefined)
    throw new Error(`${name} is no longer in the trash`);
  return item;
}

/** Returns the items of the volumes that come back with an instance, and notes on those that do not. */
export async function chooseAttachedVolumeItems(
  job: RestoreJob,
  root: TrashItem,
  cluster: ClusterFacts,
): Promise<{ readonly items: readonly TrashItem[]; readonly notes: readonly string[] }> {
  const { present, request } = cluster;
  const instance = readManifest(root);
  const { withVolumes = isStrayItem(root) } = request.trashItem ?? {};
  const items: TrashItem[] = [];
  const notes: string[] = [];
  if (!isInstance(instance) || !withVolumes || request.keepVolumes === true) return { items, notes };
  const all = await listAll(job.own, trashItems, { namespace: trashNamespaceClient(job).namespace });
  const isRenamed = (request.to?.name ?? request.of.name) !== request.of.name;
  for (const name of listVolumeNames(instance.spec, (profile) => findObject(present, profiles, profile))) {
    const existing = findObject(present, storageVolumes, name);
    const pairing = pairVolume(root, name, all, existing);
    if (pairing.kind === 'ambiguous') throw new Error(explainCandidates(root, name, pairing.candidates));
    // A database does not survive the root disk of one history with the volume of another.
    if (pairing.kind === 'missing')
      throw new Error(
        isStrayItem(root)
          ? `the trash lacks the stray of its volume ${name}; wait for it, or pass --keep-volumes to use the present one`
          : `the trash lacks what volume ${name} held then; pass --keep-volumes to combine the root disk with its present content`,
      );
    if (pairing.kind === 'none') {
      if (pairing.isReplaced)
        notes.push(
          `the trash lacks what volume ${name} held then, and it was recreated or replaced since, so it may not match the root disk`,
        );
    } else if (existing === undefined || isRenamed || request.overwrite === true)
      items.push(await readItem(job, pairing.item.metadata.name));
    else
      notes.push(
        `the former content of volume ${name} stays in item ${pairing.item.metadata.name}, which --overwrite would restore`,
      );
  }
  return { items, notes };
}

function explainCandidates(root: TrashItem, volume: string, candidates: readonly TrashItem[]): string {
  const list = formatTruncatedList(
    candidates.map(({ metadata, spec }) => `${metadata.name} (erased at ${spec.erasedAt})`),
  );
  return `${root.metadata.name} does not record which item of volume ${volume} belongs to it; it may be ${list}. Restore the right one with "muster trash restore ITEM", and then ${root.metadata.name} with --keep-volumes`;
}

/** Keeps the item from expiring, from being dropped, and from another restore, until this one has finished. */
export async function reserveItem(job: RestoreJob, item: TrashItem): Promise<void> {
  const { name } = job.restore.metadata;
  await retryOnConflict(async () => {
    const seen = await reread(trashNamespaceClient(job), trashItems, item);
    const { reservedBy } = seen.status ?? {};
    if (reservedBy === name) return;
    if (seen.metadata.deletionTimestamp !== undefined)
      throw new Error(`${item.metadata.name} is no longer in the trash`);
    const other = reservedBy === undefined ? undefined : await read(job.own, backupRestores, reservedBy);
    if (other !== undefined && !isRestoreFinished(other))
      throw new Error(`another restore is taking ${item.metadata.name}`);
    await patchIfUnchanged(trashNamespaceClient(job), trashItems, seen, { status: { reservedBy: name } });
  });
}

/** Deletes an item whose disk now belongs to an object. */
export async function consumeItem(job: RestoreJob, item: TrashItem): Promise<void> {
  await remove(trashNamespaceClient(job), trashItems, item);
  await patch(trashNamespaceClient(job), trashItems, item, { status: { reservedBy: null } }).catch(
    ignoreReasons('NotFound'),
  );
}
