import assert from 'node:assert/strict';
import { waitWithTimeout } from '../../../src/cli/shared/wait-with-timeout.ts';
import { FakeClock } from '../../support/fake-clock.ts';

describe('cli: a bounded wait in "muster adopt"', () => {
  const begin = (clock: FakeClock, signal: AbortSignal) =>
    waitWithTimeout(
      { signal },
      'making',
      'network lan',
      (bounded) => clock.sleep(Infinity, bounded.signal),
      clock,
    );

  it('times out, and names what it waited for', async () => {
    const clock = new FakeClock();
    const ended = assert.rejects(begin(clock, new AbortController().signal), /network lan after 10 minutes/);
    await clock.advance(600_000);
    await ended;
  });

  it('keeps the reason of an interruption', async () => {
    const person = new AbortController();
    const waiting = begin(new FakeClock(), person.signal);
    person.abort(new Error('interrupted'));
    await assert.rejects(waiting, /^Error: interrupted$/);
  });
});
