// A disk is replaced on request of spec.restore, spec.rebuild, or an Operation in status.operation.
import type { ObjectMeta } from '../meta.ts';
import type { InstanceSpec, InstanceStatus, InstanceStatusOperation } from '../generated/instance.ts';

type Requests = Pick<InstanceSpec, 'rebuild' | 'restore'>;
type Applied = Pick<InstanceStatus, 'rebuilt' | 'restored'>;
type DiskStatus = Applied & Pick<InstanceStatus, 'diskID' | 'imageDigest' | 'operation'>;

/** The parts of an instance or volume that concern its disk. */
export interface DiskOwner {
  readonly spec: Requests & Pick<InstanceSpec, 'image'>;
  readonly status?: DiskStatus | undefined;
}

type StoredOwner = DiskOwner & { readonly metadata: Pick<ObjectMeta, 'uid'> };

/** The start of the object's uid, and the number of replacements. Also defined before the member has reported it. */
export function readDiskID({ metadata: { uid = '' }, status }: StoredOwner): string {
  return status?.diskID ?? `${uid.slice(0, 8)}-0`;
}

/** The requests in the spec that have not been carried out, in the order in which they will be. */
export function findDueRequests({ spec: { rebuild, restore }, status }: DiskOwner): Requests {
  return {
    ...(rebuild === undefined || rebuild === status?.rebuilt ? {} : { rebuild }),
    ...(restore === undefined || isSameRestore(restore, status?.restored) ? {} : { restore }),
  };
}

export function isSameRestore(a: Requests['restore'], b: Requests['restore']): boolean {
  return a?.snapshot === b?.snapshot && a?.request === b?.request;
}

/** The Operation that may replace the disk now. Requests in the spec go first; the disk that it names is then gone. */
export function findErasing(owner: DiskOwner): InstanceStatusOperation | undefined {
  const { operation, diskID = operation?.diskID } = owner.status ?? {};
  if (operation?.diskID === undefined || operation.diskID !== diskID) return undefined;
  const hasImage = operation.image === undefined || operation.image === owner.spec.image;
  return hasImage && Object.keys(findDueRequests(owner)).length === 0 ? operation : undefined;
}

/** What the member applies. The request of an Operation is the disk's ID, so the host itself never repeats one. */
export function readDiskRequests(owner: DiskOwner): Requests {
  const { action, diskID, snapshot = '' } = findErasing(owner) ?? {};
  return {
    rebuild: action === 'Rebuild' ? diskID : owner.spec.rebuild,
    restore: action === 'Restore' ? { snapshot, request: diskID } : owner.spec.restore,
  };
}

/** The member must report `Started` first. That write and a cancellation conflict, so only one of them succeeds. */
export function awaitsStart(owner: DiskOwner): boolean {
  const operation = findErasing(owner);
  return operation !== undefined && operation.phase !== 'Started';
}

/**
 * Updates the disk's ID and the operation's phase in a member's report. `recorded` is what the host's record says was applied
 * last, and `phase` how far a replacement is.
 */
export function reportReplacement(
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
  if (isDone || (isChanged && before.diskID !== undefined))
    status.diskID = id.replace(/\d+$/, (count) => `${Number(count) + 1}`);
  else if ((recorded ?? before.imageDigest) !== undefined) status.diskID = id;
  const operation = findErasing(stored);
  if (operation === undefined) return;
  const isUnderway = operation.phase === 'Started' && phase === 'Waiting';
  status.operation = { ...operation, phase: isDone ? 'Done' : isUnderway ? 'Started' : phase };
}
