import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';

import { runCommand } from '../../../scripts/lab/run-command.ts';
import { makeCgroup } from '../../../src/hostagent/instance/qemu/machine-cgroup.ts';

describe('host: hostagent: the cgroup of a virtual machine', () => {
  it('leaves room for a container if the VM is the first instance since the host has booted', async () => {
    const top = `muster-test-${randomUUID()}`;
    const places = await makeCgroup(`${top}/member/vm/payload`);
    assert.notDeepEqual(places, []);
    try {
      for (const place of places) {
        // liblxc prepares only the top directory, and expects the others to inherit from it.
        const monitor = join(place, '../../container/monitor');
        await mkdir(monitor, { recursive: true });
        await runCommand('sh', ['-c', 'echo $$ >"$0/cgroup.procs"', monitor]);
      }
    } finally {
      await runCommand('find', [...places.map((place) => join(place, '../../..')), '-type', 'd', '-delete']);
    }
  });
});
