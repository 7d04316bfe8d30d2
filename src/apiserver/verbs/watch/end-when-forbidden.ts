import type { Clock } from '../../../base/clock.ts';
import { alignTimer } from '../../../base/align-timer.ts';
import type { ResourceContext } from '../resource-context.ts';

/** The longest that a watch or session continues after its user has lost access. */
const recheckMs = 10_000;

/** Calls `end` once the request would no longer be authorized. Returns a function that stops the checks. */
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
    cancel = clock.after(alignTimer(clock, recheckMs), () => void recheck());
  };
  schedule();
  return () => {
    isOver = true;
    cancel();
  };
}
