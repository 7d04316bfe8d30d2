import { isDeepStrictEqual } from 'node:util';
import { copyLabelsAndAnnotations } from '../../api/copy-labels-and-annotations.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { buildIdentityAnnotation } from '../../api/identity.ts';
import { pickSetMarks } from '../../api/instance/set-marks.ts';
import {
  finalReplicaAnnotation,
  replicaOfAnnotation,
  replicatedAtAnnotation,
  standbySinceAnnotation,
} from '../../api/link/replica.ts';
import { withReadOnlyVolumes } from '../../api/storage/volume-writers.ts';
import { deriveInstanceCopySpec, deriveVolumeCopySpec } from '../../reconcilers/transfer/derive-copy-spec.ts';
import {
  isReportedStopped,
  isInstance,
  describeDisk,
  type InstanceOrVolume,
} from '../../reconcilers/transfer/evaluate-plan.ts';
import { namePassSnapshot, readPassCapture } from './snapshot-source-disks.ts';
import {
  isBesideOriginal,
  readKeptIdentity,
  listDiskCopyPairs,
  requireCopy,
  requireSourceObject,
  TransferRefused,
  buildWaitForReady,
  type DiskCopyPair,
  type TransferContext,
  type Phase,
} from './transfer-context.ts';
import { copyDependencies, requireSameStandby } from './prepare.ts';
import { dropConflictingAddresses } from './within-cluster.ts';

/**
 * Runs when all disks have arrived, and restores each copy from its fetched snapshot. The copy's member does that
 * atomically, and needs no further help from the controller.
 */
export const restoreCopiesPhase: Phase = async (context) => {
  const { spec, status, target } = context;
  await requireSameStandby(context);
  const originals = new Map<DiskCopyPair, InstanceOrVolume>();
  for (const pair of listDiskCopyPairs(context))
    originals.set(pair, await requireSourceObject(context, pair));
  for (const original of originals.values())
    if (isInstance(original)) await copyDependencies(context, original);
  const pending: InstanceOrVolume[] = [];
  // Restore the volumes before the instance, because its spec may refer to a new volume.
  for (const [pair, original] of [...originals].toReversed()) {
    const copy = await requireCopy(context, pair);
    const restore = { snapshot: namePassSnapshot(context, pair.copy) };
    if (isDeepStrictEqual(copy.status?.restored, restore)) continue;
    requireUnused(context, copy, restore.snapshot);
    await target.changeDisk(copy, await describeCopy(context, pair, original, copy));
    pending.push(copy);
  }
  const [first] = pending;
  if (first !== undefined)
    return buildWaitForReady(`${describeDisk(first)} to take its new disk`, target, first);
  if (spec.mode !== 'Move')
    Object.assign(status, { copiedAt: status.passAt, capture: await readPassCapture(context) });
  return 'Snapshots';
};

function requireUnused(
  { spec, run, target }: TransferContext,
  copy: InstanceOrVolume,
  snapshot: string,
): void {
  if (copy.spec.hold === run || spec.mode === 'Replicate' || copy.spec.restore?.snapshot === snapshot) return;
  if (spec.mode !== 'Refresh' || (isInstance(copy) && !isReportedStopped(copy)))
    throw new TransferRefused(`${describeDisk(copy)} came into use ${target.where} during the transfer`);
}

async function describeCopy(
  context: TransferContext,
  pair: DiskCopyPair,
  original: InstanceOrVolume,
  existing: InstanceOrVolume,
): Promise<InstanceOrVolume> {
  const { spec, status, run, target } = context;
  const { labels, annotations } = copyLabelsAndAnnotations(original.metadata);
  // The standby may have the same InstanceSet, which adopts the replicas after a promotion.
  const ofSet = pickSetMarks(spec.mode === 'Replicate' ? original.metadata : {});
  const replica = {
    [standbySinceAnnotation]: status.targetSince,
    [replicatedAtAnnotation]: status.passAt,
    [finalReplicaAnnotation]: status.sourceSince,
  } as Record<string, string>; // undefined values remove the annotation
  const metadata = {
    ...existing.metadata,
    labels: { ...existing.metadata.labels, ...labels, ...ofSet.labels },
    annotations: {
      ...existing.metadata.annotations,
      ...annotations,
      ...ofSet.annotations,
      ...(await readKeptIdentity(context, original)),
      ...(spec.mode === 'Move'
        ? buildIdentityAnnotation(existing.metadata.name, original.metadata)
        : { [replicaOfAnnotation]: pair.original.uid }),
      ...(spec.mode === 'Replicate' ? replica : {}),
    },
  };
  // A pending restore runs before any start, so the same write can release the hold.
  const desired = {
    restore: { snapshot: namePassSnapshot(context, pair.copy) },
    hold: spec.mode === 'Move' ? run : undefined,
  };
  if (!isInstance(existing))
    return {
      ...existing,
      metadata,
      spec: { ...deriveVolumeCopySpec(original as StorageVolume, { existing }), ...desired },
    }; // the original and its copy are of the same kind
  const carried = deriveInstanceCopySpec(original as Instance, { existing }, await target.readProfiles()); // same kind as its copy
  const isTwin = spec.mode !== 'Move' && spec.mode !== 'Replicate';
  const own = isBesideOriginal(context)
    ? withReadOnlyVolumes(carried, await target.readProfiles(), () => true).spec
    : carried;
  return {
    ...existing,
    metadata,
    spec: {
      ...dropConflictingAddresses(context, own),
      ...desired,
      ...(isTwin ? { running: false } : {}),
    },
  };
}
