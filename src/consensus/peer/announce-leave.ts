import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import { describeError } from '../../base/describe-error.ts';
import type { Logger } from '../../base/logger.ts';
import type { Upstream } from './hub.ts';

export interface LeaveDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly upstream: () => Upstream | undefined;
  readonly isLeaderKnown: () => boolean;
}

const answerLimitMs = 1_000;
// How long a stopping member waits for a new leader, which responds late while it fills its caches. Unless told of the stop,
// that leader would keep this member as a voter, and demote one that keeps running.
const successorLimitMs = 5_000;
const pauseMs = 25;

/**
 * Notifies the leader that this member is about to stop. Returns whether the leader has dealt with its vote. Gives up if
 * there is no answer for a while, or at once if there is no leader and no election is under way.
 */
export async function announceShutdownToLeader(
  deps: LeaveDeps,
  isElecting: boolean,
  signal: AbortSignal,
): Promise<boolean> {
  const { clock, upstream, isLeaderKnown } = deps;
  const firstLimitMs = isElecting ? successorLimitMs : answerLimitMs;
  for (let untilMs = clock.monotonicMs() + firstLimitMs; clock.monotonicMs() < untilMs;) {
    const answer = await askToLeave(deps, signal);
    if (answer?.isDone === true) return true;
    // The leader is still reassigning this member's vote, so extend the wait.
    if (answer !== undefined) untilMs = clock.monotonicMs() + answerLimitMs;
    // A spare that follows through a hub has neither a vote nor a leader hint.
    else if (upstream() === undefined && !isElecting && !isLeaderKnown()) return false;
    else await clock.sleep(pauseMs, signal);
  }
  return false;
}

async function askToLeave(
  { clock, logger, upstream }: LeaveDeps,
  parent: AbortSignal,
): Promise<{ readonly isDone: boolean } | undefined> {
  using deadline = createDeadline(
    clock,
    answerLimitMs,
    'notifying the leader that this member is stopping',
    parent,
  );
  const question = { fields: { waitMs: answerLimitMs / 2 }, payload: new Uint8Array(0) };
  try {
    const answer = await upstream()?.connection.request(question, 'leave', deadline.signal);
    return answer === undefined ? undefined : { isDone: answer.header['isDone'] === true };
  } catch (error) {
    parent.throwIfAborted();
    logger.debug({ cause: describeError(error) }, 'cannot notify the leader that this member is stopping');
    return undefined;
  }
}
