import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { runCommand } from '../../../scripts/lab/run-command.ts';
import { root } from '../../../scripts/root.ts';

describe('packaging/raise-sysctls', () => {
  it('raises lower limits, keeps higher ones, and skips those that the kernel lacks', async () => {
    const sys = await mkdtemp(path.join(tmpdir(), 'sysctls-'));
    const before = {
      'inotify/max_user_instances': '128',
      'inotify/max_user_watches': '4194304',
      'aio-max-nr': '65536',
    };
    try {
      await mkdir(path.join(sys, 'fs/inotify'), { recursive: true });
      for (const [name, value] of Object.entries(before))
        await writeFile(path.join(sys, 'fs', name), `${value}\n`);
      await runCommand('sh', [
        path.join(root, 'packaging/raise-sysctls'),
        path.join(root, 'packaging/sysctl.conf'),
        sys,
      ]);
      const after = await Promise.all(
        Object.keys(before).map((name) => readFile(path.join(sys, 'fs', name), 'utf8')),
      );
      assert.deepEqual(after, ['1048576\n', '4194304\n', '524288\n']);
    } finally {
      await rm(sys, { recursive: true, force: true });
    }
  });
});
