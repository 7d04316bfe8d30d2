import { awaitsBackupReason } from '../../api/cluster/backup.ts';
import { findCondition, isTrue } from '../../api/conditions.ts';
import type {
  BackupRestoreItem,
  BackupRestoreSpec,
  BackupRestoreStatusItem,
} from '../../api/generated/backup-restore.ts';
import type { Image } from '../../api/generated/image.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Member } from '../../api/generated/member.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { isUnheard } from '../../api/healing/is-unheard.ts';

export type Subject = Image | Instance | StorageVolume;

export interface ItemFacts {
  readonly restore: BackupRestoreSpec;
  readonly item: BackupRestoreItem;
  /** Undefined until the item has started. */
  readonly before: BackupRestoreStatusItem | undefined;
  readonly subject: Subject | undefined;
  /** The member that the subject is assigned to. */
  readonly member: Member | undefined;
  /** The temporary Image that receives the content. */
  readonly upload: Image | undefined;
  readonly isOnline: (member: string) => boolean;
}

/** The item's next state, and the writes that precede it. Repeating them after a crash changes nothing. */
export interface ItemPlan extends Pick<BackupRestoreStatusItem, 'message' | 'state'> {
  readonly subjectPatch?: { readonly spec?: object | undefined; readonly status: object };
  /** Create the temporary Image on this member. */
  readonly uploadTo?: string;
}

export const failed = (message: string): ItemPlan => ({ state: 'Failed', message });

export function planItem(facts: ItemFacts): ItemPlan {
  const { item, before, subject } = facts;
  if (subject?.metadata.uid !== item.uid)
    return before === undefined ? skip(subject) : failed('it was deleted during the restore');
  if (item.kind === 'Image') return followImage(facts, subject as Image); // item.kind has been checked
  return before === undefined ? offerDisk(facts, subject) : followDisk(facts, subject);
}

/** An object that only has the name of the one in the backup, such as a replica that its set recreated, keeps its data. */
function skip(namesake: Subject | undefined): ItemPlan {
  return {
    state: 'Absent',
    ...(namesake && { message: 'it was recreated after the backup, and keeps its present data' }),
  };
}

/** A member that has not joined since the cluster was restored has no ID. */
export function isLost(member: Member | undefined): boolean {
  return member?.status?.id === undefined || isUnheard(member);
}

/** Only the member knows whether it has the disk. It clears `status.recovery` if it does, and otherwise asks for the content. */
function offerDisk({ restore, item, member, isOnline }: ItemFacts, disk: Instance | StorageVolume): ItemPlan {
  const { member: former = '', epoch = 0 } = disk.status ?? {};
  const target = new Map(Object.entries(restore.replace ?? {})).get(former) ?? former;
  if (target !== former && !isLost(member)) return failed(`${former} is online again, so it is not replaced`);
  if (!isOnline(target))
    return failed(
      `its member ${target} does not exist or is offline: join a host under that name, or pass --replace ${former}=MEMBER`,
    );
  const recovery = { backup: restore.backup, digest: item.digest };
  if (target === former) return { state: 'Waiting', subjectPatch: { status: { recovery } } };
  // If the lost member returns, the higher epoch makes it keep its disk as a stray.
  const ofKind = item.kind === 'Instance' ? { evacuation: null } : { formerMembers: null };
  const status = { recovery, member: target, epoch: epoch + 1, move: null, ...ofKind };
  return { state: 'Waiting', subjectPatch: { spec: repin(disk, former, target), status } };
}

function repin({ spec }: Instance | StorageVolume, former: string, member: string): object | undefined {
  if ('placement' in spec && spec.placement?.member === former) return { placement: { member } };
  return 'member' in spec && spec.member === former ? { member } : undefined;
}

function followDisk(facts: ItemFacts, { status }: Instance | StorageVolume): ItemPlan {
  if (status?.recovery === undefined) return finish(facts);
  // An instance that its member still knows is `Prepared` even if its disk could not be created, so `Ready` has the cause.
  const type = facts.item.kind === 'Instance' && !isTrue(status, 'Prepared') ? 'Prepared' : 'Ready';
  const { reason = '', message = '' } = findCondition(status, type) ?? {};
  if (reason === awaitsBackupReason) return followUpload(facts, status.member ?? '');
  const busy = ['Making', 'Preparing'].includes(reason) ? 'Unpacking' : 'Waiting';
  const state = reason === 'Failed' ? 'Retrying' : busy;
  return { state, message: `member ${status.member ?? ''}: ${message || 'no status reported'}` };
}

/** Members store content by its digest, so the image finds its content once the temporary Image has it. */
function followImage(facts: ItemFacts, { status }: Image): ItemPlan {
  const { item, before, upload, isOnline } = facts;
  if (status?.digest !== item.digest)
    return { state: 'Absent', message: 'its content has changed since the backup' };
  if (status.members?.some(({ name, state }) => state === 'Ready' && isOnline(name))) return finish(facts);
  const member = upload?.spec.source.member ?? status.wantedMembers?.find(isOnline);
  if (member === undefined) return { state: 'Waiting', message: 'none of its members is online' };
  const plan = followUpload(facts, member);
  // Clearing the entries makes members that failed to fetch the image retry at once.
  const hasArrived = plan.state === 'Waiting' && before?.state !== 'Waiting' && isOnline(member);
  return hasArrived ? { ...plan, subjectPatch: { status: { members: null } } } : plan;
}

function followUpload({ before, upload, isOnline }: ItemFacts, member: string): ItemPlan {
  const awaiting = { state: 'AwaitingUpload', message: `waiting for an upload to ${member}` } as const;
  if (!isOnline(member)) return { state: 'Waiting', message: `member ${member} is offline` };
  if (before?.image === undefined) return { ...awaiting, uploadTo: member };
  if (upload === undefined || upload.metadata.deletionTimestamp !== undefined)
    return failed('its upload failed or was cancelled');
  const { state } = upload.status?.members?.find(({ name }) => name === member) ?? {};
  if (state === 'Ready') return { state: 'Waiting', message: `member ${member} has received the content` };
  return state === 'Fetching' ? { state: 'Uploading', message: `uploading to ${member}` } : awaiting;
}

function finish({ before }: ItemFacts): ItemPlan {
  return { state: before?.image === undefined ? 'Unchanged' : 'Restored' };
}
