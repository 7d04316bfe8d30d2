import { rolloutSnapshotLabel } from '../../api/capture/build-capture.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import { hashTemplate, readTemplateHash } from '../../api/instance/instance-set.ts';
import { hasRolloutFailed } from '../../api/instance/rollout.ts';
import { isDeleting } from '../finalizers.ts';
import { blocked, settled, type Outcome } from '../step.ts';
import { beginRollout, planInPlace } from './in-place.ts';
import {
  chooseReplicasToDisrupt,
  hasMetMinReadySeconds,
  listNames,
  waitForBusyReplicas,
  listClaimedReplicas,
} from './pace.ts';
import { isRestartDue } from './plan-replicas.ts';
import { planRestarts } from './restart.ts';
import { planRollback } from './roll-back.ts';
import { trackDeadline, type Rollout } from './rollout-record.ts';
import { waitingOutcome, type RolloutStep, type RolloutInput, type RolloutWrite } from './rollout-step.ts';

/** The next step towards the end state in `situation.plan`, apart from scaling. */
export function planRollout(situation: RolloutInput): RolloutStep {
  const { set, settings } = situation;
  const { rollout } = set.status ?? {};
  if (rollout?.phase === 'RollingBack') return planRollback(situation, rollout);
  if (rollout?.phase === 'Updating' && settings.isInPlace) {
    if (set.spec.paused !== true) return planInPlace(situation, rollout);
    // Time spent paused does not count towards a deadline.
    const replicas = rollout.replicas?.map((one) => trackDeadline(situation, one, false));
    return { writes: [], outcome: describePaused(situation), rollout: { ...rollout, replicas } };
  }
  return planIdle(situation, rollout);
}

/** Plans a pass while no in-place rollout is in progress. `rollout` is the last one, if it is still stored. */
function planIdle(situation: RolloutInput, rollout: Rollout | undefined): RolloutStep {
  const { set, plan } = situation;
  const cleanup = listOwnSnapshots(situation).map((object): RolloutWrite => ({ verb: 'delete', object }));
  if (rollout?.phase === 'RollbackFailed' && cleanup.length > 0)
    return {
      writes: listOwnSnapshots(situation).map(release),
      outcome: describeFailure(situation, rollout),
      rollout,
    };
  if (plan.update.length > 0) return planInPlace(situation, beginRollout(situation));
  const { writes, outcome } = planInterruptions(situation);
  const step = { writes: [...writes, ...cleanup], outcome };
  if (rollout === undefined || !hasRolloutFailed(set)) return step;
  const isRestarting = plan.restart.length > 0;
  return { ...step, outcome: isRestarting ? outcome : describeFailure(situation, rollout), rollout };
}

function planInterruptions(situation: RolloutInput): RolloutStep {
  const { set, plan, kept } = situation;
  const outdated = new Set(plan.replace.map(({ before }) => before));
  const busy = kept.filter((one) => !outdated.has(one) && !hasMetMinReadySeconds(situation, one));
  if (set.spec.paused === true) {
    const hash = hashTemplate(set);
    const isPending = kept.some(
      (one) => readTemplateHash(one) !== hash || isRestartDue(set.spec.restartedAt, one),
    );
    return {
      writes: [],
      outcome: isPending ? describePaused(situation) : (waitForBusyReplicas(situation, busy) ?? settled),
    };
  }
  if (outdated.size === 0) return planRestarts(situation);
  // Unready new replicas count against `maxUnavailable`, so a broken template takes down no more replicas than that.
  const next = chooseReplicasToDisrupt(situation, [...outdated], busy.length);
  return {
    writes: next.map((object) => ({ verb: 'delete', object, isConditional: true })),
    outcome:
      next.length > 0
        ? waitingOutcome('Replacing', `replacing ${listNames(next)}`)
        : (waitForBusyReplicas(situation, [...busy, ...listClaimedReplicas(outdated)]) ?? settled),
  };
}

function listOwnSnapshots({ set, kept, listSnapshots }: RolloutInput): readonly Snapshot[] {
  return kept
    .flatMap(({ metadata }) => listSnapshots(metadata.name))
    .filter(
      ({ metadata }) =>
        metadata.labels?.[rolloutSnapshotLabel] === set.metadata.name && !isDeleting(metadata),
    );
}

/** Removes the rollout's label so that the snapshot is kept for the user. It may be the only good copy of the disk. */
function release(before: Snapshot): RolloutWrite {
  const { [rolloutSnapshotLabel]: _set, ...labels } = before.metadata.labels ?? {};
  return { verb: 'update', before, object: { ...before, metadata: { ...before.metadata, labels } } };
}

function describePaused({ set }: RolloutInput): Outcome {
  return blocked('Paused', `the rollout is paused; run "muster rollout resume ${set.metadata.name}"`);
}

function describeFailure({ set }: RolloutInput, { id, phase, message = '' }: Rollout): Outcome {
  const { name } = set.metadata;
  const advice = `change the template, or run "muster rollout undo ${name}" or "muster rollout retry ${name}"`;
  return phase === 'RolledBack'
    ? blocked(phase, `the rollout failed and was rolled back: ${message}; ${advice}`, true)
    : blocked(
        phase,
        `the rollout failed: ${message}; the snapshots INSTANCE.rollout-${id} are kept; ${advice}`,
        true,
      );
}
