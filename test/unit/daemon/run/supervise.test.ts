import assert from 'node:assert/strict';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { silentLogger, type Logger } from '../../../../src/base/logger.ts';
import { superviseAll } from '../../../../src/daemon/run/supervise.ts';
import { FakeClock } from '../../../support/fake-clock.ts';

describe('superviseAll', () => {
  /** Notes which parts were complained about. */
  function noteWarnings(): { readonly logger: Logger; readonly warned: unknown[] } {
    const warned: unknown[] = [];
    const logger = { ...silentLogger, warn: ({ part }: { part?: string }) => void warned.push(part) };
    return { logger, warned };
  }

  function untilAborted(signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      signal.addEventListener('abort', () => resolve(), { once: true });
    });
  }

  it('logs nothing about a component that has stopped in time', async () => {
    const clock = new FakeClock();
    const { logger, warned } = noteWarnings();
    const stop = new AbortController();
    const parts = { clean: untilAborted };
    const done = superviseAll(parts, { clock, logger, random: () => 0 }, stop.signal);
    stop.abort();
    await done;
    await clock.advance(60_000);
    assert.deepEqual(warned, []);
  });

  it('abandons a component that does not stop, and names it', async () => {
    const clock = new FakeClock();
    const { logger, warned } = noteWarnings();
    const stop = new AbortController();
    const parts = { stuck: () => new Promise<void>(() => undefined) };
    const done = superviseAll(parts, { clock, logger, random: () => 0 }, stop.signal);
    stop.abort();
    await clock.advance(10_000);
    await done;
    assert.deepEqual(warned, ['stuck']);
  });

  it('restarts a failed component, and does not wait for the failed run at shutdown', async () => {
    const clock = new FakeClock();
    const logger = silentLogger;
    const stop = new AbortController();
    let runs = 0;
    const run = async (signal: AbortSignal): Promise<void> => {
      runs += 1;
      if (runs === 1) throw new Error('once');
      await untilAborted(signal);
    };
    const done = superviseAll({ flaky: run }, { clock, logger, random: () => 0 }, stop.signal);
    await nextTurn();
    await clock.advance(1_000);
    assert.equal(runs, 2);
    stop.abort();
    await done;
  });

  it('resets the backoff of a component that has run for long', async () => {
    const clock = new FakeClock();
    const stop = new AbortController();
    const often = 10;
    const lifeMs = 3_600_000;
    let runs = 0;
    const run = async (signal: AbortSignal): Promise<void> => {
      runs += 1;
      if (runs === often) await clock.sleep(lifeMs);
      if (runs <= often) throw new Error('again');
      await untilAborted(signal);
    };
    const deps = { clock, logger: silentLogger, random: () => 0 };
    const done = superviseAll({ flaky: run }, deps, stop.signal);
    for (let looks = 0; runs < often && looks < 1_000; looks += 1) await clock.advance(1_000);
    await clock.advance(lifeMs);
    await clock.advance(1_000);
    assert.equal(runs, often + 1);
    stop.abort();
    await done;
  });
});
