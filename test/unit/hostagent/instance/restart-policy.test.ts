import assert from 'node:assert/strict';
import { createRestartPolicy } from '../../../../src/hostagent/instance/start/restart-policy.ts';

describe('hostagent/instance/start/restart-policy', () => {
  it('backs off with each early exit, up to five minutes', () => {
    const restarts = createRestartPolicy();
    const delays = Array.from({ length: 11 }, (_, index) => {
      const startedAtMs = index * 1_000_000;
      return restarts.noteExit('u1', startedAtMs, startedAtMs + 100).notBeforeMs - startedAtMs - 100;
    });
    assert.deepEqual(
      delays.map((ms) => ms / 1_000),
      [1, 2, 4, 8, 16, 32, 64, 128, 256, 300, 300],
    );
  });

  it('returns the same decision for the same start', () => {
    const restarts = createRestartPolicy();
    const first = restarts.noteExit('u1', 0, 100);
    assert.deepEqual(restarts.noteExit('u1', 0, 5_000), first);
  });

  it('does not wait for a time that was right before the clock was set back', () => {
    const restarts = createRestartPolicy();
    const dayMs = 86_400_000;
    restarts.noteExit('u1', dayMs, dayMs + 100);
    assert.equal(restarts.noteExit('u1', dayMs, 5_000).notBeforeMs, 5_000);
  });

  it('immediately restarts an instance that ran for a while, and resets its backoff', () => {
    const restarts = createRestartPolicy();
    restarts.noteExit('u1', 0, 100);
    const { exits, notBeforeMs } = restarts.noteExit('u1', 1_000, 61_000);
    assert.deepEqual([exits, notBeforeMs], [1, 61_000]);
  });

  it('tracks the backoff of each instance separately', () => {
    const restarts = createRestartPolicy();
    restarts.noteExit('u1', 0, 100);
    assert.equal(restarts.noteExit('u2', 0, 100).exits, 1);
  });
});
