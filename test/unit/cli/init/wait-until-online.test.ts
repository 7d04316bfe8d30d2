import assert from 'node:assert/strict';
import { waitUntilOnline, type StartupProbe } from '../../../../src/cli/init/apply-init-plan.ts';
import { FakeClock } from '../../../support/fake-clock.ts';

async function wait(probeAt: (seconds: number) => StartupProbe): Promise<string | undefined> {
  const clock = new FakeClock(0);
  const probe = (): Promise<StartupProbe> => Promise.resolve(probeAt(Math.floor(clock.now() / 1_000)));
  const result = waitUntilOnline({ probe, clock, report: () => undefined });
  await new Promise((resolve) => setImmediate(resolve));
  await clock.advance(11 * 60_000);
  return result;
}

describe('cli/init/wait-until-online', () => {
  it('waits five minutes for a member that makes progress', async () => {
    const probeAt = (seconds: number): StartupProbe => ({
      problem: seconds < 300 ? 'slow' : undefined,
      activity: `${Math.floor(seconds / 60)}`,
    });
    assert.equal(await wait(probeAt), undefined);
  });

  it('gives up after two minutes without a new state', async () => {
    const result = await wait((seconds) => ({ problem: 'stuck', activity: `${seconds % 2}` }));
    assert.equal(result, 'did not come up within 121 s: stuck');
  });

  it('gives up after ten minutes in any case', async () => {
    const result = await wait((seconds) => ({ problem: 'busy', activity: `${seconds}` }));
    assert.equal(result, 'did not come up within 600 s: busy');
  });
});
