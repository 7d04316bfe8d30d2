import { isDeepStrictEqual } from 'node:util';
import { startsWithEmptyDisk } from '../../../api/instance/adoption.ts';
import { describeAwaitedBackup } from '../../../api/cluster/backup.ts';
import { findCondition, type ConditionText } from '../../../api/conditions.ts';
import type { Image } from '../../../api/generated/image.ts';
import { storagePools, storageVolumes as resource } from '../../../api/generated/resources.ts';
import type { StorageVolume } from '../../../api/generated/storage-volume.ts';
import { inUseFinalizer, volumeFinalizer } from '../../../api/names.ts';
import { parseBytes } from '../../../api/formats/quantity.ts';
import { readyCondition } from '../../../api/report-condition.ts';
import { formatKey, keyOf } from '../../../api/resource.ts';
import { describeError } from '../../../base/describe-error.ts';
import type { Informer } from '../../../runtime/informer.ts';
import type { WorkResult } from '../../../runtime/work-queue.ts';
import { commitDraft, setAgentCondition, type AgentTools, type Reconcile } from '../../shared/agent-tools.ts';
import type { DiskOrigin, InstanceDisks } from '../../instance/disk/instance-disks.ts';
import { findPendingRestore } from '../../erasure/restore-disk.ts';
import { findSnapshotOrigin, type SnapshotOriginDeps } from '../../snapshot/find-snapshot-origin.ts';
import { promoteVolume } from '../../move/promote-volume.ts';
import { swapRecheckMs } from '../../trash/swap-disk.ts';
import type { Trash } from '../../trash/trash.ts';
import { isNonAuthoritativeCopy } from '../../volume/evaluate-volume-copy.ts';
import { lastRestoreOf, restoreVolume, type RestoreVolumeDeps } from './restore-volume.ts';
import { buildCannotMoveCondition } from '../../volume/build-cannot-move-condition.ts';
import { swapVolume } from './swap-volume.ts';
import { takeOverVolume } from '../../move/take-over-volume.ts';
import type { VolumeCopies } from '../../move/volume-copies.ts';
import { volumeIdOf } from '../../shared/volume-id.ts';
import type { VolumeRecord } from '../../storage/volume-record.ts';
import { checkFit, reportFit } from '../../storage/check-fit.ts';
import { withUnpackLimit } from '../../storage/content/unpack-limit.ts';
import { describeRawDisk } from '../../storage/raw/raw-device.ts';
import { contentSizeOf, diskBytesOf, sizeVolume, volumeShapeOf } from '../../volume/size-volume.ts';
import { isHostError } from '../../exec/host-error.ts';
import { isVolumeMovingAlone } from '../../../api/placement/move.ts';
import { fetchVolume, releaseVolume, type MoveVolumeDeps } from '../../move/move-volume.ts';
import {
  findDiskReplacingOperation,
  reportDiskReplacement,
  recordDiskReplacementTime,
} from '../../../api/storage/disk-requests.ts';

export interface VolumeAgentDeps
  extends
    AgentTools,
    Pick<MoveVolumeDeps, 'arrivals' | 'arrivingVolumes'>,
    RestoreVolumeDeps,
    SnapshotOriginDeps {
  readonly images: Pick<Informer<Image>, 'get'>;
  readonly copies: Pick<VolumeCopies, 'receiveOne' | 'removeUnneeded'>;
  readonly disks: Pick<
    InstanceDisks,
    | 'changeSnapshot'
    | 'create'
    | 'detach'
    | 'find'
    | 'findBytes'
    | 'findImage'
    | 'findOffered'
    | 'findReplacement'
    | 'gate'
    | 'giveUp'
    | 'grow'
    | 'has'
    | 'isBusy'
    | 'isPoolMade'
    | 'isShared'
    | 'limit'
    | 'listSnapshots'
    | 'readSpace'
    | 'remove'
    | 'takeOver'
  >;
  /** Whether the namespace may have privileged containers, and so their files. */
  readonly allowsPrivileged: (namespace: string) => boolean;
  readonly trash: Pick<Trash, 'keepDeleted' | 'keepDisplaced' | 'keepReplaced' | 'takes' | 'takesStrays'>;
  /** Requeues a volume. */
  readonly wake: (key: string) => void;
}

const workRecheckMs = 200;
const takeUpRecheckMs = 1_000;
const unreachableRecheckMs = 10_000;
const restoreRecheckMs = 2_000;
const resyncMs = 10 * 60_000;

