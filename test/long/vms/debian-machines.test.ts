import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';

import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import { instances } from '../../../src/api/generated/resources.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { useTestCluster, type TestCluster } from '../../support/cluster.ts';
import { elapse } from '../../support/elapse.ts';
import { eventually } from '../../support/eventually.ts';
import { provideCloudImage } from '../../support/images/cloud-image.ts';
import { provideDebianMachine } from '../../support/images/debian-image.ts';
import { assertAnswers, buildInstance } from '../../support/workloads/instances.ts';
import { bootMs, driveMachine } from '../../support/workloads/machines.ts';

const userData = '#cloud-config\nruncmd: ["hostname >/root/user"]\n';
const vendorData = '#cloud-config\nwrite_files: [{ path: /root/vendor, content: done }]\n';
const longestMs = 60 * 60_000;

async function waitForCloudInit(cluster: TestCluster): Promise<void> {
  await eventually('cloud-init has finished', 4 * bootMs, async () => {
    // Asked more often, the member takes the CPU from the guest.
    await elapse(2_000, 'pacing');
    const { status } = await cluster.get(instances, 'vm');
    assert.match(findCondition(status, 'Ready')?.reason ?? '', /^(Ready|CloudInitFailed)$/);
  });
}

function itIsAnInstanceLikeAnyOther(cluster: () => TestCluster): void {
  const { sh, untilReady } = driveMachine(cluster, 'vm');
  const muster = (line: string, input = '') => runMuster(cluster(), line.split(' '), { input });

  it('has carried out user and vendor data, and no unit has failed', async () => {
    assert.match(await sh('cat /run/cloud-init/result.json'), /"errors": \[\]/);
    assert.equal(await sh('cat /root/user /root/vendor; systemctl --failed --no-legend'), 'vm\ndone');
  });

  it('has grown its root file system to the disk', async () => {
    assert.equal(await sh('df -BG --output=size / | tail -1'), '10G');
  });

  it('answers at its address, under the name of its device', async () => {
    const ready = await untilReady();
    assert.equal(ready.status?.addresses?.[0]?.interface, 'eth0');
    await assertAnswers(cluster(), [ready]);
  });

  it('pushes and pulls files', async () => {
    await muster('file push - vm/root/word', 'abc');
    await muster('exec vm -- sed -i s/b/-/ /root/word');
    assert.equal(await muster('file pull vm/root/word -'), 'a-c');
  });

  it('has a login on its console', async () => {
    // On a busy host, an emulated guest can miss systemd's 90 s for devices.
    await sh(
      'if dmesg | grep -q "Timed out waiting for device dev-ttyS0"; then systemctl start serial-getty@ttyS0; fi',
    );
    await eventually('the prompt', bootMs, async () => assert.match(await muster('log vm'), /vm login:/));
    const [program, ...first] = musterProgram();
    using serial = spawn(program, [...first, 'console', 'vm'], { env: cluster().kubectlEnv });
    let shown = '';
    serial.stdout.on('data', (chunk: Buffer) => (shown += chunk.toString()));
    serial.stdin.write('somebody\r');
    await eventually('the console answers', bootMs, () =>
      Promise.resolve(shown).then((text) => assert.match(text, /Password/)),
    );
  });

  it('resumes from a stateful snapshot', async () => {
    await sh('echo before | tee /run/word >/root/word');
    await muster('snapshot vm moment --stateful');
    await sh('echo after | tee /run/word >/root/word; sync');
    await muster('restore vm moment');
    await untilReady();
    assert.equal(await sh('cat /run/word /root/word'), 'before\nbefore');
  });
}

describe('long: a Debian VM of our builder, as a split image of LXD, from a manifest', function () {
  this.timeout(longestMs);
  const cluster = useTestCluster({ name: 'vmdeb', members: 1 });
  const { patch, sh, until } = driveMachine(cluster, 'vm');

  before(async () => {
    const { directory } = cluster();
    const metadata = path.join(directory, 'lxd.tar.xz');
    await writeFile(path.join(directory, 'metadata.yaml'), 'architecture: x86_64\n');
    await runCommand('tar', ['-cJf', metadata, '-C', directory, 'metadata.yaml']);
    await runMuster(cluster(), [
      'image',
      'import',
      '--vm',
      '--alias=debian',
      metadata,
      await provideDebianMachine(),
    ]);
    await cluster().apply(
      buildInstance('vm', {
        type: 'virtual-machine',
        image: 'debian',
        security: { secureBoot: true },
        cloudInit: { userData, vendorData },
      }),
    );
    await waitForCloudInit(cluster());
  });

  it('was accepted by Secure Boot', async () => {
    assert.equal(await sh('od -An -tu1 -j4 /sys/firmware/efi/efivars/SecureBoot-*'), '1');
  });

  itIsAnInstanceLikeAnyOther(cluster);

  it('shuts down, and has its agent again after a boot by the menu of update-grub', async () => {
    await sh('update-grub; rm /root/user');
    await patch({ running: false, boot: { stopSeconds: 3_600 } });
    await until('has stopped', ({ state }) => state === 'Stopped');
    await patch({ running: true, boot: null });
    await waitForCloudInit(cluster());
    assert.match(await sh('cat /proc/cmdline'), /root=UUID=.*console=ttyS0/);
    assert.equal(await sh('ls /root'), 'vendor\nword');
  });
});

describe('long: a cloud image of Debian, from "muster launch"', function () {
  this.timeout(longestMs);
  const cluster = useTestCluster({ name: 'vmcloud', members: 1 });
  const { patch, sh, until } = driveMachine(cluster, 'vm');
  const muster = (...words: readonly string[]) => runMuster(cluster(), words);

  before(async () => {
    await muster('image', 'import', '--vm', '--alias=debian', await provideCloudImage());
    const seed = ['-c', `cloud-init.user-data=${userData}`, '-c', `cloud-init.vendor-data=${vendorData}`];
    await muster('launch', 'debian', 'vm', '--vm', '--no-wait', ...seed);
    await waitForCloudInit(cluster());
  });

  itIsAnInstanceLikeAnyOther(cluster);

  it('flushes cached writes into a snapshot through qemu-guest-agent, and keeps writing', async () => {
    await sh('echo 0 >/proc/sys/vm/dirty_writeback_centisecs; echo cached >/root/late');
    await muster('snapshot', 'vm', 'clean');
    await sh('echo thawed >/root/late; sync');
    const { dataDirectory } = cluster().lab.member(1);
    const disks = await runCommand('find', [dataDirectory, '-name', 'root.img']);
    const read = (disk: string) =>
      runCommand('debugfs', ['-c', '-R', 'cat /root/late', `${disk}?offset=${128 * 2 ** 20}`]);
    assert.match((await Promise.all(disks.trim().split('\n').map(read))).join(), /cached/);
  });

  it('reports its addresses and shuts down using only qemu-guest-agent', async () => {
    await sh('echo HandlePowerKey=ignore >>/etc/systemd/logind.conf; systemctl restart systemd-logind');
    await sh(
      "systemd-run --on-active=1 --timer-property=AccuracySec=1 sh -c 'systemctl stop muster-guest; ip address add 192.0.2.7/32 dev enp5s0'",
    );
    await until('has the address', ({ addresses = [] }) =>
      addresses.some(({ address }) => address === '192.0.2.7'),
    );
    await patch({ running: false, boot: { stopSeconds: 3_600 } });
    await until('has stopped', ({ state }) => state === 'Stopped');
    assert.match(await muster('log', 'vm'), /Power down/);
  });
});
