import assert from 'node:assert/strict';
import { mock } from 'node:test';

import { latestWarnings, send } from '../../../web/api/request.ts';

describe('web/api/request: Warnings', () => {
  afterEach(() => mock.restoreAll());

  it('reports the Warning headers of a write, but not of a read or a dry run', async () => {
    const warning = '299 - "Instance a, b: restarted for the rollout", 299 - "say \\"no\\""';
    mock.method(globalThis, 'fetch', () => Promise.resolve(new Response('{}', { headers: { warning } })));
    await send('/x');
    await send('/x', { method: 'PATCH', query: { dryRun: 'All' } });
    assert.deepEqual(latestWarnings.value, []);
    await send('/x', { method: 'PATCH', query: { dryRun: undefined } });
    assert.deepEqual(latestWarnings.value, ['Instance a, b: restarted for the rollout', 'say "no"']);
  });
});
