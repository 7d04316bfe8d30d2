import { evaluateCapture } from '../../api/capture/evaluate-capture.ts';
import { findCondition } from '../../api/conditions.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import { describeClaim, findDisruptionClaim } from '../../api/instance/claim.ts';
import { findPlacementFailure } from '../../api/instance/instance-progress.ts';
import { hashTemplate } from '../../api/instance/instance-set.ts';
import { readyCondition } from '../../api/report-condition.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import { isDeleting } from '../finalizers.ts';
import { blocked } from '../step.ts';
import {
  chooseReplicasToDisrupt,
  hasDurationElapsed,
  listNames,
  waitForBusyReplicas,
  listClaimedReplicas,
} from './pace.ts';
import {
  findNotReadyReason,
  isAvailable,
  isDownForExternalReason,
  isStopped,
  findOtherDisruptionClaim,
} from './replica-state.ts';
import { planNeededRestart } from './restart.ts';
import {
  buildSnapshot,
  findSnapshot,
  isChangedByRollout,
  isOverdue,
  markChangedByRollout,
  recordReplica,
  trackDeadline,
  withoutTimes,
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

interface ReplicaStep {
  readonly replica: Instance;
  readonly record: ReplicaRecord | undefined;
  /** The replica needs the change, and is waiting for its turn. */
  readonly isQueued?: true;
  /** The action in progress on the replica, or what the rollout waits for. */
  readonly activity?: string;
  readonly write?: RolloutWrite | undefined;
}

// The snapshot taken before a replica's update is valid for 300 s, because a rollback to an older one would lose more data
// than necessary. It is retaken only after 310 s: the gap keeps a stale cache from deleting the snapshot of a replica that has
// just been updated.
const snapshotFreshMs = 300_000;
const snapshotRetakenMs = 310_000;
const lostRetakenMs = 15_000;

export function beginRollout({ set }: RolloutInput): Rollout {
  const { uid = '', resourceVersion = '' } = set.metadata;
  return {
    id: sha256Hex(`${uid} ${resourceVersion}`).slice(0, 8),
    hash: hashTemplate(set),
    phase: 'Updating',
  };
}

/**
 * Plans the next step of an in-place rollout, and returns no rollout once it is done. Each replica is recorded in the status
 * one pass before it is changed. A new template joins the running rollout, so a rollback returns to the last complete state.
 */
export function planInPlace(situation: RolloutInput, stored: Rollout): RolloutStep {
  const { set, plan, kept, settings } = situation;
  const records = new Map(stored.replicas?.map((record) => [record.uid, record]));
  const targets = new Map(plan.update.map(({ before, after }) => [before, after]));
  const steps = kept.map((replica) =>
    planReplica(situation, stored, replica, records.get(replica.metadata.uid ?? ''), targets.get(replica)),
  );
  const rollout = { ...stored, hash: hashTemplate(set) };
  const failed = steps.find(
    ({ record }) => record !== undefined && record.readySince === undefined && isOverdue(situation, record),
  );
  if (failed !== undefined) {
    const { replica } = failed;
    const message = sanitizeAndTruncateLine(
      `${replica.metadata.name} was not ready within ${settings.deadlineMs / 1_000}s: ${findNotReadyReason(replica) ?? ''}`,
      1_000,
    );
    if (!settings.isRestoredOnFailure) return halt(situation, rollout, steps, message);
    const replicas = steps.flatMap(({ record }) => (record === undefined ? [] : withoutTimes(record)));
    const outcome = waitingOutcome('RollingBack', `rolling back: ${message}`, timedRecheckMs);
    return { writes: [], outcome, rollout: { ...rollout, phase: 'RollingBack', message, replicas } };
  }
  const queued = steps.filter(({ isQueued }) => isQueued).map(({ replica }) => replica);
  const busy = steps.filter(
    ({ replica, isQueued, activity }) => !isQueued && (activity !== undefined || !isAvailable(set, replica)),
  );
  // Changing a replica that stays stopped interrupts nothing.
  const idle = queued.filter(
    (one) =>
      findDisruptionClaim(one) === undefined &&
      isStopped(one) &&
      isStopped(targets.get(one) ?? one) &&
      !isAvailable(set, one),
  );
  const next = new Set([...idle, ...chooseReplicasToDisrupt(situation, queued, busy.length)]);
  const activity =
    next.size > 0
      ? `updating ${listNames([...next])}`
      : steps.find((step) => step.activity !== undefined)?.activity;
  const replicas = steps.flatMap(({ replica, record }) =>
    next.has(replica) ? withoutTimes(record ?? recordReplica(set, replica)) : (record ?? []),
  );
  const updating = waitingOutcome('Updating', activity ?? 'finishing', timedRecheckMs);
  const isDone = activity === undefined && queued.length === 0;
  return {
    writes: steps.flatMap(({ write }) => write ?? []),
    outcome:
      activity === undefined
        ? (waitForBusyReplicas(situation, [
            ...busy.map(({ replica }) => replica),
            ...listClaimedReplicas(queued),
          ]) ?? updating)
        : updating,
    rollout: isDone ? undefined : { ...rollout, replicas },
  };
}

/** Begins no other change. The rollout goes on when the replica becomes ready, or gets another template. */
function halt(
  { set }: RolloutInput,
  rollout: Rollout,
  steps: readonly ReplicaStep[],
  message: string,
): RolloutStep {
  const advice = `change the template, or run "muster rollout undo ${set.metadata.name}"`;
  return {
    writes: steps.flatMap(({ write }) => write ?? []),
    outcome: blocked('ProgressDeadlineExceeded', `the rollout has halted: ${message}; ${advice}`, true),
    rollout: { ...rollout, replicas: steps.flatMap(({ record }) => record ?? []) },
  };
}

function planReplica(
  situation: RolloutInput,
  rollout: Rollout,
  replica: Instance,
  record: ReplicaRecord | undefined,
  target: Instance | undefined,
): ReplicaStep {
  const isChanged = isChangedByRollout(rollout, replica);
  if (record === undefined && isChanged) return recordCreated(situation, replica);
  if (target === undefined)
    return record !== undefined && isChanged ? followChange(situation, replica, record) : { replica, record };
  if (record === undefined || record.readySince !== undefined) return { replica, record, isQueued: true };
  const claim = findOtherDisruptionClaim(replica);
  if (claim !== undefined)
    return { replica, record: withoutTimes(record), activity: `${record.name}: ${describeClaim(claim)}` };
  const write: RolloutWrite = {
    verb: 'update',
    before: replica,
    object: markChangedByRollout(target, rollout),
  };
  const change = { replica, record: withoutTimes(record), activity: `changing ${record.name}`, write };
  return isChanged || !situation.settings.isRestoredOnFailure
    ? change
    : (planSnapshot(situation, rollout, replica, record) ?? change);
}

/** Records a replica created during the rollout. It has no snapshot, so a rollback only gives it the last stable spec. */
function recordCreated({ set }: RolloutInput, replica: Instance): ReplicaStep {
  const { name, uid = '' } = replica.metadata;
  return { replica, record: { name, uid, hash: set.status?.stableHash ?? '' }, activity: `creating ${name}` };
}

/** Returns undefined once the replica can be changed. */
function planSnapshot(
  situation: RolloutInput,
  rollout: Rollout,
  replica: Instance,
  stored: ReplicaRecord,
): ReplicaStep | undefined {
  const { set, nowMs } = situation;
  const record = recordReplica(set, replica);
  const snapshot = findSnapshot(situation, rollout, record.name);
  const step = { replica, record, activity: `taking a snapshot of ${record.name}` };
  if (snapshot !== undefined && record.diskID !== stored.diskID)
    return { ...step, record: stored, write: { verb: 'delete', object: snapshot } };
  if (record.diskID !== stored.diskID || record.overrides !== stored.overrides) return step;
  if (record.diskID === undefined) return undefined;
  if (snapshot === undefined)
    return { ...step, write: { verb: 'create', object: buildSnapshot(situation, rollout, record.name) } };
  return followSnapshot(step, snapshot, nowMs);
}

function followSnapshot(
  step: ReplicaStep & { readonly activity: string },
  snapshot: Snapshot,
  nowMs: number,
): ReplicaStep | undefined {
  const ready = findCondition(snapshot.status, readyCondition);
  const state = evaluateCapture([snapshot]);
  if ('message' in state && !isDeleting(snapshot.metadata)) {
    const refused = { ...step, activity: `${step.activity}: ${state.message}` };
    // Each attempt freezes the replica, so a torn snapshot is retaken only seldom.
    const isDue = hasDurationElapsed(
      ready?.lastTransitionTime,
      state.kind === 'lost' ? lostRetakenMs : snapshotRetakenMs,
      nowMs,
    );
    return isDue ? { ...refused, write: { verb: 'delete', object: snapshot } } : refused;
  }
  if (ready?.status !== 'True' || isDeleting(snapshot.metadata))
    return { ...step, activity: `${step.activity}${ready?.message ? `: ${ready.message}` : ''}` };
  if (!hasDurationElapsed(ready.lastTransitionTime, snapshotFreshMs, nowMs)) return undefined;
  return hasDurationElapsed(ready.lastTransitionTime, snapshotRetakenMs, nowMs)
    ? { ...step, write: { verb: 'delete', object: snapshot } }
    : step;
}

/** Follows a changed replica until the rollout ends, so that it also fails if it breaks after its turn. */
function followChange(situation: RolloutInput, replica: Instance, record: ReplicaRecord): ReplicaStep {
  const { settings, nowMs } = situation;
  const obstacle = findNotReadyReason(replica);
  if (obstacle === undefined) {
    const { readySince = formatTimestamp(nowMs) } = record;
    const isProven = hasDurationElapsed(readySince, settings.minReadyMs, nowMs);
    return {
      replica,
      // The deadline keeps running until the replica has been ready for `minReadySeconds`. Otherwise a replica that is ready
      // only briefly would never fail.
      record: { ...(isProven ? withoutTimes(record) : record), readySince },
      ...(!isProven && { activity: `${record.name} has not been ready for minReadySeconds yet` }),
    };
  }
  const { readySince: _readySince, ...unready } = record;
  return {
    replica,
    // A new replica that cannot be placed has never run, so it does not justify a rollback that discards the other
    // replicas' data.
    record: trackDeadline(
      situation,
      unready,
      !isDownForExternalReason(replica) && findPlacementFailure(replica) === undefined,
    ),
    activity: `${record.name} is not ready: ${obstacle}`,
    write: planNeededRestart(situation, replica),
  };
}
