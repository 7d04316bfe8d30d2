import { setCondition, type ConditionChange, type ConditionText } from './conditions.ts';
import type { Condition, ObjectMeta } from './meta.ts';

export interface Reporting {
  conditions?: Condition[] | undefined;
  observedGeneration?: number | undefined;
}

export const readyCondition = 'Ready';

/**
 * One apply brings many objects, one after the other, and clients give up for good on what is `Stalled`: what an object
 * lacks has this long to come. Two hundred objects take that long at three requests each, as with Flux.
 */
export const patienceMs = 10_000;

/**
 * Says something about the object as it is now. With `Ready` goes all that waiting clients look at: what is not ready is
 * `Reconciling` (wait) or `Stalled` (give up), and the generation of the spec that this was worked out for.
 */
export function reportCondition(
  { generation }: Pick<ObjectMeta, 'generation'>,
  status: Reporting,
  type: string,
  { isStalled = false, ...saying }: ConditionText,
  nowMs: number,
): ConditionChange | undefined {
  const update = { ...saying, observedGeneration: generation };
  const change = setCondition(status, { type, ...update }, nowMs);
  if (type !== readyCondition) return change;
  if (generation !== undefined) status.observedGeneration = generation;
  const outlook = isStalled && hasLasted(status, generation, nowMs) ? 'Stalled' : 'Reconciling';
  const told = saying.status === 'True' ? undefined : outlook;
  status.conditions = status.conditions?.filter(
    (known) => !isOutlook(known) || (known.type === told && known.observedGeneration === generation),
  );
  if (told !== undefined) setCondition(status, { type: told, ...update, status: 'True' }, nowMs);
  return change;
}

/** After how long to look again at what is not called `Stalled` yet. */
export function recheckStalledMs(
  { isStalled }: ConditionText,
  { conditions = [] }: Reporting,
): number | undefined {
  return isStalled === true && !conditions.some(({ type }) => type === 'Stalled') ? patienceMs : undefined;
}

/** Whether this generation is called stalled already, or has been underway for long enough. */
function hasLasted({ conditions }: Reporting, generation: number | undefined, nowMs: number): boolean {
  const known = conditions?.find((one) => isOutlook(one) && one.observedGeneration === generation);
  if (known === undefined) return false;
  return known.type === 'Stalled' || nowMs - Date.parse(known.lastTransitionTime) >= patienceMs;
}

function isOutlook({ type }: Condition): boolean {
  return type === 'Reconciling' || type === 'Stalled';
}
