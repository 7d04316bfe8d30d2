// Exchanges the disks of existing objects with those of TrashItems. The members only rename them. A swap that is committed is
// never undone: any member that takes over the restore finishes it from `status.restored`.
import type { BackupRestoreStatusRestored } from '../../api/generated/backup-restore.ts';
import type { Instance, InstanceStatusSwap } from '../../api/generated/instance.ts';
import { members, snapshots, trashItems } from '../../api/generated/resources.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import type { TrashItem } from '../../api/generated/trash-item.ts';
import { isMemberOffline } from '../../api/healing/is-member-offline.ts';
import { buildTargetReference } from '../../api/operation.ts';
import { nextDiskID, readDiskID } from '../../api/storage/disk-requests.ts';
import { findSource } from '../../api/storage/snapshot-source.ts';
import { readManifest, readTrashDiskName, swapGroupPrefix } from '../../api/storage/trash.ts';
import { mergeDiff } from '../../runtime/commit.ts';
import { watchUntil } from '../../runtime/watch-until.ts';
import { poll, read } from '../client.ts';
import { findResource } from '../kinds.ts';
import {
  type PlannedDisk,
  type RestorePlan,
  type InstanceOrVolume,
  isInstance,
} from '../plan/restore-plan.ts';
import { type RestoreJob, listExistingObjects, patch, remove, update } from '../restore-job.ts';
import { consumeItem, trashNamespaceClient } from '../sources/trash-items.ts';
import { keepStopped, stopClaimed } from './claim-instances.ts';
import { readAffectedInstances, requireUnchanged } from './overwrite-disks.ts';
import { awaitSnapshots, recreateSnapshot } from './take-from-trash.ts';

type Entry = BackupRestoreStatusRestored;

interface Swap {
  readonly subject: InstanceOrVolume;
  readonly item: TrashItem | undefined;
}

/** How long to wait for the item of a disk that stays behind on another member. Later, it becomes a stray. */
const formerItemMs = 60_000;

export function isSwapped({ existing, trashItem }: PlannedDisk): boolean {
  return existing !== undefined && trashItem !== undefined;
}

/** Stops what uses the disks. Returns the entries that commit the swaps, or undefined if the plan has none. */
export async function prepareSwaps(job: RestoreJob, plan: RestorePlan): Promise<Entry[] | undefined> {
  // An instance goes first, because a volume follows one that was just healed.
  const disks = [...plan.instances, ...plan.volumes];
  if (!disks.some(isSwapped)) return undefined;
  await job.report('stopping what is overwritten');
  const stopped: Instance[] = [];
  for (const instance of await readAffectedInstances(job, plan))
    stopped.push(await keepStopped(job, instance));
  await requireUnchanged(job, plan, stopped);
  return disks.map(({ object, existing, trashItem }) => ({
    ...buildTargetReference(object),
    swap: existing && trashItem && { item: trashItem.metadata.name, uid: existing.metadata.uid ?? '' },
  }));
}

/** Has the members swap the disks, and then gives each object the snapshots of its item. Can be repeated. Returns the problems. */
export async function finishSwaps(job: RestoreJob, entries: readonly Entry[]): Promise<readonly string[]> {
  const swaps: Swap[] = [];
  const failed: string[] = [];
  for (const { kind, name, swap } of entries) {
    if (swap === undefined) continue;
    const subject = await read(job.own, findResource<InstanceOrVolume>({ kind }), name);
    if (subject?.metadata.uid !== swap.uid) {
      failed.push(name);
      continue;
    }
    const found = await read(trashNamespaceClient(job), trashItems, swap.item);
    const item = found?.status?.reservedBy === job.restore.metadata.name ? found : undefined;
    const request = (seen: InstanceOrVolume) =>
      seen.status?.swap?.id === nameSwap(job) ? undefined : item && { status: buildRequest(job, seen, item) };
    swaps.push({ subject: await update(job.own, subject, request), item });
  }
  const total = swaps.length + failed.length;
  for (const swap of swaps) if (!(await finishSwap(job, swap))) failed.push(swap.subject.metadata.name);
  const stopped = failed.length > 0 && failed.length < total ? await stopClaimed(job) : [];
  for (const { subject } of swaps) await awaitSnapshots(job, subject);
  return [
    ...failed.map(
      (name) => `${name} lost its member or was deleted during the swap, and its item stays in the trash`,
    ),
    ...stopped.map(
      ({ metadata }) => `${metadata.name} stays stopped, because its disks may be of different times`,
    ),
  ];
}

function nameSwap({ restore }: RestoreJob): string {
  return swapGroupPrefix + (restore.metadata.uid ?? '');
}

