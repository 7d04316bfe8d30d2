import assert from 'node:assert/strict';

import { flushStep } from '../../../../src/hostagent/storage/content/flush-step.ts';
import type { PoolRef, StorageStep } from '../../../../src/hostagent/storage/driver.ts';
import type { PoolFiles } from '../../../../src/hostagent/storage/pool-files.ts';

describe('hostagent/storage/content/flush-step', () => {
  it("flushes a new volume's name although the step was cancelled after the rename", async () => {
    const aborted: boolean[] = [];
    const run: PoolFiles['run'] = (_program, _args, signal) => {
      aborted.push(signal.aborted);
      return Promise.resolve('');
    };
    const pool = { source: '/pool' } as PoolRef; // only the path is read
    const step = { action: 'createVolume' } as StorageStep; // only the action is read
    await flushStep({ run } as PoolFiles, pool, step, AbortSignal.abort()); // only run is called
    assert.deepEqual(aborted, [false]);
  });
});