/** Creates each volume once, and removes it with its object when no instance refers to it any more. */
export function createVolumeAgent(deps: VolumeAgentDeps): Reconcile {
  return async (key, signal) => {
    const stored = deps.volumes.get(key);
    const removeUnneeded = () => deps.copies.removeUnneeded(key, stored && volumeIdOf(stored), signal);
    const fetching = await fetchVolume(deps, key, signal);
    if (stored === undefined) return fetching ?? removeUnneeded();
    const own = await lookAfter(deps, stored, signal).catch(async (error: unknown) => {
      // Remove stale copies even after a failure, because they may be what fills the pool.
      await removeUnneeded();
      throw error;
    });
    const ofCopies = await removeUnneeded();
    return (ofCopies?.recheckMs ?? Infinity) < (own?.recheckMs ?? Infinity) ? ofCopies : own;
  };
}

async function lookAfter(
  deps: VolumeAgentDeps,
  stored: StorageVolume,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const { deletionTimestamp, finalizers = [] } = stored.metadata;
  const mayGo = deletionTimestamp !== undefined && !finalizers.includes(inUseFinalizer);
  try {
    const wait =
      (await takeOverVolume(deps, stored, signal)) ??
      (mayGo ? undefined : await promoteVolume(deps, stored, signal));
    const { swap } = stored.status ?? {};
    if (wait === undefined && swap?.phase === 'Requested') {
      const ready = await swapVolume(deps, stored, swap, signal);
      if (ready !== undefined) await report(deps, stored, ready, signal);
      return { recheckMs: swapRecheckMs };
    }
    if (wait === undefined) return await (mayGo ? remove : keep)(deps, stored, signal);
    await report(deps, stored, wait, signal);
    return { recheckMs: takeUpRecheckMs };
  } catch (error) {
    signal.throwIfAborted();
    // A copy that does not fit is given up by its Operation, because each retry fills the pool for its other users.
    const isCopying = stored.spec.from?.kind === 'Snapshot' && stored.status?.path === undefined;
    await report(
      deps,
      stored,
      {
        status: 'False',
        reason: 'Failed',
        message: describeError(error),
        isStalled: isHostError(error, 'NotSupported') || (isCopying && isHostError(error, 'NoSpace')),
      },
      signal,
    );
    throw error;
  }
}

async function keep(deps: VolumeAgentDeps, stored: StorageVolume, signal: AbortSignal): Promise<WorkResult> {
  const { disks, records } = deps;
  const id = volumeIdOf(stored);
  // A running restore finishes even if it is withdrawn. Wait for it, because its outdated record would start it again.
  const progress = disks.findReplacement(id);
  if (progress !== undefined) {
    if (findCondition(stored.status, readyCondition)?.reason === 'Restoring')
      await report(deps, stored, { status: 'False', reason: 'Restoring', message: progress }, signal);
    return { recheckMs: restoreRecheckMs };
  }
  const record = await records.get(id);
  const pool = record?.pool ?? stored.spec.pool;
  const wasMade = record?.isMade === true || stored.status?.path !== undefined;
  if (!wasMade && !(await disks.isPoolMade(pool))) {
    const message = `pool ${pool} is not ready on this member; "muster storage list" lists the pools`;
    const isStalled = (await deps.clusterApi.get(storagePools, { name: pool }, signal)) === undefined;
    await report(deps, stored, { status: 'False', reason: 'PoolNotReady', message, isStalled }, signal);
    return { recheckMs: takeUpRecheckMs };
  }
  const path = isNonAuthoritativeCopy(record, stored) ? undefined : await disks.find(pool, id, signal);
  if (path !== undefined && isVolumeMovingAlone(stored)) return releaseVolume(deps, stored, path, signal);
  const restore = findPendingRestore(stored, record);
  // A crash during a restore may leave the volume renamed for the trash, with no replacement yet. Use the path from the status
  // then.
  const restoredPath = path ?? (isNonAuthoritativeCopy(record, stored) ? undefined : stored.status?.path);
  if (restoredPath !== undefined && restore !== undefined && record !== undefined) {
    const wake = (): void => {
      deps.wake(keyOf(stored));
    };
    const order = { stored, id, path: restoredPath, record, restore, wake };
    await report(deps, stored, await restoreVolume(deps, order, signal), signal);
    return { recheckMs: restoreRecheckMs };
  }
  if (path !== undefined) {
    const ensured = await ensureRecord(deps, stored, { known: record, path }, signal);
    await report(
      deps,
      stored,
      describeMade(stored),
      signal,
      {
        path,
        restored: lastRestoreOf(stored, ensured),
        diskBytes: diskBytesOf(stored.spec),
        rawDisk: await describeRawDisk(path),
        recovery: undefined,
        healed: stored.status?.healed && { ...stored.status.healed, promoted: true },
      },
      { ...(record ?? ensured), fit: ensured.fit },
    );
    return { recheckMs: resyncMs };
  }
  if (wasMade && stored.status?.recovery === undefined) {
    const message = `it was created on this member and is missing from pool ${pool}; an empty one is not created in its place`;
    await report(deps, stored, { status: 'False', reason: 'Gone', message, isStalled: true }, signal);
    return { recheckMs: unreachableRecheckMs };
  }
  const from = await findOrigin(deps, stored, signal);
  if ('reason' in from) {
    await report(deps, stored, from, signal);
    return { recheckMs: restoreRecheckMs };
  }
  await records.put(id, { pool, isMade: false });
  const origin =
    stored.status?.recovery === undefined ? withUnpackLimit(from, contentSizeOf(stored.spec)) : from;
  const message = disks.create(pool, id, origin, { isShared: true, ...volumeShapeOf(stored.spec) });
  await report(deps, stored, { status: 'False', reason: 'Making', message }, signal);
  return { recheckMs: workRecheckMs };
}

