import type { Clock } from '../base/clock.ts';
import { describeError } from '../base/describe-error.ts';
import type { Logger } from '../base/logger.ts';
import { backoffMs, isAborted, pause, type Random } from './backoff.ts';
import { awaitWithAbortGracePeriod } from './await-with-abort-grace-period.ts';

const backoff = { initialMs: 500, maxMs: 30_000 };
// A failure after a run of this length resets the backoff.
const healthyMs = 60_000;

/** Runs a component of musterd until the signal aborts, and starts it again whenever it ends or fails. */
export async function restartOnExit(
  part: string,
  run: (signal: AbortSignal) => Promise<void>,
  { clock, logger, random }: { readonly clock: Clock; readonly logger: Logger; readonly random: Random },
  signal: AbortSignal,
): Promise<void> {
  for (let failures = 1; !isAborted(signal); failures += 1) {
    const startedMs = clock.monotonicMs();
    try {
      // A component that hangs must not keep the member from handing over its leadership.
      await awaitWithAbortGracePeriod(run(signal), { part, clock, logger }, signal);
    } catch (error) {
      if (isAborted(signal)) return;
      logger.error({ part, err: error, reason: describeError(error) }, 'a component of the member failed');
    }
    if (clock.monotonicMs() - startedMs >= healthyMs) failures = 1;
    if (!isAborted(signal)) await pause(clock, backoffMs(backoff, failures, random), signal);
  }
}
