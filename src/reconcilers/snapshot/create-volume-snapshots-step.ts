import { isApiError } from '../../api/api-error.ts';
import { isManagedSnapshot, isTemporarySnapshot, temporaryLabel } from '../../api/capture/build-capture.ts';
import {
  includesVolumeSnapshots,
  listCapturedVolumes,
  readSnapshotGroup,
  volumesRequestedCondition,
  isCapturedVolumeSnapshot,
} from '../../api/capture/with-volumes.ts';
import { findCondition, setCondition } from '../../api/conditions.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import { volumeSnapshotsFinalizer } from '../../api/names.ts';
import { readyCondition } from '../../api/report-condition.ts';
import { shortNameOf } from '../../api/storage/snapshot-names.ts';
import { findSource, nameVolumeSnapshot } from '../../api/storage/snapshot-source.ts';
import type { Draft } from '../draft.ts';
import { addFinalizer, hasFinalizer, isDeleting, removeFinalizer } from '../finalizers.ts';
import { type Step, settled } from '../step.ts';
import type { ExpiryDeps } from './expiry.ts';
import type { OwnerAndFinalizerDeps } from './held.ts';

export interface VolumeSnapshotsDeps extends ExpiryDeps, OwnerAndFinalizerDeps {
  /** The volumes that only it writes, and that have a disk on its member. Undefined while the instance has none, or is moving. */
  readonly listVolumes: (instance: string) => readonly string[] | undefined;
  /** Reads from the API, because a Snapshot that the cache lacks would be left behind. */
  readonly read: (name: string, signal: AbortSignal) => Promise<Snapshot | undefined>;
  readonly create: (snapshot: Snapshot, signal: AbortSignal) => Promise<unknown>;
  readonly expire: (snapshot: Snapshot, expiresAt: string | null, signal: AbortSignal) => Promise<unknown>;
}

const maxVolumes = 255;

/** Creates the Snapshots for `spec.withVolumes`. Their names are stored first, so that a new leader creates the same ones. */
export const createVolumeSnapshotsStep: Step<Draft<Snapshot>, VolumeSnapshotsDeps> = {
  async run(draft, { listVolumes, read, create, nowMs }, signal) {
    const { apiVersion, kind, metadata, spec, status } = draft;
    if (
      spec.withVolumes !== true ||
      status.takenAt !== undefined ||
      findCondition(status, readyCondition)?.reason === 'Failed'
    )
      return settled;
    const { namespace = '', uid: partOf = '' } = metadata;
    const group = readSnapshotGroup(draft);
    if (group === undefined) {
      const own = `${shortNameOf(draft).slice(0, 63)}-${partOf.slice(0, 8)}`;
      const names = listVolumes(spec.of.name)?.slice(0, maxVolumes);
      if (names === undefined)
        return { kind: 'waiting', reason: 'NoDisk', message: 'waiting for its disks', recheckMs: 1_000 };
      status.capture = { volumes: names.map((name) => ({ name, snapshot: nameVolumeSnapshot(name, own) })) };
      return settled;
    }
    const marks = isTemporarySnapshot(metadata) && { labels: { [temporaryLabel]: 'true' } };
    for (const { name, snapshot } of listCapturedVolumes(draft)) {
      if ((await read(snapshot, signal)) !== undefined) continue;
      const part = { of: { kind: 'StorageVolume', name }, group, partOf } as const;
      await create(
        { apiVersion, kind, metadata: { namespace, name: snapshot, ...marks }, spec: part },
        signal,
      ).catch((error: unknown) => {
        if (!isApiError(error, 'Forbidden', 'Invalid')) throw error;
        const refusal = { status: 'False', reason: 'SnapshotRefused', message: error.message } as const;
        setCondition(status, { type: volumesRequestedCondition, ...refusal }, nowMs());
      });
    }
    return settled;
  },
};

/** Deletes the Snapshots of the volumes together with that of the instance. */
export const deleteVolumeSnapshotsStep: Step<Snapshot, VolumeSnapshotsDeps> = {
  async run(draft, deps, signal) {
    const { metadata, spec, status } = draft;
    if (!isDeleting(metadata)) {
      if (includesVolumeSnapshots(draft)) addFinalizer(metadata, volumeSnapshotsFinalizer);
      // Its predecessor has left its expiry on the parts.
      if (spec.renamedFrom !== undefined) await passOnExpiry(draft, deps, signal);
      return settled;
    }
    if (!hasFinalizer(metadata, volumeSnapshotsFinalizer)) return settled;
    const source = deps.getSource(spec.of)?.metadata;
    // Volumes outlive their instance, which may have been renamed, or may return from the trash.
    const isOrphan = source === undefined || source.uid !== findSource(draft)?.uid || isDeleting(source);
    if (isOrphan && status?.takenAt !== undefined && !isManagedSnapshot(metadata))
      await passOnExpiry(draft, deps, signal);
    else for (const part of await readParts(draft, deps, signal)) await deps.remove(part, signal);
    removeFinalizer(metadata, volumeSnapshotsFinalizer);
    return settled;
  },
};

async function passOnExpiry(whole: Snapshot, deps: VolumeSnapshotsDeps, signal: AbortSignal): Promise<void> {
  const { expiresAt } = whole.spec;
  for (const part of await readParts(whole, deps, signal))
    if (part.spec.expiresAt !== expiresAt) await deps.expire(part, expiresAt ?? null, signal);
}

async function readParts(
  whole: Snapshot,
  { read }: VolumeSnapshotsDeps,
  signal: AbortSignal,
): Promise<Snapshot[]> {
  const parts: Snapshot[] = [];
  for (const { snapshot } of listCapturedVolumes(whole)) {
    const part = await read(snapshot, signal);
    if (part !== undefined && isCapturedVolumeSnapshot(part)) parts.push(part);
  }
  return parts;
}
