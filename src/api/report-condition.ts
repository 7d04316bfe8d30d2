import { setCondition, type ConditionChange, type ConditionText, findCondition } from './conditions.ts';
import { createdExpiredReason } from './declared/expired.ts';
import type { Condition, ObjectMeta } from './meta.ts';

export interface StatusWithConditions {
  conditions?: Condition[] | undefined;
  observedGeneration?: number | undefined;
}

export const readyCondition = 'Ready';
export const servingCondition = 'Serving';

/**
 * How long a problem must last before an object is `Stalled`. Clients give up permanently on `Stalled`, and an apply
 * creates objects one by one, so a missing dependency may still arrive. Flux takes this long for 200 objects, at three
 * requests each.
 */
export const stalledAfterMs = 10_000;

/**
 * Sets a condition for the object's current generation. For `Ready`, also sets what waiting clients read:
 * `observedGeneration`, and if the object is not ready, either `Reconciling` (keep waiting) or `Stalled` (give up).
 */
export function reportCondition(
  { generation }: Pick<ObjectMeta, 'generation'>,
  status: StatusWithConditions,
  type: string,
  { isStalled = false, ...conditionText }: ConditionText,
  nowMs: number,
): ConditionChange | undefined {
  const update = { ...conditionText, observedGeneration: generation };
  const change = setCondition(status, { type, ...update }, nowMs);
  // Several writers report that an instance has stopped, so `Serving` is cleared here for all of them.
  const isDown =
    type === 'Running' && (conditionText.status !== 'True' || conditionText.reason !== 'Running');
  if (isDown && findCondition(status, servingCondition) !== undefined) {
    const known = conditionText.status === 'Unknown' ? 'Unknown' : 'False';
    setCondition(status, { type: servingCondition, ...update, status: known }, nowMs);
  }
  if (type !== readyCondition) return change;
  if (generation !== undefined) status.observedGeneration = generation;
  const outlook = isStalled && hasLasted(status, generation, nowMs) ? 'Stalled' : 'Reconciling';
  const told =
    conditionText.status === 'True' || conditionText.reason === createdExpiredReason ? undefined : outlook;
  status.conditions = status.conditions?.filter(
    (known) => !isOutlook(known) || (known.type === told && known.observedGeneration === generation),
  );
  if (told !== undefined) setCondition(status, { type: told, ...update, status: 'True' }, nowMs);
  return change;
}

/** Whether the condition exists, and describes an earlier generation. */
export function isOutdated(
  { generation }: Pick<ObjectMeta, 'generation'>,
  condition: Condition | undefined,
): boolean {
  return condition !== undefined && condition.observedGeneration !== generation;
}

/** Returns the delay after which to recheck a stalled object that is not marked `Stalled` yet. */
export function recheckStalledMs(
  { isStalled }: ConditionText,
  { conditions = [] }: StatusWithConditions,
): number | undefined {
  return isStalled === true && !conditions.some(({ type }) => type === 'Stalled')
    ? stalledAfterMs
    : undefined;
}

/** Whether this generation is already `Stalled`, or has been `Reconciling` for long enough. */
function hasLasted(
  { conditions }: StatusWithConditions,
  generation: number | undefined,
  nowMs: number,
): boolean {
  const known = conditions?.find((one) => isOutlook(one) && one.observedGeneration === generation);
  if (known === undefined) return false;
  return known.type === 'Stalled' || nowMs - Date.parse(known.lastTransitionTime) >= stalledAfterMs;
}

function isOutlook({ type }: Condition): boolean {
  return type === 'Reconciling' || type === 'Stalled';
}
