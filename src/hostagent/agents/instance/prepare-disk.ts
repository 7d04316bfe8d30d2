import { startsWithEmptyDisk } from '../../../api/instance/adoption.ts';
import { describeAwaitedBackup } from '../../../api/cluster/backup.ts';
import { findCondition } from '../../../api/conditions.ts';
import type { Image } from '../../../api/generated/image.ts';
import type { Instance } from '../../../api/generated/instance.ts';
import { claimedReason, describeClaim, findConflictingDiskClaim } from '../../../api/instance/claim.ts';
import { mustStayStopped } from '../../../api/placement/evacuation.ts';
import { formatKey } from '../../../api/resource.ts';
import { findDiskReplacingOperation } from '../../../api/storage/disk-requests.ts';
import { exportedAnnotation, idCountProperty } from '../../../api/storage/snapshot-content.ts';
import { buildVolumeLink } from '../../../api/storage/volume-links.ts';
import type { Clock } from '../../../base/clock.ts';
import { describeError } from '../../../base/describe-error.ts';
import { uidOf } from '../../shared/agent-tools.ts';
import { isHostError } from '../../exec/host-error.ts';
import { minIdCount, maxIds } from '../../exec/id-map.ts';
import type { InstanceInformers } from '../../instance/instance-tools.ts';
import { findSnapshotOrigin, type SnapshotOriginDeps } from '../../snapshot/find-snapshot-origin.ts';
import {
  creatingDiskMessage,
  type DiskOrigin,
  type InstanceDisks,
} from '../../instance/disk/instance-disks.ts';
import {
  toRecordedInstance,
  type DiskRecord,
  type FoundRecord,
  type InstanceRecords,
} from '../../storage/instance-records.ts';
import { decideRootDiskAction } from '../../instance/disk/decide-root-disk-action.ts';
import { volumeName } from '../../shared/instance-names.ts';
import { findImageUpdate, shutDownForImageUpdate } from '../../erasure/follow-image.ts';
import { isRebuildDue, rebuildDisk } from '../../erasure/rebuild-disk.ts';
import type {
  BlockedResolution,
  InstanceParts,
  InstanceResolution,
} from '../../instance/spec/resolve-instance.ts';
import { findPendingRestore, restoreDisk, type RestoreDeps } from '../../erasure/restore-disk.ts';
import { checkFit } from '../../storage/check-fit.ts';
import { withUnpackLimit } from '../../storage/content/unpack-limit.ts';
import { explicitSizeOf, requiredVmSpaceOf, rootSizeOf } from '../../instance/disk/root-size.ts';
import { removeSpareDiskCopy, moveToPool } from '../../erasure/move-to-pool.ts';
import { shouldRun } from '../../../api/instance/should-run.ts';

// The placeholder for a disk without an image. Any digest in the status signals that the disk was created.
const noImageDigest = 'none';

export interface PrepareDiskDeps extends RestoreDeps, SnapshotOriginDeps {
  readonly disks: InstanceDisks;
  readonly records: InstanceRecords;
  readonly informers: Pick<InstanceInformers, 'images' | 'snapshots'>;
  readonly memberName: string;
  readonly clock: Clock;
}

export type PreparedDisk =
  | { readonly kind: 'ready'; readonly rootfs: string; readonly disk: DiskRecord }
  /** The disk is being created. The end of the job requeues the instance. */
  | { readonly kind: 'preparing'; readonly progress: string; readonly isJustBegun?: boolean }
  | Extract<InstanceResolution, { kind: 'blocked' }>;