function buildRequest(job: RestoreJob, subject: InstanceOrVolume, item: TrashItem): object {
  const { member, pool, sizeBytes, inUseSince = null } = item.spec;
  const { status = {} } = subject;
  const isMoved = member !== undefined && member !== status.member;
  const epoch = (status.epoch ?? 0) + 1;
  const swap: InstanceStatusSwap = {
    id: nameSwap(job),
    disk: readTrashDiskName(item),
    pool,
    member,
    sizeBytes,
    from: isMoved ? status.member : undefined,
    by: job.restore.status?.requester?.name.slice(0, 1_024),
    formerImageDigest: isInstance(subject) ? subject.status?.imageDigest : undefined,
    formerSince: status.diskSince,
    phase: 'Requested',
  };
  const common = {
    swap,
    diskID: nextDiskID(readDiskID(subject)),
    diskSince: inUseSince,
    ...(isMoved && { member, epoch, setBackEpoch: epoch }),
  };
  const original = readManifest(item);
  if (!isInstance(subject) || !isInstance(original)) return common;
  return {
    ...common,
    // With `rebuildOnImageUpdate`, the digest of an older image would trigger a rebuild at once.
    imageDigest: subject.spec.rebuildOnImageUpdate === true ? undefined : original.status?.imageDigest,
    ...(isMoved && { standby: null, evacuation: null }),
    ...(isMoved &&
      subject.status?.runLease && {
        runLease: mergeDiff(subject.status.runLease, { epoch, unclaimed: true }),
      }),
  };
}

/** Returns false if the object has not got the item's disk. */
async function finishSwap(job: RestoreJob, { subject, item }: Swap): Promise<boolean> {
  if (subject.status?.swap?.id !== nameSwap(job)) return true;
  const seen = await awaitMember(job, subject);
  if (seen === undefined) return false;
  const isDone = seen.status?.swap?.phase === 'Done';
  if (isDone && item !== undefined) {
    await exchangeSnapshots(job, seen, item);
    await consumeItem(job, item);
  }
  await patch(job.own, findResource(seen), seen, { status: { swap: null } });
  return isDone;
}

/** Waits even for a member that is offline, because it carries out the swap when it is back. Undefined if the object is gone. */
function awaitMember(
  { own, whileIdle }: RestoreJob,
  subject: InstanceOrVolume,
): Promise<InstanceOrVolume | undefined> {
  const check = async (seen: InstanceOrVolume | undefined) => {
    if (seen?.metadata.uid !== subject.metadata.uid) return { seen: undefined };
    const { member = '', swap } = seen?.status ?? {};
    return swap?.phase === 'Requested' && (await read(own, members, member)) !== undefined
      ? undefined
      : { seen };
  };
  return whileIdle(async () => (await watchUntil(own, findResource(subject), subject.metadata, check)).seen);
}

/** Snapshots stay with the object, unless they are on the member that it has left. */
async function exchangeSnapshots(job: RestoreJob, subject: InstanceOrVolume, item: TrashItem): Promise<void> {
  const own = (await listExistingObjects(job, snapshots)).filter(
    (one) => findSource(one)?.uid === subject.metadata.uid,
  );
  const find = (storedUID: string): Snapshot | undefined =>
    own.find(
      ({ metadata, spec }) =>
        (spec.renamedFrom ?? metadata).uid === storedUID && metadata.deletionTimestamp === undefined,
    );
  const arrived = item.spec.snapshots ?? [];
  for (const { storedUID } of (await awaitFormerItem(job, subject))?.spec.snapshots ?? []) {
    const left = arrived.some((one) => one.storedUID === storedUID) ? undefined : find(storedUID);
    if (left !== undefined) await remove(job.own, snapshots, left);
  }
  for (const kept of arrived)
    if (find(kept.storedUID) === undefined) await recreateSnapshot(job, subject, kept);
}

async function awaitFormerItem(
  job: RestoreJob,
  { kind, metadata, status }: InstanceOrVolume,
): Promise<TrashItem | undefined> {
  const { from, id } = status?.swap ?? {};
  const holder = from === undefined ? undefined : await read(job.own, members, from);
  if (holder === undefined || isMemberOffline(holder)) return undefined;
  let found: TrashItem | undefined;
  await poll(job.own, formerItemMs, async () => {
    found = (await listExistingObjects(job, trashItems)).find(
      ({ spec }) =>
        spec.group === id && spec.member === from && spec.of.kind === kind && spec.of.name === metadata.name,
    );
    return found !== undefined;
  });
  return found;
}
