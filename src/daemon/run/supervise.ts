import { describeError } from '../../base/describe-error.ts';
import { backoffMs, isAborted, pause } from '../../runtime/backoff.ts';
import { stopInTime } from '../../runtime/stop-in-time.ts';
import type { MemberContext } from './member-context.ts';

/** Works until the signal aborts. */
export type Run = (signal: AbortSignal) => Promise<void>;

const backoff = { initialMs: 500, maxMs: 30_000 };
// A part that has run this long and then fails starts again without a long pause.
const healthyMs = 60_000;

/** Runs every part, by its name, and starts again what fails. Resolves when all have stopped after the abort. */
export async function superviseAll(
  parts: Readonly<Record<string, Run>>,
  context: Pick<MemberContext, 'clock' | 'logger' | 'random'>,
  signal: AbortSignal,
): Promise<void> {
  await Promise.all(Object.entries(parts).map((part) => supervise(part, context, signal)));
}

async function supervise(
  [name, run]: readonly [string, Run],
  { clock, logger, random }: Pick<MemberContext, 'clock' | 'logger' | 'random'>,
  signal: AbortSignal,
): Promise<void> {
  for (let failures = 1; !isAborted(signal); failures += 1) {
    const startedMs = clock.monotonicMs();
    try {
      // One that hangs must not keep the member from handing its leadership over.
      await stopInTime(run(signal), { part: name, clock, logger }, signal);
    } catch (error) {
      if (isAborted(signal)) return;
      logger.error(
        { part: name, err: error, reason: describeError(error) },
        'a component of the member failed',
      );
    }
    if (clock.monotonicMs() - startedMs >= healthyMs) failures = 1;
    if (!isAborted(signal)) await pause(clock, backoffMs(backoff, failures, random), signal);
  }
}
