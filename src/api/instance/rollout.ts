import { findCondition, isTrue } from '../conditions.ts';
import type { InstanceSet } from '../generated/instance-set.ts';
import { readyCondition } from '../report-condition.ts';
import { hashTemplate } from './instance-set.ts';
import { hasDisposableDisks, restoresOnFailure, retryAnnotation } from './set-marks.ts';

export const defaultDeadlineSeconds = 600;

export interface RolloutSettings {
  readonly isInPlace: boolean;
  readonly isRestoredOnFailure: boolean;
  readonly maxUnavailable: number;
  readonly maxSurge: number;
  readonly minReadyMs: number;
  readonly deadlineMs: number;
  readonly historyLimit: number;
}

/** The settings with their defaults, and with percentages resolved as for a Deployment. */
export function rolloutSettings({ spec }: InstanceSet): RolloutSettings {
  const { maxUnavailable = 1, maxSurge = 0 } = spec.updateStrategy ?? {};
  const resolve = (value: number | string): number =>
    typeof value === 'number' ? value : (Number.parseInt(value, 10) * spec.replicas) / 100;
  const surge = Math.ceil(resolve(maxSurge));
  return {
    isInPlace: !hasDisposableDisks(spec),
    isRestoredOnFailure: restoresOnFailure(spec),
    maxUnavailable: Math.max(Math.floor(resolve(maxUnavailable)), surge === 0 ? 1 : 0),
    maxSurge: surge,
    minReadyMs: (spec.minReadySeconds ?? 0) * 1_000,
    deadlineMs: (spec.progressDeadlineSeconds ?? defaultDeadlineSeconds) * 1_000,
    historyLimit: spec.revisionHistoryLimit ?? 10,
  };
}

/** Whether the in-place rollout of the current template has failed, and no retry has been requested. */
export function hasRolloutFailed(set: InstanceSet): boolean {
  const { rollout } = set.status ?? {};
  if (rollout === undefined || rollout.phase === 'Updating' || !rolloutSettings(set).isInPlace) return false;
  return rollout.hash === hashTemplate(set) && set.metadata.annotations?.[retryAnnotation] !== rollout.id;
}

interface RolloutSummary {
  readonly name: string;
  readonly state: 'Complete' | 'Failed' | 'Paused' | 'Progressing';
  readonly reason: string;
  readonly message: string;
  readonly revision: number | undefined;
  readonly replicas: number;
  readonly updatedReplicas: number;
  readonly readyReplicas: number;
}

export function summarizeRollout(set: InstanceSet): RolloutSummary {
  const {
    metadata: { name },
    spec: { replicas },
    status = {},
  } = set;
  const { updatedReplicas = 0, readyReplicas = 0, revisions } = status;
  const { state, reason, message } = classifyRollout(set);
  const counts = `${updatedReplicas}/${replicas} updated, ${readyReplicas}/${replicas} ready`;
  return {
    name,
    state,
    reason,
    message: `${name}: ${counts}: ${message}`,
    revision: revisions?.at(-1)?.revision,
    replicas,
    updatedReplicas,
    readyReplicas,
  };
}

function classifyRollout(set: InstanceSet): Pick<RolloutSummary, 'message' | 'reason' | 'state'> {
  const { metadata, status } = set;
  const ready = findCondition(status, readyCondition);
  // A retry is requested with an annotation, which does not change the generation.
  const isRetrying =
    status?.rollout !== undefined && metadata.annotations?.[retryAnnotation] === status.rollout.id;
  if (ready === undefined || status?.observedGeneration !== metadata.generation || isRetrying)
    return { state: 'Progressing', reason: 'Waiting', message: 'waiting for the controller' };
  const { reason, message } = ready;
  if (ready.status === 'True') return { state: 'Complete', reason, message: 'the rollout is complete' };
  if (isTrue(status, 'Stalled') || ['RolledBack', 'RollbackFailed'].includes(reason))
    return { state: 'Failed', reason, message };
  return { state: reason === 'Paused' ? 'Paused' : 'Progressing', reason, message };
}
