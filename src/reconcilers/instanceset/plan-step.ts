import { isDeepStrictEqual } from 'node:util';
import { findCondition } from '../../api/conditions.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type {
  InstanceSet,
  InstanceSetStatus,
  InstanceSetStatusRevision,
} from '../../api/generated/instance-set.ts';
import type { Instance } from '../../api/generated/instance.ts';
import {
  buildVolumes,
  hasReplica,
  hashTemplate,
  readTemplateHash,
  buildReplica,
  sameTemplateAnnotation,
} from '../../api/instance/instance-set.ts';
import { rolloutSettings } from '../../api/instance/rollout.ts';
import { instanceSetLabel, templateHashLabel } from '../../api/instance/set-marks.ts';
import { defaultNamespace } from '../../api/names.ts';
import { findReferences, isDependency } from '../../api/references/find-references.ts';
import { isDeleting } from '../finalizers.ts';
import type { Outcome } from '../step.ts';
import { hasMetMinReadySeconds, waitForBusyReplicas } from './pace.ts';
import { isSurge, planReplicas } from './plan-replicas.ts';
import { planRollout } from './plan-rollout.ts';
import { isAvailable, isServing } from './replica-state.ts';
import { isScaledDown } from './scale-down.ts';
import { markChangedByRollout } from './rollout-record.ts';
import {
  waitingOutcome,
  type RolloutStep,
  type RolloutInput,
  type NamespaceObjects,
  type RolloutWrite,
} from './rollout-step.ts';

export interface SetStep {
  readonly status: InstanceSetStatus;
  /** The writes of a batch are sent in order. If the API rejects one, only the rest of its batch is skipped. */
  readonly batches: readonly (readonly RolloutWrite[])[];
  readonly outcome: Outcome;
}

const changeCauseAnnotation = 'kubernetes.io/change-cause';
const maxBytes = 256 * 1024;

/** Decides one pass of the controller: which parts of `planReplicas` are due now. */
export function planStep(set: InstanceSet, surroundings: NamespaceObjects, nowMs: number): SetStep {
  const owned = surroundings.listOwned();
  const plan = planReplicas(set, owned);
  const hash = hashTemplate(set);
  const isUpdated = (one: Instance): boolean => readTemplateHash(one) === hash;
  const moment = { set, settings: rolloutSettings(set), nowMs };
  const active = owned.filter((one) => !isScaledDown(one));
  const kept = active
    .filter((one) => !isDeleting(one.metadata) && hasReplica(set, one.metadata.name))
    .toSorted((a, b) => b.metadata.name.localeCompare(a.metadata.name, 'en', { numeric: true }));
  const isShort =
    plan.create.length + plan.scale.length > 0 || kept.some((one) => !hasMetMinReadySeconds(moment, one));
  // A replica that was changed in place may have yet to restart.
  const isChanging = set.status?.rollout?.phase === 'Updating';
  const surge = plan.remove.filter(
    (one) =>
      isSurge(set, one) &&
      (isUpdated(one) ? isShort || plan.surge.length > 0 || isChanging : isShort && isAvailable(set, one)),
  );
  const surgeCount = surge.filter((one) => hasMetMinReadySeconds(moment, one)).length;
  const situation: RolloutInput = { ...surroundings, ...moment, plan, kept, surgeCount };
  const step = planRollout(situation);
  const scaling = planScaling(situation, step, owned, surge);
  const isComplete = step.rollout === undefined && set.spec.paused !== true && kept.every(isUpdated);
  const { stableHash = kept.every(isUpdated) ? hash : undefined, rollout } = set.status ?? {};
  const status = {
    replicas: active.length,
    updatedReplicas: active.filter(isUpdated).length,
    readyReplicas: owned.filter(isServing).length,
    selector: `${instanceSetLabel}=${set.metadata.name}`,
    stableHash: isComplete && (!isShort || rollout?.phase === 'Updating') ? hash : stableHash,
    revisions: recordRevisions(set, owned, nowMs),
    rollout: step.rollout,
  };
  const awaited = [
    ...owned.filter((one) => isDeleting(one.metadata)),
    ...surge.filter((one) => !hasMetMinReadySeconds(moment, one)),
  ];
  return {
    status,
    batches: [step.writes, scaling.writes, planMissingVolumes(situation), planMisnamed(situation)],
    outcome: chooseOutcome(step, scaling.outcome, waitForBusyReplicas(moment, awaited)),
  };
}

/** Creates the volumes that existing replicas lack, as after the set was recreated with a different volume claim. */
function planMissingVolumes({ set, kept, hasVolume }: RolloutInput): readonly RolloutWrite[] {
  return kept
    .flatMap(({ metadata }) => buildVolumes(set, metadata.name))
    .filter(({ metadata }) => !hasVolume(metadata.name))
    .map((object) => ({ verb: 'create', object }));
}

