import type { ConditionText } from '../api/conditions.ts';
import type { Condition, KubernetesObject } from '../api/meta.ts';
import { readyCondition, reportCondition } from '../api/report-condition.ts';
import { describeError } from '../base/describe-error.ts';
import type { Outcome, Step } from '../reconcilers/step.ts';

interface HasConditions extends KubernetesObject {
  status: { conditions?: Condition[] | undefined };
}

export interface StepsResult {
  /** Requeue after this time. */
  readonly recheckMs?: number;
  /** The conditions whose status or reason changed. */
  readonly changed: readonly ConditionChange[];
  /** The outcome of the first unsettled step. Later steps did not run. */
  readonly unsettled?: ConditionText;
  /** The error that a step threw. The draft should still be committed. */
  readonly error?: unknown;
}

export interface ConditionChange {
  readonly condition: Condition;
  readonly isProblem: boolean;
  readonly isBookkeeping: boolean;
}

/**
 * Runs the steps in order, writes one condition per step from its outcome, and stops at the first that is not
 * settled. Conditions of steps that were not reached keep their verdict.
 */
export async function runSteps<T extends HasConditions, Deps>(
  steps: readonly Step<T, Deps>[],
  draft: T,
  deps: Deps,
  nowMs: number,
  signal: AbortSignal,
): Promise<StepsResult> {
  const changed: ConditionChange[] = [];
  const note = (
    { condition: type, isBookkeeping = false, progressReasons = [] }: Step<T, Deps>,
    conditionText: ConditionText,
    isProblem: boolean,
  ) => {
    if (type === undefined) return;
    const news = setDraftCondition(draft, type, conditionText, nowMs);
    const isProgress = progressReasons.includes(conditionText.reason);
    if (news !== undefined)
      changed.push({ condition: news, isProblem, isBookkeeping: isBookkeeping || isProgress });
  };
  for (const [index, step] of steps.entries()) {
    signal.throwIfAborted();
    try {
      const outcome = await step.run(draft, deps, signal);
      const conditionText = conditionTextOf(outcome, step.condition);
      note(step, conditionText, outcome.kind === 'blocked');
      if (outcome.kind !== 'settled' && step.condition !== undefined)
        keepCurrent(draft, steps.slice(index + 1));
      if (outcome.kind === 'waiting')
        return { changed, unsettled: conditionText, recheckMs: outcome.recheckMs };
      if (outcome.kind === 'blocked') return { changed, unsettled: conditionText };
    } catch (error) {
      signal.throwIfAborted();
      const conditionText: ConditionText = {
        status: 'Unknown',
        reason: 'Failed',
        message: describeError(error),
      };
      note(step, conditionText, true);
      return { changed, unsettled: conditionText, error };
    }
  }
  return { changed };
}

/**
 * A step has reported why the later ones cannot run for this generation, so their last verdicts stand, and a client that
 * waits for one of them must not hang. `Ready` is left to the summary, which says that the object is not ready.
 */
function keepCurrent(
  { metadata, status }: HasConditions,
  unreached: readonly { readonly condition?: string }[],
): void {
  const { generation } = metadata;
  for (const known of status.conditions ?? []) {
    const isUnreached =
      known.type !== readyCondition && unreached.some((one) => one.condition === known.type);
    if (isUnreached && generation !== undefined) known.observedGeneration = generation;
  }
}

/** Sets a condition, and returns it if its status or reason changed. */
export function setDraftCondition(
  draft: HasConditions,
  type: string,
  conditionText: ConditionText,
  nowMs: number,
): Condition | undefined {
  const { status, metadata } = draft;
  const change = reportCondition(metadata, status, type, conditionText, nowMs);
  if (change === undefined) return undefined;
  const { before, after } = change;
  return before?.status === after.status && before.reason === after.reason ? undefined : after;
}

function conditionTextOf(outcome: Outcome, condition = ''): ConditionText {
  if (outcome.kind !== 'settled') {
    const { reason, message } = outcome;
    const isStalled = outcome.kind === 'blocked' && outcome.isStalled === true;
    return { status: 'False', reason, message, ...(isStalled ? { isStalled } : {}) };
  }
  const { status = 'True', reason = condition, message = '' } = outcome;
  return { status, reason, message };
}
