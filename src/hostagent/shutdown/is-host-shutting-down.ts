import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import { describeError } from '../../base/describe-error.ts';
import type { Logger } from '../../base/logger.ts';
import type { Command, CommandRunner } from '../exec/command.ts';

export interface ShutdownQueryDeps {
  readonly commands: CommandRunner;
  readonly clock: Clock;
  readonly logger: Pick<Logger, 'warn'>;
}

const limitMs = 60_000;
const maxAttempts = 4;
const retryMs = 500;

// systemctl exits with a failure for every state but "running". It prints "offline" on a host without systemd.
const query: Command = {
  program: 'sh',
  args: ['-c', 'command -v systemctl >/dev/null || exec echo offline; systemctl is-system-running || :'],
  timeoutMs: limitMs,
};

/** Asks systemd. Never rejects: without an answer it returns false, because a restart of musterd must not stop instances. */
export async function isHostShuttingDown({ commands, clock, logger }: ShutdownQueryDeps): Promise<boolean> {
  using deadline = createDeadline(clock, limitMs, 'waiting for "systemctl is-system-running"');
  let reason = 'systemctl reported no state';
  for (let attempt = 0; attempt < maxAttempts && !deadline.signal.aborted; attempt += 1) {
    try {
      if (attempt > 0) await clock.sleep(retryMs, deadline.signal);
      const state = (await commands.run(query, deadline.signal)).trim();
      if (state !== '' && state !== 'unknown') return state === 'stopping';
    } catch (error) {
      reason = describeError(error);
    }
  }
  logger.warn({ reason }, 'cannot tell whether the host is shutting down; instances keep running');
  return false;
}
