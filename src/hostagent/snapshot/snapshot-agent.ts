import { type Capture, isCaptureTorn, tornCaptureMessage } from '../../api/capture/consistency.ts';
import { readSnapshotGroup } from '../../api/capture/with-volumes.ts';
import { restoredFromAnnotation } from '../../api/cluster/backup.ts';
import { totalmem } from 'node:os';
import { findCondition, type ConditionText, isTrue } from '../../api/conditions.ts';
import { snapshots as resource } from '../../api/generated/resources.ts';
import type { Image } from '../../api/generated/image.ts';
import type { Profile } from '../../api/generated/profile.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import { expandWithExistingProfiles } from '../../api/instance/expand-instance.ts';
import { resourceDemandOf } from '../../api/placement/demand.ts';
import { snapshotFinalizer } from '../../api/names.ts';
import { keyInNamespaceOf } from '../../api/resource.ts';
import { readyCondition } from '../../api/report-condition.ts';
import { findSource } from '../../api/storage/snapshot-source.ts';
import { readSnapshotTimeMs } from '../../api/instance/incoming.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import { describeError } from '../../base/describe-error.ts';
import type { Informer } from '../../runtime/informer.ts';
import type { WorkResult } from '../../runtime/work-queue.ts';
import { commitDraft, setAgentCondition, type AgentTools, type Reconcile } from '../shared/agent-tools.ts';
import type { ImageStore } from '../image/image-store.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import type { InstanceRecords } from '../storage/instance-records.ts';
import type { RecordStore } from '../shared/record-store.ts';
import type { SnapshotRef, VolumeOrigin } from '../storage/driver.ts';
import { withUnpackLimit } from '../storage/content/unpack-limit.ts';
import type { DiskSpace } from '../storage/file-system-size-for-disk-file.ts';
import type { Trash } from '../trash/trash.ts';
import { contentSizeOf } from '../volume/size-volume.ts';
import type { HeldVolumeDeps } from '../volume/is-volume-locked-by-move.ts';
import type { VolumeRecord } from '../storage/volume-record.ts';
import { refuseStateful } from './copy-with-memory.ts';
import { findOriginOutsideNamespace, type ExternalOriginDeps } from './find-foreign-origin.ts';
import { findOwner } from './freeze-writers.ts';
import { locateSnapshot } from '../storage/locate-snapshot.ts';
import type { SnapshotGroups } from './snapshot-groups.ts';
import {
  describeSnapshotJob,
  findPool,
  isSourceDiskHeld,
  isDiskBeingMoved,
  startLockKeyOfDisk,
} from './source-disk.ts';
import { isHostError } from '../exec/host-error.ts';

export interface SnapshotAgentDeps extends AgentTools, HeldVolumeDeps, ExternalOriginDeps {
  /** The snapshots on this member. */
  readonly snapshots: Informer<Snapshot>;
  readonly images: Pick<Informer<Image>, 'get'>;
  readonly profiles: Pick<Informer<Profile>, 'get'>;
  readonly store: Pick<ImageStore, 'find'>;
  readonly disks: Pick<
    InstanceDisks,
    'changeSnapshot' | 'find' | 'findOffered' | 'giveUp' | 'hasSnapshot' | 'isAtWork' | 'isBusy'
  >;
  readonly records: Pick<InstanceRecords, 'get'>;
  readonly volumeRecords: Pick<RecordStore<VolumeRecord>, 'get'>;
  readonly groups: SnapshotGroups;
  readonly trash: Pick<Trash, 'awaits'>;
  /** Requeues a snapshot. */
  readonly wake: (key: string) => void;
}

const firstProgressMs = 300;
const progressRecheckMs = 2_000;
const trashRecheckMs = 200;
const resyncMs = 10 * 60_000;

