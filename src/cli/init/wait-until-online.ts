import type { Clock } from '../../base/clock.ts';
import { pollUntil } from '../../runtime/watch-until.ts';

/** The result of one check of a starting member. */
export interface StartupProbe {
  /** Why the member is not online; undefined once it is. */
  readonly problem: string | undefined;
  /** Changes while the member works, such as the time of its last write to the database. */
  readonly activity: string;
}

export interface StartupWait {
  readonly probe: () => Promise<StartupProbe>;
  readonly clock: Clock;
  readonly report: (line: string) => void;
}

const stalledMs = 2 * 60_000;
const startupLimitMs = 10 * 60_000;
const pollMs = 200;
const reportEveryMs = 30_000;

/** Waits as long as the member makes progress. Returns undefined once it is online, and otherwise why the wait ended. */
export async function waitUntilOnline({ probe, clock, report }: StartupWait): Promise<string | undefined> {
  const startMs = clock.monotonicMs();
  // Only a state that was not seen before counts as progress, so that alternating between two does not.
  const seen = new Set<string>();
  let progressMs = startMs;
  let reportedMs = startMs;
  const { failure } = await pollUntil({ clock }, pollMs, async () => {
    const { problem, activity } = await probe();
    if (problem === undefined) return { failure: undefined };
    const nowMs = clock.monotonicMs();
    const state = `${problem}\n${activity}`;
    if (!seen.has(state)) progressMs = nowMs;
    seen.add(state);
    const seconds = Math.round((nowMs - startMs) / 1_000);
    if (nowMs - progressMs >= stalledMs || nowMs - startMs >= startupLimitMs)
      return { failure: `did not come up within ${seconds} s: ${problem}` };
    if (nowMs - reportedMs >= reportEveryMs) {
      reportedMs = nowMs;
      report(`Still waiting after ${seconds} s: ${problem}`);
    }
    return undefined;
  });
  return failure;
}
