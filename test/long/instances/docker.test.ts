import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import { runMuster } from '../../support/clients/run-muster.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { provideDebianImage } from '../../support/images/debian-image.ts';
import { killHost, turnHealingOn, untilHeld } from '../../support/workloads/healing.ts';
import { runInside } from '../../support/workloads/moves.ts';

// The container image is made inside the instance, so no registry is asked.
describe('long: Docker in an instance', function () {
  this.timeout(1_800_000);
  this.bail(true); // each case continues from the previous one
  const cluster = useTestCluster({
    name: 'docker',
    members: 3,
    prepare: turnHealingOn,
  });
  const muster = (line: string) => runMuster(cluster(), line.replace('~', cluster().directory).split(' '));
  const patch = (what: string, spec: object, ...flags: readonly string[]) =>
    cluster().tryKubectl(['patch', what, '--type=merge', '-p', JSON.stringify({ spec }), ...flags]);
  const inside = (script: string) => runInside(cluster(), 'docks', script);
  const untilDockerRuns = () =>
    eventually('Docker', 120_000, async () =>
      assert.equal(await inside('docker info -f {{.Driver}}'), 'btrfs\n'),
    );

  async function assertRunsContainer(): Promise<void> {
    await untilDockerRuns();
    assert.equal(
      await inside('docker run --rm --memory=64m box /bin/busybox echo from inside'),
      'from inside\n',
    );
  }

  it('runs a container', async () => {
    await muster(
      `image import ${await provideDebianImage(['docker.io', 'iptables', 'busybox-static'])} --alias debian`,
    );
    await muster('storage create fast btrfs size=6GiB');
    await patch('cluster/cluster', { hostAccess: [{ instances: ['default/docks'], nesting: true }] });
    await muster('launch debian docks --target n1 --storage fast -c security.nesting=true');
    await untilDockerRuns();
    await inside('tar -C / -c bin/busybox | docker import - box');
    await assertRunsContainer();
  });

  it('is warned of a move to a pool without subvolumes', async () => {
    const spec = { moveToPool: 'local', devices: { root: { disk: { pool: 'local' } } } };
    assert.match(
      (await patch('instance/docks', spec, '--dry-run=server')).stderr,
      /in pool local, nested btrfs subvolumes/,
    );
  });

  it('runs a Docker container after the instance is moved', async () => {
    await muster('move docks --target n2');
    await assertRunsContainer();
  });

  it('runs a Docker container after the instance is restored from a snapshot, and from a backup', async () => {
    await muster('snapshot docks one');
    await muster('restore docks one');
    await assertRunsContainer();
    await mkdir(`${cluster().directory}/backups`);
    await muster('backup create nightly ~/backups --member n1 --encryption none');
    await muster('backup run nightly');
    await muster('backup restore ~/backups --instance docks --overwrite');
    await assertRunsContainer();
  });

  it('runs a Docker container after the instance fails over to another member', async () => {
    await patch('instance/docks', { standby: { everySeconds: 3_600, member: 'n3' } });
    await cluster().kubectl(['wait', '--for=condition=Healable', 'instance/docks', '--timeout=5m'], {
      timeoutMs: 310_000,
    });
    await untilHeld(cluster(), 'docks', (member) => member === 'n2');
    await killHost(cluster().lab.member(2));
    await untilHeld(cluster(), 'docks', (member) => member === 'n3');
    await assertRunsContainer();
  });
});