/** Finds an instance's root disk, or creates it if it never existed. The record is written before and after the creation. */
export async function prepareDisk(
  deps: PrepareDiskDeps,
  stored: Instance,
  hostName: string,
  parts: InstanceParts,
  signal: AbortSignal,
): Promise<PreparedDisk> {
  const { disks, records } = deps;
  const { pool, imageDigest, isPrivileged, rootBytes } = parts;
  const volume = volumeName(hostName, uidOf(stored));
  // Waits even if the restore or rebuild was withdrawn: an instance started now would lose its files when the job ends.
  const replacement = disks.findReplacement(volume);
  if (replacement !== undefined) return { kind: 'preparing', progress: replacement };
  const record = await records.get(volume);
  const toldDigest = stored.status?.imageDigest;
  const remember = (disk: DiskRecord): Promise<void> =>
    records.put({ uid: uidOf(stored), object: toRecordedInstance(stored), disk }, hostName);
  const subject = { stored, hostName, volume, parts, remember };
  const recorded = diskOf(record);
  const known = recorded && (await removeSpareDiskCopy(deps, { ...subject, known: recorded }));
  const poolName = await choosePool(disks, { stored, volume, known, named: pool.metadata.name }, signal);

  const moving = known && (await moveToPool(deps, { ...subject, known }, signal));
  if (moving !== undefined) return { kind: 'preparing', progress: moving };
  // Do not replace the disk while another disruption has claimed the instance, unless an Operation has already waited for
  // that claim. The instance keeps running meanwhile, but does not start on its old disk.
  const rival =
    findDiskReplacingOperation(stored) === undefined ? findConflictingDiskClaim(stored) : undefined;
  if (
    rival !== undefined &&
    known !== undefined &&
    (isRebuildDue(stored, known) || findPendingRestore(stored, known))
  )
    return { kind: 'blocked', reason: claimedReason, message: describeClaim(rival) };
  const isUpdated =
    findConflictingDiskClaim(stored) === undefined && (await isUpdateHere(deps, stored, known, parts));
  const stopping = isUpdated
    ? await shutDownForImageUpdate(deps, stored, hostName, parts, signal)
    : undefined;
  if (stopping !== undefined) return { kind: 'preparing', progress: stopping };
  if (known !== undefined && (isUpdated || isRebuildDue(stored, known))) {
    return rebuildDisk(deps, { ...subject, known }, signal);
  }
  const restore = findPendingRestore(stored, known);
  if (restore !== undefined && known !== undefined) {
    const forgetLimit = (): Promise<void> => remember({ ...known, sizeBytes: undefined });
    const order = { stored, hostName, volume, pool: poolName, sizeBytes: rootBytes, restore, forgetLimit };
    const rememberRestored = async (): Promise<void> => {
      // The disk now has the snapshot's limit. The restore is recorded first, so that if the current limit does
      // not fit, the next pass retries only the limit.
      await remember({ ...known, restored: restore, sizeBytes: undefined });
      await disks.limit(poolName, volume, rootBytes, signal);
      await remember({ ...known, restored: restore, sizeBytes: rootBytes, fit: undefined });
    };
    return restoreDisk(deps, { ...order, volumes: known.volumes, remember: rememberRestored }, signal);
  }
  // The pool is not listed while the disk is being created, because listing some pools is expensive and would delay the job.
  const isBeingMade =
    known?.isMade === false && disks.isBusy(volume) && disks.isAtWork(volume, creatingDiskMessage);
  const rootfs = isBeingMade ? undefined : await disks.find(poolName, volume, signal);
  const verdict = decideRootDiskAction({ isThere: rootfs !== undefined, record, toldDigest });
  if (rootfs !== undefined) {
    const madeFrom = known?.imageDigest ?? toldDigest ?? imageDigest;
    const restored = known?.isMade === true ? known.restored : stored.spec.restore;
    const rebuilt = known?.isMade === true ? known.rebuilt : stored.spec.rebuild;
    const isCopy = known?.isMade === false && stored.spec.from !== undefined; // a copy inherits its source's limit
    const isRenamed = known?.isMade === false && stored.spec.renamedFrom !== undefined;
    const isDue = isCopy || known?.sizeBytes !== rootBytes;
    const isSized =
      !isDue || (await trySizing(deps, stored, disks.limit(poolName, volume, rootBytes, signal)));
    await trySizing(deps, stored, disks.ensureSpace(poolName, volume, requiredVmSpaceOf(parts), signal));
    const disk = {
      pool: poolName,
      sparePool: known?.sparePool,
      imageDigest: madeFrom,
      isMade: true,
      sizeBytes: isSized ? rootBytes : known?.sizeBytes,
      restored,
      rebuilt,
      newFrom: known?.newFrom ?? (isRenamed ? 'copy' : undefined),
      // A restore replaces one disk after the other, and the former root disk belongs to the former volumes.
      volumes: isBeingOverwritten(stored) ? known?.volumes : parts.volumes?.map(buildVolumeLink),
      fit: await checkFit(disks, rootfs, rootBytes, isDue ? undefined : known?.fit),
    } as const;
    await remember(disk);
    if (known?.isMade === false && !isRenamed) {
      deps.events.record(stored, 'Normal', 'Created', `created its root disk from ${describeOrigin(stored)}`);
    }
    return { kind: 'ready', rootfs, disk };
  }
  const origin = await (verdict === 'missing'
    ? findReplacement(deps, stored, poolName)
    : findOrigin(deps, stored, imageDigest, signal));
  if (origin.kind === 'blocked') return origin;
  const newFrom = classifyOrigin(deps, stored, origin.from);
  await remember({ pool: poolName, imageDigest: origin.digest, isMade: false, newFrom });
  const from = withUnpackLimit(trustIf(isPrivileged, origin.from), explicitSizeOf(parts));
  const idCount = (origin.idCount ?? 0) > (parts.idCount ?? 0) ? origin.idCount : parts.idCount;
  const progress = disks.create(poolName, volume, from, {
    ...(idCount === undefined ? {} : { idCount }),
    sizeBytes: rootSizeOf(parts),
    disk: requiredVmSpaceOf(parts),
    // A privileged container's files are owned by the host's root.
    ...(isPrivileged ? { isShared: true } : {}),
  });
  return { kind: 'preparing', progress, isJustBegun: record === undefined };
}

