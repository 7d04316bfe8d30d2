import { isDeepStrictEqual } from 'node:util';
import { backupLabel, isRestoreItemFinished } from '../../api/cluster/backup.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type {
  BackupRestoreItem,
  BackupRestoreStatus,
  BackupRestoreStatusItem as Entry,
} from '../../api/generated/backup-restore.ts';
import type { Image } from '../../api/generated/image.ts';
import { images, instances, members, storageVolumes } from '../../api/generated/resources.ts';
import { systemNamespace } from '../../api/names.ts';
import type { ObjectName } from '../../api/resource.ts';
import { systemClock } from '../../base/clock.ts';
import { describeError } from '../../base/describe-error.ts';
import { FairQueue } from '../../base/fair-queue.ts';
import { oneAtATime } from '../../base/keyed-mutex.ts';
import { retryDuringElection } from '../../runtime/retry-during-election.ts';
import { retryOnConflict } from '../../runtime/retry-on-conflict.ts';
import { listAll, read, waitThroughFailures, type Client } from '../client.ts';
import { findResource } from '../kinds.ts';
import { isOnlineOrEvacuated, planBackupOfferToMember, selectRefillScope } from '../plan/plan-refill.ts';
import type { InstanceOrVolume } from '../plan/restore-plan.ts';
import { createWithRestoreMarker, patch, patchIfUnchanged, type RestoreJob } from '../restore-job.ts';
import { unknownDigest } from '../sources/read-contents.ts';
import type { StreamDisk } from '../sources/source.ts';
import {
  awaitUpload,
  deliverDisk,
  NoUploadError,
  noUploadMessage,
  placementTimeoutMs,
  trackProgress,
  uploadFailed,
  type Delivery,
  type DiskProgressCallback,
} from './deliver-disk.ts';
import { disksPerMember } from './for-each-disk.ts';
import { requireUsableDisks } from './require-usable-disks.ts';

/** The number of images that a member imports at once for one namespace: a third upload would wait, and be dropped. */
const uploadsAtOnce = 2;
/** Messages are truncated so that a status with 1,000 failed items stays well below the size limit of an object. */
const maxMessageLength = 400;

/**
 * Restores `spec.items`, resuming from `status.items`. An item that fails does not stop the others.
 * The client uploads what `stream` cannot deliver.
 */
export async function restoreIntoExistingObjects(job: RestoreJob, stream?: StreamDisk): Promise<string> {
  const { items = [] } = job.restore.spec;
  const atOnce = stream ? disksPerMember * (await listAll(job.own, members)).length : uploadsAtOnce;
  const uploads = new FairQueue({ workers: uploadsAtOnce });
  const entries = [...(job.restore.status?.items ?? [])];
  const serially = oneAtATime();
  const save = async (index: number, entry: Entry): Promise<void> => {
    const next = { ...entry, message: entry.message?.slice(0, maxMessageLength) };
    if (isDeepStrictEqual(entries[index], next)) return;
    entries[index] = next;
    const message = `${items[index]?.name ?? ''}: ${next.message ?? next.state}`;
    // This write is not cancellable, because an undo finds the disks that were offered through these entries.
    await serially(() => job.report(message, describeItems(job, entries), job.own.lasting));
  };
  const client = { isGone: false };
  const active = new Set<Promise<void>>();
  for (const [index, item] of items.entries()) {
    // A member looks for the disk of an instance only once it has the instance's image and volumes.
    while (active.size >= (items[index - 1]?.kind === item.kind ? atOnce : 1)) await Promise.race(active);
    const first = entries[index];
    if (first !== undefined && isRestoreItemFinished(first)) {
      if (first.image !== undefined) await removeUpload(job, index);
      continue;
    }
    if (job.own.signal.aborted || (first === undefined && client.isGone)) break;
    const own = { ...job.own, namespace: item.namespace, troubleMs: placementTimeoutMs };
    const finish = (state: Entry['state'], message?: string) =>
      save(index, finishItem(entries[index], state, message));
    const fail = async (error: unknown): Promise<void> => {
      client.isGone ||= error instanceof NoUploadError;
      // If this write fails, the next one includes it.
      if (!own.signal.aborted) await finish('Failed', describeError(error)).catch(() => undefined);
    };
    const subject = await begin({ ...job, own }, item, first, finish).catch(fail);
    if (subject === undefined) continue;
    const track = trackProgress(first, (entry) => save(index, entry));
    // An interrupted attempt may have finished its stream.
    const sent = { isStreamed: stream !== undefined && first?.state === 'Unpacking' };
    const delivery: Delivery = {
      async stream(placed, wait) {
        if (stream === undefined || first?.image !== undefined) return false;
        sent.isStreamed = await stream(placed, item.uid, wait);
        return sent.isStreamed;
      },
      async stage(member) {
        using _ = await uploads.take('', own.signal);
        if (client.isGone) throw new NoUploadError(noUploadMessage);
        return await receiveUpload({ ...job, own }, index, member, track);
      },
    };
    const work: Promise<void> = refill(own, subject, delivery, track)
      .then(
        () => finish(sent.isStreamed || entries[index]?.image !== undefined ? 'Restored' : 'Unchanged'),
        fail,
      )
      .then(() => removeUpload(job, index))
      .catch(() => undefined)
      .finally(() => active.delete(work));
    active.add(work);
  }
  await Promise.all(active);
  await job.report('finishing', describeItems(job, entries));
  const lacking = items.length - entries.filter(({ state }) => state !== 'Failed').length;
  if (lacking > 0) throw new Error(`${lacking} not restored; status.items has the causes`);
  const disks = [...(await listAll(job.own, storageVolumes)), ...(await listAll(job.own, instances))];
  requireUsableDisks(selectRefillScope(items, disks));
  return 'no item lacks its data';
}

