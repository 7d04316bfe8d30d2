import { setTimeout as sleep } from 'node:timers/promises';

import { tryCommand, type CommandResult } from '../../../scripts/lab/run-command.ts';
import { oneAtATime } from '../../../src/base/keyed-mutex.ts';
import { kubectlPath } from '../cluster.ts';

export interface ApplyLoop extends AsyncDisposable {
  /** Applies once more, and returns what kubectl said. */
  apply(): Promise<CommandResult>;
  /** Holds the loop, so that it and Git do not apply different commits. */
  hold<T>(work: () => Promise<T>): Promise<T>;
}

const pauseMs = 2_000;

/** Applies the directories with force, again and again, also while the cluster is down. */
export function startApplyLoop(env: NodeJS.ProcessEnv, directories: readonly string[]): ApplyLoop {
  const hold = oneAtATime();
  const files = directories.flatMap((directory) => ['-f', directory]);
  const args = ['apply', '--server-side', '--force-conflicts', '--request-timeout=5s', ...files];
  const apply = () => hold(() => tryCommand(kubectlPath, args, { env, timeoutMs: 20_000 }));
  const stop = new AbortController();
  const running = (async () => {
    // A timeout is expected while the cluster is down.
    while (await sleep(pauseMs, true, { signal: stop.signal }).catch(() => false))
      await apply().catch(() => undefined);
  })();
  return {
    apply,
    hold,
    async [Symbol.asyncDispose]() {
      stop.abort();
      await running;
    },
  };
}