/** Replaces the replicas that never got a member, because they came from this template while it had a former name. */
function planMisnamed({ set, kept }: RolloutInput): readonly RolloutWrite[] {
  if (set.metadata.annotations?.[sameTemplateAnnotation] === undefined) return [];
  const listTargets = (one: Instance) => findReferences(one, isDependency).map(({ targets }) => targets);
  return kept
    .filter(
      ({ status }) =>
        (status?.member ?? status?.imageDigest) === undefined &&
        findCondition(status, 'Resolved')?.status === 'False',
    )
    .filter((one) => readTemplateHash(one) === hashTemplate(set))
    .filter((one) => !isDeepStrictEqual(listTargets(one), listTargets(buildReplica(set, one.metadata.name))))
    .map((object) => ({ verb: 'delete', object, isConditional: true }));
}

function planScaling(
  { set, plan, hasInstance, hasVolume }: RolloutInput,
  step: RolloutStep,
  owned: readonly Instance[],
  surge: readonly Instance[],
): { readonly writes: readonly RolloutWrite[]; readonly outcome?: Outcome } {
  const present = new Set(owned.map(({ metadata }) => metadata.name));
  const missing = [...plan.create, ...plan.surge].filter(({ metadata }) => !present.has(metadata.name));
  const remove = plan.remove.filter((one) => !surge.includes(one));
  if (missing.length + remove.length + plan.scale.length === 0) return { writes: [] };
  const { rollout } = set.status ?? {};
  // Scaling waits until the rollout is stored. A replica that was created earlier could not be marked as part of the
  // rollout, and a rollback would miss it.
  if (step.rollout !== undefined && step.rollout.id !== rollout?.id) return { writes: [] };
  const isJoining = rollout?.phase === 'Updating' && set.spec.paused !== true;
  const create = missing
    .filter(({ metadata }) => !hasInstance(metadata.name))
    .flatMap((one) => [
      ...buildVolumes(set, one.metadata.name).filter(({ metadata }) => !hasVolume(metadata.name)),
      isJoining ? markChangedByRollout(one, rollout) : one,
    ]);
  const taken = missing.find(({ metadata }) => hasInstance(metadata.name))?.metadata.name;
  return {
    writes: [
      ...remove.map((object): RolloutWrite => ({ verb: 'delete', object })),
      ...plan.scale.map(({ before, after }): RolloutWrite => ({
        verb: 'update',
        before,
        object: isJoining && !isScaledDown(after) ? markChangedByRollout(after, rollout) : after,
      })),
      ...create.map((object): RolloutWrite => ({ verb: 'create', object })),
    ],
    outcome:
      taken === undefined
        ? waitingOutcome(
            'Scaling',
            `has ${owned.filter((one) => !isScaledDown(one)).length} of ${set.spec.replicas + plan.surge.length} desired instances`,
          )
        : waitingOutcome('NameTaken', describeTaken(set, taken)),
  };
}

function describeTaken(set: InstanceSet, name: string): string {
  const labels = `${instanceSetLabel}=${set.metadata.name} ${templateHashLabel}=${hashTemplate(set)}`;
  return `instance ${name} does not belong to this set, or has another template: rename or delete it, or let the set adopt it, without applying the template, with "kubectl label -n ${set.metadata.namespace ?? defaultNamespace} --overwrite instance ${name} ${labels}"`;
}

/**
 * Combines the outcomes of one pass. A failure always wins, and the result is settled only when the rollout, scaling
 * and the other replicas have nothing left to wait for.
 */
function chooseOutcome(
  { outcome, rollout }: RolloutStep,
  scaling: Outcome | undefined,
  others: Outcome | undefined,
): Outcome {
  if (rollout !== undefined && rollout.phase !== 'Updating') return outcome;
  return (
    scaling ?? (outcome.kind === 'settled' || others?.kind === 'blocked' ? (others ?? outcome) : outcome)
  );
}

/** Returns the history with the current template last. A template that a replica has, or may be rolled back to, is never dropped. */
export function recordRevisions(
  set: InstanceSet,
  owned: readonly Instance[],
  nowMs: number,
): InstanceSetStatusRevision[] {
  const { revisions = [], stableHash, rollout } = set.status ?? {};
  const hash = hashTemplate(set);
  const last = revisions.at(-1);
  const changeCause = set.metadata.annotations?.[changeCauseAnnotation]?.slice(0, 256);
  const current = {
    ...(last?.hash === hash
      ? last
      : {
          revision: (last?.revision ?? 0) + 1,
          hash,
          createdAt: formatTimestamp(nowMs),
          template: set.spec.template,
        }),
    ...(changeCause !== undefined && { changeCause }),
  };
  const needed = new Set([
    stableHash,
    ...owned.map(readTemplateHash),
    ...(rollout?.replicas ?? []).map((one) => one.hash),
  ]);
  const { historyLimit } = rolloutSettings(set);
  let bytes = 0;
  const former = revisions
    .filter((one) => one.hash !== hash)
    .toReversed()
    .filter((one, index) => {
      bytes += Buffer.byteLength(JSON.stringify(one.template));
      return needed.has(one.hash) || (index < historyLimit && bytes <= maxBytes);
    });
  return [...former.toReversed(), current];
}
