import assert from 'node:assert/strict';
import { runTogether } from '../../../../src/daemon/run/run-together.ts';

describe('daemon/run/run-together', () => {
  it('stops the other tasks when one task fails, waits for them, and reports the cause', async () => {
    const log: string[] = [];
    const { signal } = new AbortController();
    const failing = (): Promise<void> => Promise.reject(new Error('broken'));
    const working = async (either: AbortSignal): Promise<void> => {
      await new Promise((resolve) => either.addEventListener('abort', resolve, { once: true }));
      log.push('stopped');
    };
    await assert.rejects(runTogether(signal, [working, failing]), /broken/);
    assert.deepEqual(log, ['stopped']);
  });
});
