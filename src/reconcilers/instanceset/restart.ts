import type { Instance } from '../../api/generated/instance.ts';
import type { Operation } from '../../api/generated/operation.ts';
import { operations } from '../../api/generated/resources.ts';
import { instanceRunId } from '../../api/instance/force-stop.ts';
import { findSpecRejection } from '../../api/instance/instance-progress.ts';
import { instanceSetLabel, restartedAnnotation } from '../../api/instance/set-marks.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import { blocked, settled } from '../step.ts';
import {
  chooseReplicasToDisrupt,
  hasMetMinReadySeconds,
  listNames,
  waitForBusyReplicas,
  listClaimedReplicas,
} from './pace.ts';
import { isRestartDue } from './plan-replicas.ts';
import { shouldServe, needsRestart, withAnnotations } from './replica-state.ts';
import { waitingOutcome, type RolloutStep, type RolloutInput, type RolloutWrite } from './rollout-step.ts';

/** A failed restart is retried when its Operation expires. */
const ttlSecondsAfterFinished = 600;

/**
 * Builds the Operation that restarts a replica. Its name derives from the cause, so a new leader does not restart the
 * replica again.
 */
function buildRestart({ set }: RolloutInput, { metadata }: Instance, cause: string): Operation {
  const { name, namespace = '', uid = '' } = metadata;
  return {
    apiVersion: operations.apiVersion,
    kind: operations.kind,
    metadata: {
      namespace,
      name: `${name}-restart-${sha256Hex(`${uid} ${cause}`).slice(0, 8)}`,
      labels: { [instanceSetLabel]: set.metadata.name },
    },
    spec: { action: 'Restart', of: { kind: 'Instance', name }, ttlSecondsAfterFinished },
  };
}

/** Restarts a replica whose member reports that a spec change needs a restart. */
export function planNeededRestart(situation: RolloutInput, replica: Instance): RolloutWrite | undefined {
  if (!needsRestart(replica) || findSpecRejection(replica) !== undefined) return undefined;
  const object = buildRestart(
    situation,
    replica,
    `${replica.metadata.generation ?? 0} ${instanceRunId(replica.status)}`,
  );
  return situation.getOperation(object.metadata.name) === undefined ? { verb: 'create', object } : undefined;
}

/** Carries out `spec.restartedAt`. With nothing to restart, it waits until every replica is available. */
export function planRestarts(situation: RolloutInput): RolloutStep {
  const { set, plan, kept, getOperation } = situation;
  const { restartedAt = '' } = set.spec;
  const build = (replica: Instance): Operation => buildRestart(situation, replica, restartedAt);
  const find = (replica: Instance): Operation | undefined => getOperation(build(replica).metadata.name);
  const candidates = new Set(plan.restart.filter((one) => find(one) === undefined));
  const underway = new Set(plan.restart.filter((one) => !candidates.has(one)));
  // A stopped replica is marked as restarted too. Otherwise it would be restarted after its next start.
  const done = kept.filter(
    (one) =>
      isRestartDue(set.spec.restartedAt, one) && (!shouldServe(one) || find(one)?.status?.applied === true),
  );
  const busy = kept.filter(
    (one) => underway.has(one) || (!candidates.has(one) && !hasMetMinReadySeconds(situation, one)),
  );
  const next = chooseReplicasToDisrupt(situation, [...candidates], busy.length);
  const writes = [
    ...done.map((before): RolloutWrite => ({
      verb: 'update',
      before,
      object: withAnnotations(before, { [restartedAnnotation]: restartedAt }),
    })),
    ...next.map((one): RolloutWrite => ({ verb: 'create', object: build(one) })),
  ];
  const failed = [...underway]
    .map(find)
    .find((one) => one?.status?.outcome !== undefined && one.status.applied !== true);
  if (failed !== undefined) {
    const message = `${failed.spec.of.name}: ${failed.status?.outcome?.message ?? ''}; run "muster rollout restart ${set.metadata.name}" to try again`;
    return { writes, outcome: blocked('RestartFailed', message, true) };
  }
  const restarting = [...underway, ...next];
  if (restarting.length > 0)
    return { writes, outcome: waitingOutcome('Restarting', `restarting ${listNames(restarting)}`) };
  return {
    writes,
    outcome: waitForBusyReplicas(situation, [...busy, ...listClaimedReplicas(candidates)]) ?? settled,
  };
}
