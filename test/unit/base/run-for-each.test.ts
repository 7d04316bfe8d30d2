import assert from 'node:assert/strict';
import { runForEach } from '../../../src/base/run-for-each.ts';

describe('base/run-for-each', () => {
  it('runs the items after a failed one, and then throws the first error', async () => {
    const done: number[] = [];
    const run = (item: number) =>
      item % 2 === 1 ? Promise.reject(new Error(`item ${item}`)) : Promise.resolve(done.push(item));
    await assert.rejects(runForEach([1, 2, 3, 4], run, new AbortController().signal), /item 1/);
    assert.deepEqual(done, [2, 4]);
  });
});
