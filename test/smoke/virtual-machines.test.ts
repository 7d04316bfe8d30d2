import assert from 'node:assert/strict';
import path from 'node:path';
import { runCommand } from '../../scripts/lab/run-command.ts';
import { usePrompt } from '../support/clients/prompt.ts';
import { useTestCluster } from '../support/cluster.ts';
import { assertAnswers } from '../support/workloads/instances.ts';
import { bootMs, driveMachine, importMachineImage } from '../support/workloads/machines.ts';
import { waitUntilSettled } from '../support/workloads/moves.ts';

describe('smoke: a VM on two members', function () {
  this.timeout(2 * bootMs);
  this.bail(true); // each case continues from the previous one
  const cluster = useTestCluster({ name: 'smvm', members: 2, prepare: importMachineImage });
  const { muster } = usePrompt(cluster);
  const { patch, sh, untilReady } = driveMachine(cluster, 'vm');
  // Without the page cache, the checksum is that of the disk.
  const readDisk = () => sh('sync; echo 3 >/proc/sys/vm/drop_caches; md5sum /root/data');
  let sum = '';

  it('boots a guest that runs commands and answers on the network', async () => {
    await muster(
      'launch guest vm --vm --target n1 --no-wait -c limits.memory=256MiB -c migration.stateful=true',
    );
    await assertAnswers(cluster(), [await untilReady()]);
    assert.equal(await sh('ls -d /sys/firmware/efi; hostname'), '/sys/firmware/efi\nvm');
    await sh('head -c 2000000 /dev/urandom >/root/data; echo before >/run/word');
    sum = await readDisk();
    assert.match(sum, /^[0-9a-f]{32} /);
  });

  it('moves the VM live, with its memory and its disk', async () => {
    const bootId = await sh('cat /proc/sys/kernel/random/boot_id');
    // An emulated CPU on a busy host may never reach the default pause.
    await patch({ migration: { maxPauseMilliseconds: 120_000 } });
    await muster('move vm --target n2');
    await assertAnswers(cluster(), [await waitUntilSettled(cluster(), 'vm', 'n2')]);
    assert.equal(await sh('cat /proc/sys/kernel/random/boot_id /run/word'), `${bootId}\nbefore`);
    assert.equal(await readDisk(), sum);
  });

  it('restores its memory and its disk from a snapshot', async () => {
    await muster('snapshot vm moment --stateful');
    await sh('echo after >/run/word; rm /root/data; sync');
    await muster('restore vm moment');
    await untilReady();
    assert.deepEqual([await sh('cat /run/word'), await readDisk()], ['before', sum]);
  });

  it('publishes it as one tarball in the form of LXD, and creates a VM from that', async () => {
    const file = path.join(cluster().directory, 'golden.tar');
    await muster('publish vm --alias golden');
    await muster(`image export golden ${file}`);
    assert.equal(await runCommand('tar', ['-tf', file]), 'metadata.yaml\nrootfs.img\nuefi.vars\n');
    await muster('create golden cast --vm --target n2');
    const find = `find ${cluster().lab.member(2).dataDirectory} -path '*cast*/rootfs/*' -printf '%f\\n' | sort`;
    assert.equal(await runCommand('sh', ['-c', find]), 'root.img\nuefi.vars\n');
  });
});