export function describeItems({ restore }: RestoreJob, entries: readonly Entry[]): BackupRestoreStatus {
  return {
    items: [...entries],
    progress: `${entries.filter(isRestoreItemFinished).length}/${restore.spec.items?.length ?? 0}`,
  };
}

export function finishItem(before: Entry | undefined, state: Entry['state'], message?: string): Entry {
  return { ...before, state, message, since: formatTimestamp(systemClock.now()) };
}

/**
 * Offers the backup to the disk's member, unless an earlier attempt has done so. Returns undefined if the item's object
 * is absent. Each write is conditional, because two members would otherwise hold the same epoch if healing has
 * reassigned the object meanwhile.
 */
function begin(
  { own, restore }: RestoreJob,
  item: BackupRestoreItem,
  first: Entry | undefined,
  record: (state: Entry['state'], message?: string) => Promise<void>,
): Promise<Image | InstanceOrVolume | undefined> {
  const resource = findResource<Image | InstanceOrVolume>(item);
  const skip = (cause?: string): Promise<undefined> => record('Absent', cause).then(() => undefined);
  return retryOnConflict(async () => {
    const found = await read(own, resource, item.name);
    if (found?.metadata.uid !== item.uid) {
      if (first !== undefined) throw new Error('it was deleted during the restore');
      // An object that only shares its name with the one in the backup, such as a replica that its set recreated, keeps
      // its data.
      return skip(found && 'it was recreated after the backup, and keeps its present data');
    }
    if (isImage(found) && found.status?.digest !== item.digest)
      return skip('its content has changed since the backup');
    if (first !== undefined) return found;
    if (!isImage(found)) {
      const { spec, status } = planBackupOfferToMember(
        restore,
        item.digest ?? unknownDigest,
        found,
        await listAll(own, members),
      );
      // The spec is written first. After an interruption the status then still names the lost member, so the next
      // attempt continues.
      const pinned = spec === undefined ? found : await patchIfUnchanged(own, resource, found, { spec });
      await patchIfUnchanged(own, resource, pinned, { status });
    }
    await record('Waiting');
    return found;
  });
}

function isImage(object: Image | InstanceOrVolume): object is Image {
  return object.kind === images.kind;
}

async function refill(
  own: Client,
  subject: Image | InstanceOrVolume,
  delivery: Delivery,
  track: DiskProgressCallback,
): Promise<unknown> {
  if (!isImage(subject)) return deliverDisk(own, subject, delivery, track);
  // Members store content by its digest, so the image finds its content once the temporary Image has it.
  let isStaged = false;
  return waitThroughFailures(own, images, subject, async ({ status }) => {
    const all = await listAll(own, members);
    if (
      status?.members?.some(({ name, state }) => state === 'Ready' && isOnlineOrEvacuated(all, name)) === true
    )
      return true;
    const member = status?.wantedMembers?.find((name) => isOnlineOrEvacuated(all, name));
    if (member !== undefined && !isStaged) {
      isStaged = true;
      await delivery.stage(member);
      // Clearing the entries makes members that failed to fetch the image retry at once.
      await patch(own, images, subject, { status: { members: null } });
    }
    const message = isStaged ? 'its member has received the content' : 'none of its members is online';
    await track({ state: 'Waiting', message });
    return false;
  });
}

/** The Image is in the cluster's own namespace, where no tenant's quota counts it. Its label keeps it out of backups. */
async function receiveUpload(
  job: RestoreJob,
  index: number,
  member: string,
  track: DiskProgressCallback,
): Promise<Image> {
  const {
    apiVersion,
    kind,
    metadata: { name: owner, uid: ownerUID = '' },
    spec,
  } = job.restore;
  const { digest, type, uid = '', name: itemName = '' } = spec.items?.[index] ?? {};
  const { name, namespace } = nameUpload(job, index);
  const own = { ...job.own, namespace };
  const ownerReferences = [{ apiVersion, kind, name: owner, uid: ownerUID }];
  const metadata = { namespace, name, labels: { [backupLabel]: uid }, ownerReferences };
  const wanted = {
    apiVersion,
    kind: images.kind,
    metadata,
    spec: { source: { file: name, member }, digest, type },
  };
  // Reuse the Image of an earlier attempt, whose upload continues. If it is gone, its client has given up, and would
  // not upload to a new Image of that name.
  const found = await read(own, images, name);
  if (found === undefined && job.restore.status?.items?.[index]?.image !== undefined)
    throw uploadFailed(itemName);
  const image = found ?? (await createWithRestoreMarker(job, images, wanted));
  await track({ state: 'AwaitingUpload', message: `waiting for an upload to ${member}`, image: name });
  return awaitUpload(own, image, itemName, track);
}

function nameUpload({ restore }: RestoreJob, index: number): Required<ObjectName> {
  return { namespace: systemNamespace, name: `restore-${restore.metadata.uid ?? ''}-${index}` };
}

export function removeUpload(job: RestoreJob, index: number): Promise<void> {
  const { clusterApi, lasting } = job.own;
  return retryDuringElection(() => clusterApi.delete(images, nameUpload(job, index), {}, lasting));
}
