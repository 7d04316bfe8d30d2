// A disk's contents are replaced when an Operation in status.operation requests it, or a Transfer in spec.restore.
import { formatTimestamp } from '../formats/timestamp.ts';
import type { ObjectMeta } from '../meta.ts';
import type { InstanceSpec, InstanceStatus, InstanceStatusOperation } from '../generated/instance.ts';

type Requests = Pick<InstanceSpec, 'rebuild' | 'restore'>;
type Applied = Pick<InstanceStatus, 'rebuilt' | 'restored'>;
type DiskStatus = Applied & Pick<InstanceStatus, 'diskID' | 'diskSince' | 'imageDigest' | 'operation'>;

/** The parts of an instance or volume that concern its disk. */
export interface DiskOwner {
  readonly spec: Pick<InstanceSpec, 'image' | 'restore'>;
  readonly status?: DiskStatus | undefined;
}

type StoredOwner = DiskOwner & { readonly metadata: Pick<ObjectMeta, 'uid'> };

/**
 * Returns the disk's ID: the start of the object's uid, and the number of times that the disk was replaced. The ID is
 * defined even before the member has reported it.
 */
export function readDiskID({ metadata: { uid = '' }, status }: StoredOwner): string {
  return status?.diskID ?? `${uid.slice(0, 8)}-0`;
}

export function nextDiskID(id: string): string {
  return id.replace(/\d+$/, (count) => `${Number(count) + 1}`);
}

/** Any other value is a user's, from a release in which the field was public. It does nothing. */
function readTransferRestore({ spec: { restore } }: DiskOwner): Requests['restore'] {
  return /\.(transfer|adoption)-/.test(restore?.snapshot ?? '') ? restore : undefined;
}

/** Returns the disk that a Transfer or an adoption has delivered, until it has taken the place of the present one. */
export function findPendingTransferRestore(owner: DiskOwner): Requests['restore'] {
  const restore = readTransferRestore(owner);
  return isSameRestore(restore, owner.status?.restored) ? undefined : restore;
}

export function isSameRestore(a: Requests['restore'], b: Requests['restore']): boolean {
  return a?.snapshot === b?.snapshot && a?.request === b?.request;
}

/**
 * Returns the Operation that may replace the disk now. A Transfer goes first, and replaces the disk that the
 * Operation names, so that it no longer applies.
 */
export function findDiskReplacingOperation(owner: DiskOwner): InstanceStatusOperation | undefined {
  const { operation, diskID = operation?.diskID } = owner.status ?? {};
  if (operation?.diskID === undefined || operation.diskID !== diskID) return undefined;
  const hasImage = operation.image === undefined || operation.image === owner.spec.image;
  return hasImage && findPendingTransferRestore(owner) === undefined ? operation : undefined;
}

/**
 * Returns the rebuild and restore requests that the member applies. An Operation uses the disk's ID as its request value, so
 * the host never repeats an Operation.
 */
export function readDiskRequests(owner: DiskOwner): Requests {
  const { action, diskID, snapshot = '' } = findDiskReplacingOperation(owner) ?? {};
  return {
    rebuild: action === 'Rebuild' ? diskID : undefined,
    restore: action === 'Restore' ? { snapshot, request: diskID } : readTransferRestore(owner),
  };
}

/**
 * Whether the member must report `Started` before it replaces the disk. That write conflicts with a cancellation, so only
 * one of the two succeeds.
 */
export function mustReportOperationStarted(owner: DiskOwner): boolean {
  const operation = findDiskReplacingOperation(owner);
  return operation !== undefined && operation.phase !== 'Started';
}

/**
 * Updates the disk's ID and the operation's phase in a member's report. `recorded` holds the requests that the host applied
 * last, and `phase` is the progress of the current replacement.
 */
export function reportDiskReplacement(
  stored: StoredOwner,
  status: DiskStatus,
  recorded: Applied | undefined,
  phase: 'Blocked' | 'Started' | 'Waiting',
): void {
  const id = readDiskID(stored);
  const before = stored.status ?? {};
  const isDone = [recorded?.rebuilt, recorded?.restored?.request].includes(id);
  const isChanged =
    before.rebuilt !== status.rebuilt ||
    before.imageDigest !== status.imageDigest ||
    !isSameRestore(before.restored, status.restored);
  if (isDone || (isChanged && before.diskID !== undefined)) status.diskID = nextDiskID(id);
  else if ((recorded ?? before.imageDigest) !== undefined) status.diskID = id;
  const operation = findDiskReplacingOperation(stored);
  if (operation === undefined) return;
  const isUnderway = operation.phase === 'Started' && phase === 'Waiting';
  status.operation = { ...operation, phase: isDone ? 'Done' : isUnderway ? 'Started' : phase };
}

/** Records the time if `reportDiskReplacement` has found a new disk. */
export function recordDiskReplacementTime(stored: StoredOwner, status: DiskStatus, nowMs: number): void {
  if (readDiskID({ ...stored, status }) !== readDiskID(stored)) status.diskSince = formatTimestamp(nowMs);
}
