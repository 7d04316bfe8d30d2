import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { claimCheckoutNumber } from '../../../scripts/lab/checkout.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { runInGuest } from '../../../scripts/lab/run-in-guest.ts';
import { describeNetwork } from '../../../scripts/lab/spec.ts';
import { describeCapsInOsdPool } from '../../support/ceph/ceph-users.ts';
import { startCeph } from '../../support/ceph/ceph.ts';
import { claimSubnet } from '../../../scripts/lab/claim-subnet.ts';

const limitMs = 20 * 60_000;

describe('long: the kernel as the client of Ceph, on a host that QEMU emulates', function () {
  this.timeout(limitMs + 180_000);

  it('passes every case of test/guest/rbd.ts', async () => {
    await using stack = new AsyncDisposableStack();
    const checkout = claimCheckoutNumber();
    const network = describeNetwork({ checkout, subnet: claimSubnet('rbd') });
    const tap = `ms${checkout}-rbd`;
    const ip = (line: string) => runCommand('ip', line.split(' '));
    await ip(`tuntap add ${tap} mode tap`);
    stack.defer(async () => {
      await ip(`link delete ${tap}`);
    });
    await ip(`address replace ${network}.1/24 dev ${tap}`);
    await ip(`link set ${tap} up`);
    const ceph = stack.adopt(await startCeph({ name: 'rbd', address: `${network}.1`, osds: 1 }), (one) =>
      one.remove(),
    );
    // The tool `ceph` is slow to start without a real CPU, so the pool is made here.
    await ceph.run('ceph', 'osd', 'pool', 'create', 'disks');
    await ceph.run('rbd', 'namespace', 'create', 'disks/muster-p1');
    await ceph.addUser('disks', describeCapsInOsdPool('disks'));
    const key = await ceph.run('ceph', 'auth', 'get-key', 'client.disks');
    const config = (await readFile(ceph.configFile, 'utf8')).replace(
      /^keyring = .*/m,
      'keyring = /etc/ceph/keyring',
    );
    const files = {
      address: `${network}.2/24`,
      'ceph.conf': config,
      keyring: `[client.disks]\nkey = ${key}\n`,
    };
    const file = join(import.meta.dirname, '../../guest/rbd.ts');
    const onOutput = (text: string): void => void process.stdout.write(text);
    assert(
      await runInGuest({ file, files, tap, onOutput }, AbortSignal.timeout(limitMs)),
      'see what the guest has printed',
    );
  });
});
