import assert from 'node:assert/strict';
import path from 'node:path';

import { stopMember } from '../../../scripts/lab/member-process.ts';
import { waitUntilServing } from '../../../scripts/lab/wait-until-serving.ts';
import { baseLevel } from '../../../src/api/cluster/feature-level.ts';
import { clusters } from '../../../src/api/generated/resources.ts';
import { ensureRelease, release020 } from '../../support/bare-hosts/previous-release.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { bootMs, driveMachine, importMachineImage } from '../../support/workloads/machines.ts';

/** PCI devices, the features of the virtio devices, ports, disks and ACPI devices. */
const listHardware = `cd /sys
grep . bus/pci/devices/*/modalias bus/virtio/devices/*/features class/virtio-ports/*/name block/vda/size
ls bus/acpi/devices; for disk in block/*; do readlink $disk; done`;

describe('long: a VM created by release 0.2.0', function () {
  this.timeout(4 * bootMs);
  this.bail(true); // the member begins as 0.2.0, and is then upgraded
  let previous: string | undefined;
  before(async () => {
    previous = await ensureRelease(release020);
  });
  const cluster = useTestCluster({
    name: 'vmup',
    members: 1,
    prepare: importMachineImage,
    runtime: () =>
      previous === undefined ? undefined : { program: [path.join(previous, 'build/bin/musterd')] },
  });
  const muster = async (...lines: readonly string[]) => {
    for (const line of lines) await runMuster(cluster(), line.split(' '));
  };
  const inside = (name: string, script: string) =>
    eventually(`answer of ${name}`, bootMs, () => driveMachine(cluster, name).sh(script));
  const manifest = {
    apiVersion: 'muster.dev/v1alpha1',
    kind: 'Instance',
    metadata: { name: 'old' },
    spec: {
      type: 'virtual-machine',
      image: 'guest',
      resources: { memory: '256MiB' },
      devices: { root: { type: 'disk', disk: { path: '/', pool: 'local', size: '128MiB' } } },
    },
  };
  let hardware = '';

  it('keeps running through the upgrade, with no change pending', async () => {
    await cluster().apply(manifest);
    hardware = await inside('old', listHardware);
    assert.match(hardware, /block\/vda\/size:262144/);
    await inside('old', 'echo remembered >/run/word');
    const snapshot = { of: { kind: 'Instance', name: 'old' }, stateful: true };
    await cluster().apply({
      ...manifest,
      kind: 'Snapshot',
      metadata: { name: 'old.moment' },
      spec: snapshot,
    });
    await cluster().kubectl(['wait', '--for=condition=Ready', '--timeout=120s', 'snapshot/old.moment']);

    previous = undefined;
    const member = cluster().lab.member(1);
    await stopMember(member);
    await cluster().lab.start(member);
    await waitUntilServing(member);
    await eventually('the new feature level', bootMs, async () => {
      assert.equal((await cluster().get(clusters, 'cluster')).status?.featureLevel, baseLevel);
    });
    await cluster().apply({ ...manifest, spec: { ...manifest.spec, description: 'applied again' } });
    assert.doesNotMatch(
      JSON.stringify((await driveMachine(cluster, 'old').untilReady()).status),
      /next start/,
    );
  });

  it('boots with the same hardware', async () => {
    await muster('restart old');
    assert.equal(await inside('old', `[ ! -e /run/word ] && ${listHardware}`), hardware);
  });

  it('continues from the memory that 0.2.0 has saved', async () => {
    await muster('restore old moment');
    assert.equal(await inside('old', 'cat /run/word'), 'remembered');
    await muster('stop old');
  });

  it('keeps its virtual hardware when it is copied or exported', async () => {
    const file = path.join(cluster().directory, 'old.tar');
    await muster('copy old twin', `export old ${file} --instance-only`, `import ${file} back`);
    for (const name of ['twin', 'back']) {
      await muster(`start ${name}`);
      assert.equal(await inside(name, listHardware), hardware);
      await muster(`delete ${name} --force`);
    }
  });

  it('is upgraded to virtual hardware version 2 on request', async () => {
    await muster('config set old hardware.version=2', 'start old');
    assert.match(await inside('old', 'cat /proc/mounts'), /^\/dev\/sda2 \/ /m);
  });
});