function isBeingOverwritten({ status }: Instance): boolean {
  return status?.claim?.action === 'Overwrite' && status.claim.keepsStopped === true;
}

function trustIf(isTrusted: boolean, from: DiskOrigin): DiskOrigin {
  return isTrusted && from.kind === 'image' ? { ...from, image: { ...from.image, isTrusted } } : from;
}

/** Whether the new image is on this member. Until then, the instance keeps its disk and is restarted as usual. */
async function isUpdateHere(
  { disks }: PrepareDiskDeps,
  stored: Instance,
  known: DiskRecord | undefined,
  parts: InstanceParts,
): Promise<boolean> {
  const digest = findImageUpdate(stored.spec, known, parts);
  return digest !== undefined && (await disks.findImage(digest)) !== undefined;
}

interface PoolChoice {
  readonly stored: Instance;
  readonly volume: string;
  readonly known: DiskRecord | undefined;
  readonly named: string;
}

/**
 * Chooses the disk's pool. A disk stays in the pool where it was or is being created, even if a profile now names
 * another, because it would otherwise be orphaned.
 */
async function choosePool(
  disks: InstanceDisks,
  { stored, volume, known, named }: PoolChoice,
  signal: AbortSignal,
): Promise<string> {
  if (known === undefined || known.pool === named) return named;
  if (known.isMade || stored.spec.renamedFrom !== undefined || disks.isBusy(volume)) return known.pool;
  // Errors are ignored, because the user may have named another pool precisely because the first one is broken.
  const found = await disks.find(known.pool, volume, signal).catch(() => undefined);
  return found === undefined ? named : known.pool;
}

/**
 * Waits for a resize, and tolerates some failures: a disk that cannot be resized now must not keep its instance from
 * being stopped.
 */
async function trySizing(
  { events }: PrepareDiskDeps,
  stored: Instance,
  sizing: Promise<void>,
): Promise<boolean> {
  try {
    await sizing;
    return true;
  } catch (error) {
    const isStopping = stored.status?.pid !== undefined && (!shouldRun(stored) || mustStayStopped(stored));
    if (
      !isHostError(error, 'Busy') &&
      (isStopping || (isHostError(error, 'NoSpace') && !shouldRun(stored)))
    ) {
      events.record(stored, 'Warning', 'ResizeFailed', describeError(error));
      return false;
    }
    if (!isHostError(error, 'Busy')) throw error;
    events.record(
      stored,
      'Warning',
      'ResizePending',
      'its root disk keeps its size until the instance is stopped',
    );
    return false;
  }
}

/** Returns undefined for a disk that is restored, imported, adopted or transferred: it continues an existing system. */
function classifyOrigin(
  { informers }: PrepareDiskDeps,
  { metadata: { namespace = 'default' }, spec, status }: Instance,
  { kind }: DiskOrigin,
): DiskRecord['newFrom'] {
  if (kind === 'nothing' || status?.recovery !== undefined) return undefined;
  if (kind !== 'image') return 'copy';
  const image = informers.images.get(formatKey({ namespace, name: spec.image ?? '' }));
  return image?.metadata.annotations?.[exportedAnnotation] === undefined ? 'image' : undefined;
}

