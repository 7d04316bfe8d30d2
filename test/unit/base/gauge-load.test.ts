import assert from 'node:assert/strict';
import { createLoadBasedDelay } from '../../../src/base/create-load-based-delay.ts';

describe('base/create-load-based-delay', () => {
  let nowMs = 1_000;
  const send = (findDelayMs: () => number, count: number, everyMs: number): number[] =>
    Array.from({ length: count }, () => {
      nowMs += everyMs;
      return findDelayMs();
    });
  const start = () => createLoadBasedDelay({ monotonicMs: () => nowMs });

  it('delays neither a short burst nor a slow stream', () => {
    assert.equal(Math.max(...send(start(), 48, 0), ...send(start(), 1_000, 50)), 0);
  });

  it('keeps batching a busy stream through a short pause, and stops after one idle second', () => {
    const findDelayMs = start();
    assert.equal(send(findDelayMs, 100, 10).at(-1), 40);
    assert.deepEqual([...send(findDelayMs, 1, 200), ...send(findDelayMs, 1, 1_000)], [40, 0]);
  });
});
