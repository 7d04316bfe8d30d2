import type { History, Step } from './action.ts';

/**
 * Removes steps, in ever smaller chunks, as long as the history still fails. A removed step leaves its pause to the
 * next one at first, because most faults depend on timing. Ends early when `hasTime` is false.
 */
export async function shrink(
  history: History,
  fails: (candidate: History) => Promise<boolean>,
  hasTime: () => boolean,
): Promise<History> {
  let { steps } = history;
  const tryOut = async (candidate: readonly Step[]): Promise<boolean> => {
    const isKept = hasTime() && (await fails({ ...history, steps: candidate }));
    if (isKept) steps = candidate;
    return isKept;
  };
  // Whole kinds of actions go first: most are irrelevant, and their steps are spread over the history.
  for (const [action] of [...Map.groupBy(steps, (step) => step.action)].toSorted(
    (a, b) => b[1].length - a[1].length,
  ))
    await tryOut(without(steps, (step) => step.action === action));
  for (let size = Math.ceil(steps.length / 2); size > 0; size = size === 1 ? 0 : Math.ceil(size / 2))
    for (let end = steps.length; end > 0; end -= size)
      await tryOut(without(steps, (_step, index) => index >= end - size && index < end));
  return { ...history, steps };
}

function without(steps: readonly Step[], isRemoved: (step: Step, index: number) => boolean): readonly Step[] {
  let carriedMs = 0;
  return steps.flatMap((step, index) => {
    const afterMs = carriedMs + step.afterMs;
    carriedMs = isRemoved(step, index) ? afterMs : 0;
    return isRemoved(step, index) ? [] : { ...step, afterMs };
  });
}
