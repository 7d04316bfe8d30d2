import assert from 'node:assert/strict';
import { copyFile, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { runCommand } from '../../../scripts/lab/run-command.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { assertAnswers, buildInstance } from '../../support/workloads/instances.ts';
import { bootMs, driveMachine, importMachineImage } from '../../support/workloads/machines.ts';

describe('long: virtual machines, booted again and again', function () {
  this.timeout(3 * bootMs);
  const cluster = useTestCluster({
    name: 'vmboot',
    members: 1,
    prepare: importMachineImage,
  });
  const muster = (line: string) => runMuster(cluster(), line.split(' '));
  const fileOf = (name: string): string => path.join(cluster().directory, name);
  const vm = driveMachine(cluster, 'vm');
  const shutDown = async (): Promise<void> => {
    await vm.patch({ running: false, boot: { stopSeconds: 3_600 } });
    await vm.until('has stopped', ({ state }) => state === 'Stopped');
    assert.match(await muster('log vm'), /Power down/);
  };

  it('boots a unified image of LXD on btrfs, with a TPM', async () => {
    await cluster().apply({
      apiVersion: 'muster.dev/v1alpha1',
      kind: 'StoragePool',
      metadata: { name: 'fast' },
      spec: { driver: 'btrfs', size: '1GiB' },
    });
    await copyFile(fileOf('guest.qcow2'), fileOf('rootfs.img'));
    await writeFile(fileOf('metadata.yaml'), 'architecture: x86_64\n');
    await runCommand('tar', [
      '-cf',
      fileOf('unified.tar'),
      '-C',
      cluster().directory,
      'metadata.yaml',
      'rootfs.img',
    ]);
    await muster(`image import --vm ${fileOf('unified.tar')}`);
    await muster('launch unified vm --vm --storage fast -c limits.memory=256MiB -d trust,type=tpm');
    assert.equal(await vm.sh('cat /sys/class/tpm/tpm0/tpm_version_major'), '2');
  });

  it('gets its disk back from the trash, after a deletion and after a rebuild', async () => {
    const sum = await vm.sh('head -c 1000000 /dev/urandom >/root/random; sync; md5sum /root/random');
    await muster('delete vm --force');
    await muster('trash restore --instance vm');
    await vm.untilReady();
    assert.equal(await vm.sh('md5sum /root/random'), sum);
    await muster('rebuild vm --force');
    await vm.untilReady();
    assert.equal(await vm.sh('ls /root'), '');
    await muster('trash restore --instance vm --overwrite');
    await vm.untilReady();
    assert.equal(await vm.sh('md5sum /root/random'), sum);
  });

  it('restarts a VM whose QEMU was killed, and reports its address without a guest agent', async () => {
    await vm.sh('echo kept >/root/word; sync');
    await muster(`export vm ${fileOf('vm.tar')}`);
    await vm.sh('sed -i /start-agent/d /etc/init.d/rcS; sync');
    const pid = (await vm.untilReady()).status?.pid;
    assert(pid !== undefined);
    process.kill(pid, 'SIGKILL');
    await vm.until('runs again', (status) => (status.pid ?? pid) !== pid);
    const ready = await vm.untilReady();
    await eventually('an answer', bootMs, () => assertAnswers(cluster(), [ready]));
    await assert.rejects(muster('exec vm -- true'), /the guest agent does not respond/);
  });

  it('shuts down by its power button', async () => {
    await shutDown();
    await muster('delete vm --force');
  });

  it('imports what was exported', async () => {
    await muster(`import ${fileOf('vm.tar')} vm`);
    await muster('start vm');
    assert.equal(await vm.sh('cat /root/word'), 'kept');
  });

  it('times out on a guest agent that hangs', async () => {
    await vm.sh(
      "setsid sh -c 'sleep 5; kill -STOP $(pidof agent); echo hangs >/dev/console' </dev/null >/dev/null 2>&1 & sleep 0.3",
    );
    await eventually('its word', bootMs, async () => assert.match(await muster('log vm'), /hangs/));
    await assert.rejects(vm.sh('true'), /the guest agent does not respond/);
    await muster('stop vm --force');
  });

  it('shuts down when it is asked to while it boots', async () => {
    await vm.patch({ running: true });
    await vm.until('has a QEMU', ({ pid }) => pid !== undefined);
    await shutDown();
    await muster('delete vm --force');
  });

  it('boots nothing unsigned with Secure Boot', async () => {
    await cluster().apply(
      buildInstance('strict', { type: 'virtual-machine', image: 'guest', security: { secureBoot: true } }),
    );
    await driveMachine(cluster, 'strict').until('runs', ({ state }) => state === 'Running');
    await eventually('the refusal', bootMs, async () => {
      assert.match(await cluster().kubectl(['logs', 'strict']), /Access Denied|Security Violation/);
    });
    await muster('delete strict --force');
  });
});
