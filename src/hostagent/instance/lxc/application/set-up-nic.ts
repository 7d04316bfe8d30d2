import type { Clock } from '../../../../base/clock.ts';
import { createDeadline } from '../../../../base/deadline.ts';
import type { SessionRunner } from '../../../exec/session.ts';
import { buildExecCommand } from '../build-exec-command.ts';
import { injectedFilesDirectory } from './network-script.ts';

interface NicDeps {
  readonly clock: Clock;
  readonly sessions: SessionRunner;
  readonly directory: string;
}

// The DHCP client moves to the background after five seconds.
const longestMs = 10_000;

/**
 * Configures a hot-plugged NIC, which no init does in an application container. Changes by the container's root
 * may break this.
 */
export async function setUpNic(
  { clock, directory, sessions }: NicDeps,
  name: string,
  nic: string,
  signal: AbortSignal,
): Promise<void> {
  using deadline = createDeadline(clock, longestMs, `setting up ${nic} in ${name}`, signal);
  const words = [`${injectedFilesDirectory}/orders/network`, 'plug', nic];
  const program = { words, environment: {}, directory: '/', user: 0, group: 0 };
  try {
    const session = await sessions.open(
      buildExecCommand(directory, { name, environment: {} }, program),
      deadline.signal,
    );
    session.stdin.end();
    for (const output of [session.stdout, session.stderr]) output.resume();
    await session.ended;
  } catch {
    signal.throwIfAborted(); // The NIC is still attached, and is configured at the next start.
  }
}
