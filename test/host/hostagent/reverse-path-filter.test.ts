import assert from 'node:assert/strict';
import { runCommand } from '../../../scripts/lab/run-command.ts';

// The expectations read /proc/sys of their own process.
const program = `
import { writeFileSync } from 'node:fs';
import { expectHostIsolation } from '${import.meta.resolve('../../../src/hostagent/ovn/host-network.ts')}';
const filter = expectHostIsolation('lo').find(({ what }) => what.endsWith('rp_filter'));
for (const mode of '012') {
  writeFileSync('/proc/sys/net/ipv4/conf/lo/rp_filter', mode);
  console.log(mode, filter.isMet());
}`;

describe("hostagent: the reverse path filter of an instance's interface", function () {
  this.timeout(30_000);

  it('may be loose, as systemd sets it on Debian 13, but not off', async () => {
    const printed = await runCommand('unshare', [
      '--net',
      process.execPath,
      '--input-type=module',
      '-e',
      program,
    ]);
    assert.equal(printed, '0 false\n1 true\n2 true\n');
  });
});
