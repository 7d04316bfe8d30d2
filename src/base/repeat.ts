import type { Clock } from './clock.ts';

/** Calls `tick` after each interval, until the returned function is called. `tick` itself may call that. */
export function repeat(clock: Clock, nextMs: () => number, tick: () => void): () => void {
  let isStopped = false;
  const arm = (): (() => void) =>
    clock.after(nextMs(), () => {
      tick();
      if (!isStopped) cancel = arm();
    });
  let cancel = arm();
  return () => {
    isStopped = true;
    cancel();
  };
}