function describeMade(stored: StorageVolume): ConditionText {
  return (
    buildCannotMoveCondition(stored) ?? { status: 'True', reason: 'Made', message: describeDeletion(stored) }
  );
}

/** A deleted volume keeps serving its users until the last is gone. The message lists them. */
function describeDeletion({ status }: StorageVolume): string {
  const inUse = findCondition(status, 'InUse');
  return inUse?.reason === 'DeletionBlocked' ? inUse.message : '';
}

/** For a volume that exists in its pool: applies its size, and records one that a move has brought as this member's own. */
async function ensureRecord(
  deps: VolumeAgentDeps,
  stored: StorageVolume,
  { known, path }: { readonly known: VolumeRecord | undefined; readonly path: string },
  signal: AbortSignal,
): Promise<VolumeRecord> {
  const { spec, status } = stored;
  const before = known ?? { pool: spec.pool, isMade: false };
  const { pool, isMade } = before;
  const id = volumeIdOf(stored);
  const sizeBytes = spec.size === undefined ? undefined : parseBytes(spec.size);
  if (before.sizeBytes !== sizeBytes) await sizeVolume(deps.disks, pool, id, stored, signal);
  const isNews = !isMade || before.sizeBytes !== sizeBytes;
  const limitBytes = diskBytesOf(spec) === undefined ? sizeBytes : undefined;
  const record = {
    pool,
    isMade: true,
    sizeBytes,
    fit: await checkFit(deps.disks, path, limitBytes, isNews ? undefined : known?.fit),
    createdAt: stored.metadata.creationTimestamp,
    contentType: spec.contentType,
    // Until a restore Operation is reported as done, only this record shows that the restore has happened.
    restored:
      findDiskReplacingOperation(stored) === undefined ? lastRestoreOf(stored, known) : known?.restored,
    epoch: status?.epoch,
  };
  if (
    isNews ||
    !isDeepStrictEqual(known?.fit, record.fit) ||
    before.arrivesWith !== undefined ||
    before.epoch !== record.epoch ||
    before.createdAt === undefined
  )
    await deps.records.put(id, record);
  if (isNews) recordSize(deps, stored, isMade ? 'Resized' : 'Created');
  return record;
}

function recordSize({ events }: VolumeAgentDeps, stored: StorageVolume, reason: string): void {
  const { pool, size = 'unlimited' } = stored.spec;
  events.record(stored, 'Normal', reason, `size in pool ${pool}: ${size}`);
}