function describeOrigin({ spec: { from, image }, status }: Instance): string {
  if (status?.recovery !== undefined) return `backup ${status.recovery.backup}`;
  if (from?.kind === 'Empty') return 'nothing';
  if (from !== undefined) return `${from.kind.toLowerCase()} ${from.name}`;
  return image === undefined ? 'nothing' : `image ${image}`;
}

interface FoundOrigin {
  readonly kind: 'found';
  readonly from: DiskOrigin;
  readonly digest: string | undefined;
  /** The number of user IDs that the disk of a backup had, if more than 65,536. */
  readonly idCount?: number | undefined;
}

/** Returns the source of a new disk: the image, or a snapshot of another instance. */
async function findOrigin(
  deps: PrepareDiskDeps,
  { metadata: { namespace = 'default' }, spec }: Instance,
  imageDigest: string | undefined,
  signal: AbortSignal,
): Promise<Extract<InstanceResolution, { kind: 'blocked' }> | FoundOrigin> {
  const { disks, informers, memberName, records } = deps;
  if (spec.renamedFrom !== undefined) {
    return {
      kind: 'blocked',
      reason: 'Renaming',
      message: `waiting for ${spec.renamedFrom} to stop and hand over its disk`,
    };
  }
  if (startsWithEmptyDisk(spec) || (spec.from ?? spec.image) === undefined)
    return { kind: 'found', from: { kind: 'nothing' }, digest: noImageDigest };
  if (spec.from === undefined) {
    const { image: name = '' } = spec;
    const image = imageDigest === undefined ? undefined : await disks.findImage(imageDigest);
    if (image !== undefined) {
      const { digest, file } = image;
      return { kind: 'found', from: { kind: 'image', digest, image: file }, digest };
    }
    const message = describeAwaited(name, informers.images.get(formatKey({ namespace, name })), memberName);
    return { kind: 'blocked', reason: 'ImageNotHere', message };
  }
  const found = await findSnapshotOrigin(
    deps,
    { namespace, name: spec.from.name, kind: 'Instance' },
    async (volume) => diskOf(await records.get(volume)),
    signal,
  );
  return 'reason' in found ? { kind: 'blocked', ...found } : { kind: 'found', ...found };
}

function describeAwaited(name: string, image: Image | undefined, memberName: string): string {
  const part = image?.status?.members?.find((one) => one.name === memberName);
  if (part?.state !== 'Failed') return `image ${name} is being copied to this member`;
  return `image ${name} cannot be copied to this member: ${part.message ?? ''}`;
}

function diskOf(record: FoundRecord | undefined): DiskRecord | undefined {
  return record === 'unreadable' ? undefined : record?.disk;
}

/** A missing disk is replaced only from a backup, and only if a user has requested that (`status.recovery`). */
async function findReplacement(
  deps: PrepareDiskDeps,
  stored: Instance,
  pool: string,
): Promise<BlockedResolution | FoundOrigin> {
  const { recovery, imageDigest } = stored.status ?? {};
  if (recovery === undefined) return describeMissing(deps, stored, pool);
  const image = deps.disks.findOffered(stored.metadata.uid) ?? (await deps.disks.findImage(recovery.digest));
  if (image === undefined) return { kind: 'blocked', ...describeAwaitedBackup(recovery.backup) };
  const idCount = Number(image.properties[idCountProperty]);
  // The disk keeps its original image digest. With another one, `rebuildOnImageUpdate` would rebuild it.
  return {
    kind: 'found',
    from: { kind: 'image', digest: image.digest, image: { ...image.file, isOfOneHost: true } },
    digest: imageDigest,
    idCount: idCount > minIdCount ? Math.min(idCount, maxIds) : undefined,
  };
}

function describeMissing({ events }: PrepareDiskDeps, stored: Instance, pool: string): BlockedResolution {
  const reason = 'RootDiskGone';
  const fromCopy =
    stored.status?.standby?.copy === undefined || stored.status.standby.member === stored.status.member
      ? ''
      : `power off this host and run "muster cluster fenced ${stored.status.member ?? ''}" to heal it from its standby copy, or `;
  const message =
    `its root disk was created on this member and is missing from pool ${pool}. An empty one is not ` +
    'created in its place. The instance continues when the disk is back; if the disk is lost, ' +
    fromCopy +
    'run "muster backup restore", or delete and recreate the instance';
  if (findCondition(stored.status, 'Prepared')?.reason !== reason) {
    events.record(stored, 'Warning', reason, message);
  }
  return { kind: 'blocked', reason, message };
}
