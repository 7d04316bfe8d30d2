import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';

import { findLasting, listProcessesOf, runVariable } from '../../../../scripts/test/leftovers.ts';

describe('scripts/test/leftovers', () => {
  it("finds a run's process for as long as it lives, and not that of another run", async () => {
    const mark = randomUUID();
    using child = spawn('cat', { env: { ...process.env, [runVariable]: mark }, detached: true });
    child.stdin.write('x');
    await once(child.stdout, 'data');
    assert.deepEqual(await findLasting(() => listProcessesOf(mark), 0), [`process ${child.pid}: cat `]);
    assert.deepEqual(listProcessesOf(randomUUID()), []);
    child.stdin.end();
    assert.deepEqual(await findLasting(() => listProcessesOf(mark)), []);
  });
});
