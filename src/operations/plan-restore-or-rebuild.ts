import { includesVolumeSnapshots } from '../api/capture/with-volumes.ts';
import { restoredByAnnotation } from '../api/cluster/backup.ts';
import { findCondition, isTrue } from '../api/conditions.ts';
import type { InstanceStatusOperation } from '../api/generated/instance.ts';
import { classifyProgress } from '../api/instance/instance-progress.ts';
import { findPendingTransferRestore, readDiskID } from '../api/storage/disk-requests.ts';
import { overSizeCondition } from '../api/storage/disk-space.ts';
import {
  formatSettings,
  formerSettingsAnnotation,
  settingsRestoredByAnnotation,
  withSnapshotSettings,
} from '../api/storage/snapshot-settings.ts';
import { asObject } from '../base/json-object.ts';
import { mergeDiff } from '../runtime/commit.ts';
import { planSnapshotWait } from './plan-snapshot.ts';
import {
  fail,
  findDispatchedRequest,
  planWaitUntilReady,
  dispatchRequestToMember,
  hasDisk,
  isInstance,
  planClaimWait,
  readImage,
  waitForMember,
  type OperationFacts,
  type Step,
} from './step.ts';

/** All annotations of an object may have 256 KiB together. */
const maxFormerSettingsBytes = 192 * 1_024;

/** Plans the actions Restore and Rebuild. */
export function planRestoreOrRebuild(facts: OperationFacts): Step {
  const {
    operation: { spec, status },
    target,
  } = facts;
  if (status?.applied === true) return planAfterReplacement(facts);
  // An earlier release has created it for a spec field, which does nothing now.
  if (spec.request !== undefined)
    return fail('Removed', `spec.${spec.action.toLowerCase()} no longer has an effect`);
  const request = findDispatchedRequest(facts);
  if (request?.phase === 'Done') return { kind: 'applied' };
  if (spec.diskID !== readDiskID(target)) return fail('DiskChanged', 'another request has replaced the disk');
  if (hasDisk(target) && findPendingTransferRestore(target) !== undefined)
    return fail('RequestPending', 'a Transfer is giving it a new disk; wait for it');
  if (request !== undefined) return followMember(facts, request);
  if (spec.withVolumes === undefined && includesVolumeSnapshots(facts.snapshot))
    return fail('HasVolumes', 'the snapshot has volumes; set spec.withVolumes of the Operation');
  const wait = planClaimWait(facts);
  if (wait !== undefined) return wait;
  return spec.action === 'Rebuild'
    ? beginRebuild(facts)
    : (planSnapshotWait(facts) ??
        planSettings(facts) ??
        dispatchRequestToMember(facts, { action: 'Restore', diskID: spec.diskID, snapshot: spec.snapshot }));
}

function planAfterReplacement({ operation: { metadata, spec }, target }: OperationFacts): Step {
  const prefix = 'the disk was replaced, but: ';
  if (spec.withSettings === true && target.metadata.annotations?.[formerSettingsAnnotation] !== undefined) {
    const patch = { metadata: { annotations: { [formerSettingsAnnotation]: null } } };
    return { kind: 'patch', object: target, patch };
  }
  // A BackupRestore checks all its disks at its end. It would be undone if this step failed.
  const isAlone = metadata.annotations?.[restoredByAnnotation] === undefined;
  const overSize = findCondition(target.status, overSizeCondition);
  if (isAlone && overSize !== undefined) return fail(overSizeCondition, prefix + overSize.message);
  return planWaitUntilReady(classifyProgress(target), prefix);
}

/** Restores the snapshot's settings before its disk, so that the disk stays unchanged if the API rejects the settings. */
function planSettings({ operation: { metadata, spec }, snapshot, target }: OperationFacts): Step | undefined {
  if (spec.withSettings !== true || snapshot === undefined || !isInstance(target)) return undefined;
  // The annotation shows that the write is done. Comparing the specs cannot, because admission may add defaults.
  if (target.metadata.annotations?.[settingsRestoredByAnnotation] === metadata.uid) return undefined;
  const wanted = withSnapshotSettings(target, snapshot);
  if (wanted === undefined)
    return fail('NoSettings', 'the snapshot holds only the disk; restore it without settings');
  if (mergeDiff(target.spec, wanted.spec) === undefined) return undefined;
  const former = formatSettings(target);
  const annotations = {
    ...wanted.metadata.annotations,
    [settingsRestoredByAnnotation]: metadata.uid,
    [formerSettingsAnnotation]: Buffer.byteLength(former) > maxFormerSettingsBytes ? undefined : former,
  };
  const patch = asObject(mergeDiff(target, { ...wanted, metadata: { ...wanted.metadata, annotations } }));
  return { kind: 'patch', object: target, patch };
}

function beginRebuild(facts: OperationFacts): Step {
  const {
    operation: { spec },
    target,
  } = facts;
  const formerImage = readImage(target);
  const image = spec.image ?? formerImage;
  if (image === undefined)
    return fail('NoImage', 'it was created without an image; set spec.image of the Operation');
  if (hasDisk(target))
    return dispatchRequestToMember(facts, { action: 'Rebuild', diskID: spec.diskID, image, formerImage });
  if (awaitsOtherDisk(target)) {
    const progress = classifyProgress(target);
    return progress.kind === 'waiting' && progress.isStalled
      ? planWaitUntilReady(progress)
      : waitForMember(target, progress);
  }
  // The instance has no disk to erase. Its first disk will be created from the requested image.
  return image === formerImage
    ? { kind: 'applied' }
    : { kind: 'patch', object: target, patch: { spec: { image } } };
}

/** Whether the instance's first disk will have data: from a rename, a copy or a backup. */
function awaitsOtherDisk({ spec, status }: OperationFacts['target']): boolean {
  return (
    ('renamedFrom' in spec ? spec.renamedFrom : undefined) !== undefined ||
    (spec.from ?? status?.recovery) !== undefined
  );
}

function followMember(
  { operation, target }: OperationFacts,
  { image, phase }: InstanceStatusOperation,
): Step {
  if (image !== undefined && image !== readImage(target))
    return { kind: 'patch', object: target, patch: { spec: { image } } };
  const { message = '', reason } =
    findCondition(target.status, target.kind === 'Instance' ? 'Prepared' : 'Ready') ?? {};
  if (phase === 'Blocked') return fail('Blocked', message);
  // An overwrite fails instead of waiting, because the instance that uses the volume is writing data that the
  // BackupRestore's safety snapshot lacks.
  const isOverwrite = operation.metadata.annotations?.[restoredByAnnotation] !== undefined;
  if (isOverwrite && phase === 'Waiting' && reason === 'InUse') return fail('InUse', message);
  const progress = classifyProgress(target);
  // A stall counts only once the member has seen the request, because the request may fix its cause.
  if (phase !== undefined && isTrue(target.status, 'Stalled') && progress.kind === 'waiting')
    return planWaitUntilReady(progress);
  return waitForMember(target, progress);
}
