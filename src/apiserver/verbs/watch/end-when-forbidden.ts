import type { Clock } from '../../../base/clock.ts';
import { inStep } from '../../../base/in-step.ts';
import type { ResourceContext } from '../resource-context.ts';

/** How long at most a watch or a session goes on of somebody who may not have it any more. */
const recheckMs = 10_000;

/** Calls `end` when the request would not be let in any more. The answer stops looking. */
export function endWhenForbidden(
  clock: Clock,
  { isStillAllowed }: Pick<ResourceContext, 'isStillAllowed'>,
  end: () => void,
): () => void {
  let isOver = false;
  let cancel = (): void => undefined;
  const recheck = async (): Promise<void> => {
    const isAllowed = await isStillAllowed();
    if (isOver) return;
    if (isAllowed) schedule();
    else end();
  };
  const schedule = (): void => {
    cancel = clock.after(inStep(clock, recheckMs), () => void recheck());
  };
  schedule();
  return () => {
    isOver = true;
    cancel();
  };
}
