import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';

import {
  buildMarkCommand,
  createMark,
  findLasting,
  listProcessesOf,
  runVariable,
} from '../../../../scripts/test/leftovers.ts';

describe('scripts/test/leftovers', () => {
  it("finds a run's process for as long as it lives, and not that of another run", async () => {
    const mark = createMark();
    using child = spawn('cat', { env: { ...process.env, [runVariable]: mark }, detached: true });
    child.stdin.write('x');
    await once(child.stdout, 'data');
    assert.deepEqual(await findLasting(() => listProcessesOf(mark), 0), [`process ${child.pid}: cat `]);
    assert.deepEqual(listProcessesOf(createMark()), []);
    child.stdin.end();
    assert.deepEqual(await findLasting(() => listProcessesOf(mark)), []);
  });

  it("finds a run's process whose environment was cleared", async () => {
    const mark = createMark();
    using child = spawn('env', [...buildMarkCommand(mark), 'env', '-i', 'cat'], { detached: true });
    child.stdin.write('x');
    await once(child.stdout, 'data');
    assert.deepEqual(listProcessesOf(mark), [`process ${child.pid}: cat `]);
    assert.deepEqual(listProcessesOf(createMark()), []);
    child.stdin.end();
    assert.deepEqual(await findLasting(() => listProcessesOf(mark)), []);
  });
});