/** Takes each snapshot once, and removes it with its object. */
export function createSnapshotAgent(deps: SnapshotAgentDeps): Reconcile {
  return async (key, signal) => {
    const stored = deps.snapshots.get(key);
    const place = stored && locateSnapshot(stored);
    if (stored === undefined || place === undefined) return undefined;
    const wake = (): void => {
      deps.wake(key);
    };
    const isDeleted = stored.metadata.deletionTimestamp !== undefined;
    try {
      return await (isDeleted ? remove : keep)(deps, { stored, place, wake }, signal);
    } catch (error) {
      signal.throwIfAborted();
      await report(
        deps,
        stored,
        {
          status: 'False',
          reason: 'Failed',
          message: describeError(error),
          isStalled: isHostError(error, 'NotSupported'),
        },
        signal,
      );
      throw error;
    }
  };
}

interface Subject {
  readonly stored: Snapshot;
  readonly place: SnapshotRef;
  readonly wake: () => void;
}

/** Clients wait for `Stalled`, which is set only when a failure is reported again after some time. */
function recheckUntilStalled({ status }: Snapshot): WorkResult {
  return { recheckMs: isTrue(status, 'Stalled') ? resyncMs : progressRecheckMs };
}

async function keep(
  deps: SnapshotAgentDeps,
  { stored, place, wake }: Subject,
  signal: AbortSignal,
): Promise<WorkResult> {
  const pool = await findPool(deps, stored, place);
  if (pool === undefined) {
    const message = `${stored.spec.of.name} has no disk on this member yet`;
    await report(deps, stored, { status: 'False', reason: 'NoDisk', message }, signal);
    return { recheckMs: progressRecheckMs };
  }
  if (!isBeingTaken(deps, stored, place) && (await deps.disks.hasSnapshot(pool, place, signal))) {
    // The worker of another snapshot may have started the group meanwhile.
    if (isBeingTaken(deps, stored, place)) return { recheckMs: progressRecheckMs };
    await reportTaken(deps, stored, signal);
    const mayHaveFailed = stored.spec.withVolumes === true && stored.status?.takenAt === undefined;
    return mayHaveFailed ? recheckUntilStalled(stored) : { recheckMs: resyncMs };
  }
  if (await isDiskBeingMoved(deps, stored, place)) return { recheckMs: progressRecheckMs };
  if (stored.status?.takenAt !== undefined || stored.spec.renamedFrom !== undefined) {
    if (findOwner(deps, stored)?.status?.swap !== undefined) return { recheckMs: trashRecheckMs };
    // A lost snapshot is not taken again, because the new snapshot would silently hold the disk's current content.
    const message = `it was taken, but is missing from pool ${pool}; it is lost unless its disk comes back, as from the trash`;
    await report(deps, stored, { status: 'False', reason: 'Gone', message, isStalled: true }, signal);
    return { recheckMs: resyncMs };
  }
  if (stored.spec.group !== undefined || stored.spec.withVolumes === true) {
    const ready = await deps.groups.advance(stored, signal);
    await report(deps, stored, ready, signal);
    return recheckUntilStalled(stored);
  }
  const doing = describeSnapshotJob(stored);
  const image = (await findOriginOutsideNamespace(deps, stored, place)) ?? (await findImage(deps, stored));
  if (image === 'missing') {
    const message = `image ${stored.spec.image ?? ''} is not on this member`;
    await report(deps, stored, { status: 'False', reason: 'ImageNotHere', message }, signal);
    return { recheckMs: progressRecheckMs };
  }
  const disk =
    image === undefined ? await startLockKeyOfDisk(deps, stored, pool, place.volume, signal) : undefined;
  if (stored.spec.stateful === true && image?.kind === 'image') throw refuseStateful();
  // Checked again with no `await` before the job, because a handover waits only for jobs that have begun.
  if (isSourceDiskHeld(deps, stored)) return { recheckMs: progressRecheckMs };
  const step = { action: 'createSnapshot', ...place, from: image } as const;
  const message =
    disk === undefined
      ? deps.disks.changeSnapshot(pool, step, { doing, wake, isForeign: image?.kind === 'foreign' })
      : deps.groups.takeAlone({ stored, place, pool, disk }, wake);
  // Progress is not reported yet, because most pools take a snapshot faster than the status write would finish.
  if (isNew(stored, deps.clock.now()) && message === doing) return { recheckMs: firstProgressMs };
  // A retry does not hide the last error until it makes progress.
  if (message !== doing || findCondition(stored.status, readyCondition)?.reason !== 'Failed')
    await report(deps, stored, { status: 'False', reason: 'Taking', message }, signal);
  return { recheckMs: progressRecheckMs };
}

