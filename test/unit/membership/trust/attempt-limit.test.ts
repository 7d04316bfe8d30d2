import assert from 'node:assert/strict';
import { createAttemptLimit } from '../../../../src/membership/trust/attempt-limit.ts';

describe('membership/trust/attempt-limit: limit of attempts', () => {
  const clock = { nowMs: 0, monotonicMs: () => clock.nowMs };

  it('allows an address three failures, and then backs off', () => {
    const limit = createAttemptLimit(clock);
    for (let tries = 0; tries < 3; tries += 1) {
      assert.equal(limit.waitMs('a'), 0);
      limit.failed('a');
    }
    const waits: number[] = [];
    for (let tries = 0; tries < 12; tries += 1) {
      waits.push(limit.waitMs('a') / 1_000);
      clock.nowMs += limit.waitMs('a');
      assert.equal(limit.waitMs('a'), 0);
      limit.failed('a');
    }
    assert.deepEqual(waits, [1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 900, 900]);
    assert.equal(limit.waitMs('b'), 0);
  });

  it('resets the failure count of an address after a success, or after an hour without attempts', () => {
    const limit = createAttemptLimit(clock);
    for (const address of ['a', 'b']) for (let tries = 0; tries < 4; tries += 1) limit.failed(address);
    assert.ok(limit.waitMs('a') > 0);
    limit.succeeded('a');
    assert.equal(limit.waitMs('a'), 0);
    clock.nowMs += 61 * 60_000;
    assert.equal(limit.waitMs('b'), 0);
  });

  it('blocks all clients when the total number of failures across addresses is too high', () => {
    const limit = createAttemptLimit(clock);
    for (let tries = 0; tries < 20; tries += 1) limit.failed(`10.0.0.${tries}`);
    assert.equal(limit.waitMs('192.0.2.1'), 60_000);
    clock.nowMs += 60_000;
    assert.equal(limit.waitMs('192.0.2.1'), 0);
  });
});
