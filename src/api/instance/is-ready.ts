import { findCondition, isTrue } from '../conditions.ts';
import type { Instance } from '../generated/instance.ts';
import { mustStayStopped } from '../placement/evacuation.ts';
import { readyCondition, servingCondition } from '../report-condition.ts';
import { findDisruptionClaim } from './claim.ts';

/** Whether the instance is Ready for its current spec, and nothing is disrupting it. */
export function isReady(instance: Instance): boolean {
  return isTrue(instance.status, readyCondition) && isUndisturbed(instance);
}

/** Whether the instance answers requests now, even if its spec is not carried out or it is about to be disrupted. */
export function isServing({ metadata, status }: Instance): boolean {
  // A status from before feature level 5 has no `Serving`.
  const said = findCondition(status, servingCondition) ?? findCondition(status, readyCondition);
  return metadata.deletionTimestamp === undefined && status?.state === 'Running' && said?.status === 'True';
}

/** Whether the instance is serving and no disruption is about to stop it, so that budgets and rollouts can count on it. */
export function isServingUndisrupted(instance: Instance): boolean {
  return findCondition(instance.status, servingCondition) === undefined
    ? isReady(instance)
    : isServing(instance) && isUndisturbed(instance);
}

function isUndisturbed(instance: Instance): boolean {
  const { metadata, status } = instance;
  const isCurrent = status?.observedGeneration === metadata.generation;
  return isCurrent && !mustStayStopped(instance) && findDisruptionClaim(instance) === undefined;
}
