import { systemClock, type Clock } from '../../base/clock.ts';
import { createDeadline, DeadlineError } from '../../base/deadline.ts';

/** A copy on a member reports no progress, so its limit allows for a large disk. */
const limitMinutes = { copy: 180, making: 10 } as const;

/** An adoption or an import may take days and has no deadline as a whole, so each wait for the cluster needs its own. */
export async function waitWithTimeout<C extends { readonly signal: AbortSignal }>(
  connection: C,
  work: keyof typeof limitMinutes,
  what: string,
  wait: (bounded: C) => Promise<unknown>,
  clock: Clock = systemClock,
): Promise<void> {
  const minutes = limitMinutes[work];
  using deadline = createDeadline(clock, minutes * 60_000, `waiting for ${what}`, connection.signal);
  await wait({ ...connection, signal: deadline.signal }).catch((error: unknown) => {
    if (!(deadline.signal.reason instanceof DeadlineError)) throw error;
    throw new Error(`timed out waiting for ${what} after ${minutes} minutes; "muster doctor" may show why`);
  });
}