/** Returns the volume's initial content: nothing, the files of an image or a backup, or a snapshot of another volume. */
async function findOrigin(
  deps: VolumeAgentDeps,
  { metadata, spec, status }: StorageVolume,
  signal: AbortSignal,
): Promise<DiskOrigin | ConditionText> {
  const { namespace = 'default' } = metadata;
  if (status?.recovery !== undefined) {
    const { backup, digest } = status.recovery;
    // The cluster has packed a backup, so it comes back whole, whatever has been revoked since.
    const found = await findFiles({ ...deps, allowsPrivileged: () => true }, metadata, digest);
    return found ?? { status: 'False', ...describeAwaitedBackup(backup) };
  }
  if (spec.from === undefined || startsWithEmptyDisk(spec)) return { kind: 'nothing' };
  const { kind, name } = spec.from;
  if (kind === 'Image') {
    const digest = deps.images.get(formatKey({ namespace, name }))?.status?.digest;
    const message = `image ${name} is not on this member yet`;
    return (await findFiles(deps, metadata, digest)) ?? { status: 'False', reason: 'ImageNotHere', message };
  }
  const found = await findSnapshotOrigin(
    deps,
    { namespace, name, kind: 'StorageVolume' },
    (volume) => deps.records.get(volume),
    signal,
  );
  return 'reason' in found
    ? { status: 'False', ...found, isStalled: found.reason === 'SnapshotNotFound' }
    : found.from;
}

async function findFiles(
  { allowsPrivileged, disks }: VolumeAgentDeps,
  { namespace = 'default', uid }: StorageVolume['metadata'],
  digest: string | undefined,
): Promise<DiskOrigin | undefined> {
  const found = disks.findOffered(uid) ?? (digest === undefined ? undefined : await disks.findImage(digest));
  return (
    found && {
      kind: 'image',
      digest: found.digest,
      image: { ...found.file, isData: true, isTrusted: allowsPrivileged(namespace) },
    }
  );
}

async function remove(
  deps: VolumeAgentDeps,
  stored: StorageVolume,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const { disks, records } = deps;
  const { finalizers = [] } = stored.metadata;
  if (!finalizers.includes(volumeFinalizer)) return undefined;
  const id = volumeIdOf(stored);
  const { pool = stored.spec.pool, sizeBytes } = (await records.get(id)) ?? {};
  if (stored.status?.path !== undefined && deps.trash.takes(stored)) {
    await disks.giveUp(id);
    await deps.trash.keepDeleted(stored, { pool, volume: id, sizeBytes }, signal);
  }
  const removal = await disks.remove(id, pool, signal, { isForAll: true });
  if (removal === 'UnderWay') return { recheckMs: workRecheckMs };
  if (removal === 'Unreachable') {
    const message = `it will be deleted when pool ${stored.spec.pool} is reachable again`;
    await report(deps, stored, { status: 'False', reason: 'Unreachable', message }, signal);
    return { recheckMs: unreachableRecheckMs };
  }
  await records.remove(id);
  const draft = structuredClone(stored);
  draft.metadata.finalizers = finalizers.filter((finalizer) => finalizer !== volumeFinalizer);
  await commitDraft(deps, resource, stored, draft, signal);
  deps.events.record(stored, 'Normal', 'Deleted', `was removed from pool ${stored.spec.pool}`);
  return undefined;
}

async function report(
  deps: VolumeAgentDeps,
  stored: StorageVolume,
  ready: ConditionText,
  signal: AbortSignal,
  made?: Pick<
    NonNullable<StorageVolume['status']>,
    'diskBytes' | 'healed' | 'path' | 'rawDisk' | 'recovery' | 'restored'
  >,
  record?: VolumeRecord,
): Promise<void> {
  const { clock, events } = deps;
  const draft = structuredClone(stored);
  const status = (draft.status ??= {});
  Object.assign(status, made);
  const isWorking = ready.reason === 'Making' || ready.reason === 'Restoring';
  status.byteProgress = isWorking ? deps.disks.findBytes(volumeIdOf(stored)) : undefined;
  const waiting = ready.isStalled === true ? 'Blocked' : 'Waiting';
  reportDiskReplacement(stored, status, record, ready.reason === 'Restoring' ? 'Started' : waiting);
  recordDiskReplacementTime(stored, status, clock.now());
  setAgentCondition(draft, status, readyCondition, ready, clock.now());
  if (record !== undefined) reportFit(deps, draft, record.fit);
  await commitDraft(deps, resource, stored, draft, signal);
  if (
    ['Failed', 'Gone'].includes(ready.reason) &&
    findCondition(stored.status, readyCondition)?.reason !== ready.reason
  ) {
    events.record(stored, 'Warning', ready.reason, ready.message);
  }
}
