import { nameCapture } from '../../api/capture/build-capture.ts';
import { includesVolumeSnapshots } from '../../api/capture/with-volumes.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Operation } from '../../api/generated/operation.ts';
import { operations } from '../../api/generated/resources.ts';
import { describeClaim } from '../../api/instance/claim.ts';
import { instanceSetLabel } from '../../api/instance/set-marks.ts';
import { readDiskID } from '../../api/storage/disk-requests.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import { isDeleting } from '../finalizers.ts';
import {
  findNotReadyReason,
  isDownForExternalReason,
  isServing,
  needsRestart,
  findOtherDisruptionClaim,
} from './replica-state.ts';
import { planNeededRestart } from './restart.ts';
import {
  findSnapshot,
  isChangedByRollout,
  isOverdue,
  markChangedByRollout,
  revertReplica,
  trackDeadline,
  type ReplicaRecord,
  type Rollout,
} from './rollout-record.ts';
import {
  timedRecheckMs,
  waitingOutcome,
  type RolloutStep,
  type RolloutInput,
  type RolloutWrite,
} from './rollout-step.ts';

interface Recorded {
  readonly replica: Instance;
  readonly record: ReplicaRecord;
}

interface ReplicaStep extends Recorded {
  /** What the rollback waits for on this replica. Absent when the replica is done, or is waiting for its turn. */
  readonly activity?: string;
  readonly write?: RolloutWrite | undefined;
  /** Why the replica's disk cannot be restored. */
  readonly loss?: string;
}

const longestMessage = 2_000;

/**
 * Plans the rollback of an in-place rollout. A single write reverts a replica's spec and marks it for the restore, so a
 * crash cannot separate the two. Replicas that are down are reverted at once, and the others within `maxUnavailable`.
 */
export function planRollback(situation: RolloutInput, rollout: Rollout): RolloutStep {
  const { kept, settings } = situation;
  const records = new Map(rollout.replicas?.map((record) => [record.uid, record]));
  const recorded = kept.flatMap((replica): Recorded | [] => {
    const record = records.get(replica.metadata.uid ?? '');
    return record === undefined ? [] : { replica, record };
  });
  const changed = recorded.filter(({ replica }) => isChangedByRollout(rollout, replica));
  const reverted = recorded
    .filter(({ replica }) => !isChangedByRollout(rollout, replica))
    .map((one) => followRevert(situation, rollout, one));
  const down = changed.filter(
    ({ replica }) => !isServing(replica) || findNotReadyReason(replica) !== undefined,
  );
  const up = changed.filter((one) => !down.includes(one));
  const slots = Math.max(
    settings.maxUnavailable - down.length - reverted.filter(({ activity }) => activity !== undefined).length,
    0,
  );
  const steps: readonly ReplicaStep[] = [
    ...[...down, ...up.slice(0, slots)].map((one) => planRevert(situation, rollout, one)),
    ...reverted,
    ...up.slice(slots).map((one) => ({ ...one, record: trackDeadline(situation, one.record, false) })),
  ];
  const late = steps.find(({ record }) => isOverdue(situation, record));
  const notes = [
    ...steps.flatMap(({ loss }) => loss ?? []),
    ...(late === undefined ? [] : [`then the rollback timed out: ${late.activity ?? ''}`]),
  ];
  const message = sanitizeAndTruncateLine([rollout.message, ...notes].join('; '), longestMessage);
  const activity = steps.find((step) => step.activity !== undefined)?.activity;
  const outcome = waitingOutcome(
    'RollingBack',
    `rolling back (${activity ?? 'finishing'}): ${message}`,
    timedRecheckMs,
  );
  if (late !== undefined || activity === undefined) {
    const phase = late === undefined ? 'RolledBack' : 'RollbackFailed';
    return { writes: [], outcome, rollout: { id: rollout.id, hash: rollout.hash, phase, message } };
  }
  const replicas = steps.map(({ record }) => record);
  return {
    writes: steps.flatMap(({ write }) => write ?? []),
    outcome,
    rollout: { ...rollout, message, replicas },
  };
}

function planRevert(situation: RolloutInput, rollout: Rollout, { replica, record }: Recorded): ReplicaStep {
  const claim = findOtherDisruptionClaim(replica);
  if (claim !== undefined) {
    const activity = `${record.name}: ${describeClaim(claim)}`;
    return { replica, record: trackDeadline(situation, record, false), activity };
  }
  const { diskID, ...diskless } = record;
  const object = revertReplica(situation.set, replica, record);
  const step = {
    replica,
    record: trackDeadline(situation, record, true),
    activity: `reverting ${record.name}`,
  };
  if (diskID === undefined) return { ...step, write: { verb: 'update', before: replica, object } };
  const snapshot = findSnapshot(situation, rollout, record.name);
  const keepDisk = (cause: string): ReplicaStep => ({
    ...step,
    record: diskless,
    loss: `the disk of ${record.name} was not restored, because ${cause}`,
  });
  if (diskID !== readDiskID(replica)) return keepDisk('it was restored or rebuilt during the rollout');
  if (snapshot === undefined || isDeleting(snapshot.metadata)) return keepDisk('its snapshot was deleted');
  const marked = markChangedByRollout(object, markRestoring(rollout));
  return { ...step, write: { verb: 'update', before: replica, object: marked } };
}

/** The write that reverts the spec leaves this mark, until the restore has succeeded. */
function markRestoring(rollout: Rollout): Rollout {
  return { ...rollout, id: `${rollout.id}-restoring` };
}

function buildRestore(situation: RolloutInput, rollout: Rollout, { name, diskID }: ReplicaRecord): Operation {
  const { set } = situation;
  const { id } = rollout;
  const withVolumes = includesVolumeSnapshots(findSnapshot(situation, rollout, name));
  const of = { kind: 'Instance', name } as const;
  const snapshot = nameCapture({ purpose: 'rollout', id }, of);
  return {
    apiVersion: operations.apiVersion,
    kind: operations.kind,
    metadata: {
      namespace: set.metadata.namespace ?? '',
      name: `${name}-rollback-${id}`,
      labels: { [instanceSetLabel]: set.metadata.name },
    },
    spec: { action: 'Restore', of, snapshot, diskID, withVolumes },
  };
}

function followRevert(situation: RolloutInput, rollout: Rollout, { replica, record }: Recorded): ReplicaStep {
  const wait = (activity: string, isTimed: boolean, write?: RolloutWrite): ReplicaStep => ({
    replica,
    activity,
    write,
    record: trackDeadline(situation, record, isTimed && !isDownForExternalReason(replica)),
  });
  if (isChangedByRollout(markRestoring(rollout), replica)) {
    const activity = `restoring the disks of ${record.name}`;
    const object = buildRestore(situation, rollout, record);
    const found = situation.getOperation(object.metadata.name);
    if (found === undefined) return wait(activity, true, { verb: 'create', object });
    const { outcome } = found.status ?? {};
    if (outcome === undefined) return wait(activity, false);
    if (outcome.phase !== 'Succeeded') return wait(`${activity}: ${outcome.message}`, true);
    return wait(activity, false, {
      verb: 'update',
      before: replica,
      object: markChangedByRollout(replica, undefined),
    });
  }
  // A replica that was not ready before the change is not expected to be ready now.
  const obstacle =
    record.wasReady === true || needsRestart(replica) ? findNotReadyReason(replica) : undefined;
  if (obstacle === undefined) return { replica, record: trackDeadline(situation, record, false) };
  return wait(`${record.name} is not ready: ${obstacle}`, true, planNeededRestart(situation, replica));
}
