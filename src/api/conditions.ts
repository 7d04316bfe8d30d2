import { formatTimestamp } from './formats/timestamp.ts';
import type { Condition, KubernetesObject } from './meta.ts';
import { isSameMessage } from './shown-text.ts';

/** The fields that a condition's owner sets. The others are derived. */
export interface ConditionUpdate {
  readonly type: string;
  readonly status: Condition['status'];
  readonly reason: string;
  readonly message: string;
  readonly observedGeneration?: number | undefined;
}

/** The condition before and after an update; `before` is absent when it is new. */
export interface ConditionChange {
  readonly before: Condition | undefined;
  readonly after: Condition;
}

/** The status, reason and message of a condition. */
export interface ConditionText extends Pick<Condition, 'message' | 'reason' | 'status'> {
  /** For `Ready`: the cluster cannot recover without user action. */
  readonly isStalled?: boolean | undefined;
}

/** An object of any kind that reports conditions. */
export interface ObjectWithConditions extends KubernetesObject {
  readonly status?: HasConditions | undefined;
}

interface HasConditions {
  conditions?: Condition[] | undefined;
}

/**
 * Sets one condition in the status of a draft, which is a mutable copy of an object. `lastTransitionTime` changes only with
 * `status`, so that a new message does not look like a transition. Returns the change, or undefined if there is none.
 */
export function setCondition(
  status: HasConditions,
  update: ConditionUpdate,
  nowMs: number,
): ConditionChange | undefined {
  const conditions = (status.conditions ??= []);
  const index = conditions.findIndex(({ type }) => type === update.type);
  const before = conditions[index];
  const after = buildCondition(before, update, nowMs);
  if (before !== undefined && saysTheSame(before, after)) return undefined;
  if (before === undefined) conditions.push(after);
  else conditions[index] = after;
  return { before, after };
}

export function findCondition(status: HasConditions | undefined, type: string): Condition | undefined {
  return status?.conditions?.find((condition) => condition.type === type);
}

/** A missing condition counts as Unknown. */
export function isTrue(status: HasConditions | undefined, type: string): boolean {
  return findCondition(status, type)?.status === 'True';
}

function buildCondition(before: Condition | undefined, update: ConditionUpdate, nowMs: number): Condition {
  const { observedGeneration, ...said } = update;
  const lastTransitionTime =
    before?.status === update.status ? before.lastTransitionTime : formatTimestamp(nowMs);
  return { ...said, lastTransitionTime, ...(observedGeneration === undefined ? {} : { observedGeneration }) };
}

function saysTheSame(a: Condition, b: Condition): boolean {
  return (
    a.status === b.status &&
    a.reason === b.reason &&
    isSameMessage(a.message, b.message) &&
    a.observedGeneration === b.observedGeneration
  );
}

/** Of a Member. */
export const clockCondition = 'ClockTrusted';
/** Of an Instance. */
export const degradedCondition = 'Degraded';
