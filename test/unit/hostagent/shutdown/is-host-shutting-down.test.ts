import assert from 'node:assert/strict';
import { silentLogger } from '../../../../src/base/logger.ts';
import type { CommandRunner } from '../../../../src/hostagent/exec/command.ts';
import { isHostShuttingDown } from '../../../../src/hostagent/shutdown/is-host-shutting-down.ts';
import { FakeClock } from '../../../support/fake-clock.ts';

type Answer = Error | string | { readonly afterMs: number; readonly text: string };

/** The last answer is repeated. */
async function ask(answers: readonly Answer[]): Promise<boolean> {
  const clock = new FakeClock();
  let calls = 0;
  const commands: CommandRunner = {
    async run(_command, signal) {
      const answer = answers[Math.min(calls, answers.length - 1)] ?? '';
      calls += 1;
      if (answer instanceof Error) throw answer;
      if (typeof answer === 'string') return answer;
      await clock.sleep(answer.afterMs, signal);
      return answer.text;
    },
  };
  const result = isHostShuttingDown({ commands, clock, logger: silentLogger });
  await new Promise((resolve) => setImmediate(resolve));
  await clock.advance(60_000);
  return result;
}

describe('hostagent/shutdown/is-host-shutting-down', () => {
  const failure = new Error('the command broker exited');
  const cases: readonly (readonly [string, readonly Answer[], boolean])[] = [
    ['believes a prompt "stopping"', ['stopping\n'], true],
    ['takes any other state for a plain stop', ['degraded\n', 'stopping\n'], false],
    ['waits for a slow answer', [{ afterMs: 40_000, text: 'stopping\n' }], true],
    ['retries after a failure and after no answer', [failure, '', 'unknown\n', 'stopping\n'], true],
    ['leaves instances running if systemctl always fails', [failure], false],
    ['leaves instances running if systemctl hangs', [{ afterMs: Infinity, text: '' }], false],
  ];
  for (const [title, answers, expected] of cases)
    it(title, async () => assert.equal(await ask(answers), expected));
});
