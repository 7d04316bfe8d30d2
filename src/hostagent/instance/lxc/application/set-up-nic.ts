import type { Clock } from '../../../../base/clock.ts';
import { createDeadline } from '../../../../base/deadline.ts';
import type { SessionRunner } from '../../../exec/session.ts';
import { describeSession } from '../describe-session.ts';
import { lentDirectory } from './network-script.ts';

interface NicDeps {
  readonly clock: Clock;
  readonly sessions: SessionRunner;
  readonly directory: string;
}

// The DHCP client goes on in the background after five seconds.
const longestMs = 10_000;

/** No init in an application container hears of a new NIC. What its root has made of the container may keep this from working. */
export async function setUpNic(
  { clock, directory, sessions }: NicDeps,
  name: string,
  nic: string,
  signal: AbortSignal,
): Promise<void> {
  using deadline = createDeadline(clock, longestMs, `setting up ${nic} in ${name}`, signal);
  const words = [`${lentDirectory}/orders/network`, 'plug', nic];
  const program = { words, environment: {}, directory: '/', user: 0, group: 0 };
  try {
    const session = await sessions.open(
      describeSession(directory, { name, environment: {} }, program),
      deadline.signal,
    );
    session.stdin.end();
    for (const output of [session.stdout, session.stderr]) output.resume();
    await session.ended;
  } catch {
    signal.throwIfAborted(); // The NIC is there all the same, and is set up at the next start.
  }
}
