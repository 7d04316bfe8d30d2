import assert from 'node:assert/strict';
import { HostError } from '../../../../src/hostagent/exec/host-error.ts';
import { runLvmChange, describeGroup } from '../../../../src/hostagent/storage/lvm/lvm-commands.ts';
import { createPoolFiles } from '../../../../src/hostagent/storage/pool-files.ts';

describe('hostagent/storage/lvm/lvm-commands', () => {
  it('names the modules that the kernel lacks', async () => {
    const stderrTail = '  thin-pool: Required device-mapper target(s) not detected in your kernel.';
    const error = new HostError('CommandFailed', 'running flock', {
      failed: { command: 'flock', stderrTail },
    });
    const files = createPoolFiles({ run: () => Promise.reject(error) });
    const group = describeGroup(
      files,
      { name: 'thin', uid: 'u', source: '/thin.img' },
      new AbortController().signal,
    );
    await assert.rejects(runLvmChange(group, 'lvcreate'), /NotSupported.* pool thin: .*dm_thin_pool/);
  });
});