/** The creation time is in whole seconds, and by the clock of another member, which may be ahead. */
function isNew({ metadata, status }: Snapshot, nowMs: number): boolean {
  const ageMs = nowMs - Date.parse(metadata.creationTimestamp ?? '');
  return findCondition(status, readyCondition) === undefined && Math.abs(ageMs) < 1_000 + firstProgressMs;
}

/**
 * The pool is not listed while the snapshot is being taken, because listing is expensive with some drivers and would
 * delay the job.
 */
function isBeingTaken({ disks }: SnapshotAgentDeps, stored: Snapshot, { volume }: SnapshotRef): boolean {
  return (
    stored.status?.takenAt === undefined &&
    disks.isBusy(volume) &&
    disks.isAtWork(volume, describeSnapshotJob(stored))
  );
}

/** Returns the image that the snapshot should hold instead of the disk's content, or undefined if it has none. */
async function findImage(
  deps: SnapshotAgentDeps,
  snapshot: Snapshot,
): Promise<Extract<VolumeOrigin, { kind: 'image' }> | 'missing' | undefined> {
  const { images, store } = deps;
  const { spec } = snapshot;
  if (spec.image === undefined) return undefined;
  const digest = images.get(keyInNamespaceOf(snapshot, spec.image))?.status?.digest;
  const found =
    deps.disks.findOffered(snapshot.metadata.uid) ??
    (digest === undefined ? undefined : await store.find(digest));
  if (found === undefined) return 'missing';
  const isTrusted = deps.allowsPrivileged(snapshot.metadata.namespace ?? 'default');
  const keepsHostname = snapshot.metadata.annotations?.[restoredFromAnnotation] !== undefined;
  const image = {
    ...found.file,
    isData: spec.of.kind === 'StorageVolume',
    isTrusted,
    ...(keepsHostname && { keepsHostname }),
  };
  return withUnpackLimit({ kind: 'image', digest: found.digest, image } as const, findSize(deps, snapshot));
}

/** Returns the size of the snapshot's source disk. */
function findSize(
  { placed, profiles, volumes }: SnapshotAgentDeps,
  snapshot: Snapshot,
): DiskSpace | undefined {
  const { kind, name } = snapshot.spec.of;
  const volume = kind === 'StorageVolume' ? volumes.get(keyInNamespaceOf(snapshot, name)) : undefined;
  if (volume !== undefined) return contentSizeOf(volume.spec);
  const instance = placed.get(keyInNamespaceOf(snapshot, name));
  if (instance === undefined) return undefined;
  const expanded = expandWithExistingProfiles(instance, (profile) =>
    profiles.get(keyInNamespaceOf(snapshot, profile)),
  );
  const { diskBytes, memoryBytes } = resourceDemandOf(expanded, totalmem());
  return diskBytes === 0
    ? undefined
    : { diskBytes, spareBytes: expanded.isMachine === true ? memoryBytes : 0 };
}

/** For a disk in a shared pool, the member writes its record only shortly after the handover. */
function isBeingTakenUp({ placed, volumes }: SnapshotAgentDeps, snapshot: Snapshot): boolean {
  const key = keyInNamespaceOf(snapshot, snapshot.spec.of.name);
  if (snapshot.spec.of.kind === 'StorageVolume') return volumes.get(key)?.status?.formerMembers !== undefined;
  const { metadata, status } = placed.get(key) ?? {};
  return (
    status?.sharedPool !== undefined &&
    metadata?.uid === findSource(snapshot)?.uid &&
    metadata?.deletionTimestamp === undefined
  );
}

