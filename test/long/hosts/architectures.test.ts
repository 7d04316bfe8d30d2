import assert from 'node:assert/strict';
import { copyFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { runCommand } from '../../../scripts/lab/run-command.ts';
import { instances } from '../../../src/api/generated/resources.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { useTestCluster, waitForMembers } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { provideArmTree } from '../../support/images/arm-tree.ts';
import { applyImage, buildInstance, buildList } from '../../support/workloads/instances.ts';

const waitMs = 600_000;
const bundle = path.join(import.meta.dirname, '..', '..', '..', 'build', 'app', 'musterd.js');

/**
 * musterd of n2 is Node for aarch64 under QEMU's user mode, and so are the programs in its containers. The kernel, liblxc and
 * our helpers are those of this machine, which has to be x86_64.
 */
describe('long: a member of another architecture', function () {
  this.timeout(3 * waitMs);
  let tree = '';
  let formats: string | undefined;
  // Before the cluster's directory is removed.
  after(async () => {
    if (formats === undefined) return;
    await writeFile(path.join(formats, 'muster-aarch64'), '-1');
    await runCommand('umount', [formats]);
  });
  const cluster = useTestCluster({
    name: 'arch',
    members: 1,
    prepare: applyImage,
    // In the place of this Node and the sources.
    runtime: ({ name }) =>
      name === 'n2'
        ? {
            nodeArguments: [],
            launcher: [
              'sh',
              '-c',
              `shift 2; exec qemu-aarch64-static -cpu cortex-a72 -L ${tree} ${tree}/node ${bundle} "$@"`,
              'sh',
            ],
          }
        : undefined,
  });
  const muster = (line: string) => runMuster(cluster(), line.split(' '));

  before(async () => {
    const { directory, lab } = cluster();
    tree = await provideArmTree();
    formats = await teachKernel(path.join(directory, 'formats'));
    const image = path.join(directory, 'arm');
    await mkdir(image);
    await runCommand('tar', [
      '-C',
      image,
      '-xf',
      path.join(lab.member(1).dataDirectory, 'import/default/busybox.tar.xz'),
    ]);
    await copyFile(path.join(tree, 'bin/busybox'), path.join(image, 'rootfs/bin/busybox'));
    await writeFile(path.join(image, 'metadata.yaml'), 'architecture: arm64\n');
    await runCommand('tar', ['-C', image, '-cf', `${image}.tar`, 'metadata.yaml', 'rootfs']);
    await muster(`image import ${image}.tar`);
    await muster('cluster set cluster.offline_threshold=300');
  });

  const explain = (name: string, want: RegExp) =>
    eventually(`the explanation of ${name}`, waitMs, async () => {
      assert.match(await muster(`explain placement ${name}`), want);
    });

  it('runs a pending aarch64 instance once an aarch64 member joins', async () => {
    const { lab } = cluster();
    await cluster().apply(buildInstance('arm', { image: 'arm' }));
    await explain('arm', /is waiting for a suitable member.*n1 +unsuitable +has architecture x86_64/s);
    await lab.add(lab.member(2), lab.member(1));
    await eventually('n2 at work', waitMs, () => waitForMembers(cluster(), 2));
    await cluster().kubectl(['wait', '--for=condition=Running', 'instance/arm', '--timeout=10m'], {
      timeoutMs: waitMs,
    });
    assert.equal((await cluster().get(instances, 'arm')).status?.member, 'n2');
    assert.equal(await muster('exec arm -- uname -m'), 'aarch64\n');
  });

  it('gets no instances of another architecture, even if it is less loaded or explicitly targeted', async () => {
    const names = ['one', 'two', 'three'];
    await cluster().apply(buildList(names.map((name) => buildInstance(name, { running: false }))));
    for (const name of names) await explain(name, /n1 +chosen.*n2 +unsuitable +has architecture aarch64/s);
    await cluster().apply(buildInstance('named', { placement: { member: 'n2' } }));
    await explain('named', /not placed: member n2 has architecture aarch64/);
  });
});

/** To start programs for aarch64 with QEMU, by the rule that its package brings. */
async function teachKernel(directory: string): Promise<string> {
  const rule = await readFile('/usr/lib/binfmt.d/qemu-aarch64.conf', 'utf8');
  await mkdir(directory);
  await runCommand('mount', ['-t', 'binfmt_misc', 'none', directory]);
  await writeFile(
    path.join(directory, 'register'),
    rule.trim().replace(':qemu-aarch64:', ':muster-aarch64:'),
  );
  return directory;
}