async function remove(
  deps: SnapshotAgentDeps,
  { stored, place, wake }: Subject,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const { finalizers = [], name } = stored.metadata;
  deps.groups.forget(stored);
  if (!finalizers.includes(snapshotFinalizer)) return undefined;
  // A snapshot that is still being taken would appear in the pool after its object is gone.
  if (deps.disks.isBusy(place.volume) && deps.disks.isAtWork(place.volume, describeSnapshotJob(stored))) {
    if ((stored.spec.from ?? readSnapshotGroup(stored)) === undefined)
      return { recheckMs: progressRecheckMs };
    await deps.disks.giveUp(place.volume);
  }
  if (await isDiskBeingMoved(deps, stored, place)) return { recheckMs: progressRecheckMs };
  // If this host has no record of the source disk, the disk is gone, and so are its snapshots.
  const pool = await findPool(deps, stored, place);
  if (pool === undefined && isBeingTakenUp(deps, stored)) return { recheckMs: progressRecheckMs };
  if (pool !== undefined && (await deps.disks.hasSnapshot(pool, place, signal))) {
    if (await deps.trash.awaits(stored, signal)) return { recheckMs: trashRecheckMs };
    // Read again, because the disk may have gone to the trash during these requests.
    if (isSourceDiskHeld(deps, stored) || (await findPool(deps, stored, place)) === undefined)
      return { recheckMs: progressRecheckMs };
    const doing = `deleting snapshot ${name}`;
    deps.disks.changeSnapshot(pool, { action: 'deleteSnapshot', ...place }, { doing, wake });
    return { recheckMs: progressRecheckMs };
  }
  const draft = structuredClone(stored);
  draft.metadata.finalizers = finalizers.filter((finalizer) => finalizer !== snapshotFinalizer);
  await commitDraft(deps, resource, stored, draft, signal);
  deps.events.record(stored, 'Normal', 'Deleted', `deleted a snapshot of ${stored.spec.of.name}`);
  return undefined;
}

async function reportTaken(deps: SnapshotAgentDeps, stored: Snapshot, signal: AbortSignal): Promise<void> {
  const { spec, status } = stored;
  const isOwn = (spec.from ?? spec.image ?? spec.renamedFrom) === undefined;
  const isReported = status?.takenAt !== undefined;
  const found = isReported ? status.capture : isOwn ? deps.groups.conclude(stored) : spec.capture;
  if (found !== undefined && 'reason' in found) return report(deps, stored, found, signal);
  const ready = {
    status: 'True',
    reason: 'Taken',
    message: isCaptureTorn(found) ? tornCaptureMessage : '',
  } as const;
  await report(deps, stored, ready, signal, found);
}

async function report(
  deps: SnapshotAgentDeps,
  stored: Snapshot,
  ready: ConditionText,
  signal: AbortSignal,
  capture?: Capture,
): Promise<void> {
  const { clock, events } = deps;
  const draft = structuredClone(stored);
  const status = (draft.status ??= {});
  if (ready.status === 'True' && status.takenAt === undefined) {
    const { from, renamedFrom } = stored.spec;
    status.takenAt =
      (renamedFrom ?? from)?.takenAt ?? formatTimestamp(readSnapshotTimeMs(stored, clock.now()));
    status.sequence = renamedFrom?.sequence ?? Math.floor(clock.now());
    if (capture !== undefined) status.capture = { ...status.capture, ...capture };
  }
  setAgentCondition(draft, status, readyCondition, ready, clock.now());
  await commitDraft(deps, resource, stored, draft, signal);
  const before = findCondition(stored.status, readyCondition)?.reason;
  if (ready.reason === 'Taken' && stored.status?.takenAt === undefined) {
    const verb = stored.spec.renamedFrom === undefined ? 'created' : 'renamed';
    events.record(stored, 'Normal', 'Taken', `${verb} a snapshot of ${stored.spec.of.name}`);
  } else if (['Failed', 'Gone'].includes(ready.reason) && before !== ready.reason) {
    events.record(stored, 'Warning', ready.reason, ready.message);
  }
}
