import assert from 'node:assert/strict';
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { resourceQuotas } from '../../src/api/builtin.ts';
import { findCondition, isTrue } from '../../src/api/conditions.ts';
import {
  backupSchedules,
  clusters,
  instances,
  instanceSets,
  snapshots,
  storageVolumes,
} from '../../src/api/generated/resources.ts';
import { neverAborted } from '../support/build-objects.ts';
import { createClient } from '../support/clients/run-kubectl.ts';
import { tryMuster } from '../support/clients/run-muster.ts';
import { eventually } from '../support/eventually.ts';
import { SimMembers } from '../support/members/sim-members.ts';
import { buildObject } from '../support/plan.ts';

const devices = { data: { type: 'disk', disk: { volume: 'data', path: '/data' } } } as const;

describe('cli: an instance with its volumes, on simulated hosts', function () {
  this.timeout(120_000);
  let sim: SimMembers;
  const kubeconfig = () => path.join(sim.daemons.dataDir('n1'), 'admin.kubeconfig');
  async function muster(line: string, wantedCode = 0, input = ''): Promise<string> {
    const words = line.replace('~', sim.daemons.root).split(' ');
    const { code, stdout, stderr } = await tryMuster(
      { kubectlEnv: { ...process.env, KUBECONFIG: kubeconfig() } },
      words,
      { input },
    );
    assert.equal(code, wantedCode, `muster ${line}: ${stdout}${stderr}`);
    return stdout + stderr;
  }
  async function dryRun(line: string): Promise<string> {
    const kubectl = createClient('kubectl', sim.daemons.root, ['--kubeconfig', kubeconfig()]);
    return (await kubectl.run([...line.split(' '), '--dry-run=server'])).stderr;
  }
  async function listFiles(name: string): Promise<string[]> {
    const { spec, status } = await sim.until(instances, name, (one) => isTrue(one.status, 'Ready'));
    const volume = await sim.until(storageVolumes, spec.devices?.['data']?.disk?.volume ?? '', (one) =>
      isTrue(one.status, 'Ready'),
    );
    const roots = globSync(
      `${sim.daemons.dataDir(status?.member ?? '')}/pools/local/instances/default_${name}_*/rootfs`,
    );
    return [roots.find((one) => !one.includes('@')), volume.status?.path].map((disk) => `${disk}/note`);
  }
  const write = async (name: string, text: string) =>
    (await listFiles(name)).forEach((file) => writeFileSync(file, text));
  const read = async (name: string) => (await listFiles(name)).map((file) => readFileSync(file, 'utf8'));
  const untilNoSnapshots = () =>
    eventually('no snapshots', 60_000, async () =>
      assert.deepEqual((await sim.api.list(snapshots, {}, neverAborted)).items, []),
    );

  before(async () => {
    sim = await SimMembers.start();
    await sim.create(storageVolumes, 'data', { pool: 'local' });
    await sim.create(instances, 'db', { image: 'busybox', devices });
    await write('db', 'first');
  });
  after(() => sim.daemons[Symbol.asyncDispose]());

  it('reports which volume a snapshot of the root disk leaves out', async () => {
    await muster('snapshot db plain --without-volumes');
    assert.match(await muster('info db'), /plain .*one instant; without data/);
    await sim.remove(snapshots, 'db.plain');
  });

  it('restores all disks, or only the root disk on request', async () => {
    await muster('snapshot db whole --with-volumes');
    await write('db', 'second');
    await muster('restore db whole --without-volumes');
    assert.deepEqual(await read('db'), ['first', 'second']);
    await muster('restore db whole');
    assert.deepEqual(await read('db'), ['first', 'first']);
  });

  it('does not restore a volume that has been detached', async () => {
    await sim.patch(instances, 'db', { spec: { devices: null } });
    assert.match(await muster('restore db whole', 1), /volume data is no longer attached/);
    await sim.patch(instances, 'db', { spec: { devices } });
  });

  it('restores no disk if the snapshot of a volume is gone, and warns of that deletion', async () => {
    const part =
      (await sim.until(snapshots, 'db.whole', () => true)).status?.capture?.volumes?.[0]?.snapshot ?? '';
    assert.match(
      await dryRun(`delete snapshot ${part}`),
      /Snapshot db.whole: it can no longer be restored with volume data/,
    );
    await sim.remove(snapshots, part);
    await write('db', 'third');
    assert.match(await muster('restore db whole', 1), /has no snapshot .*--without-volumes/);
    assert.deepEqual(await read('db'), ['third', 'third']);
    await sim.remove(snapshots, 'db.whole');
  });

  it('copies, exports and imports the volumes, and leaves no snapshot', async () => {
    await muster('copy db copied --with-volumes');
    await muster('export db ~/db.tar --with-volumes');
    await write('db', 'fourth');
    await muster('import ~/db.tar imported');
    for (const name of ['copied', 'imported']) assert.deepEqual(await read(name), ['third', 'third']);
    await untilNoSnapshots();
  });

  it("fails and leaves no snapshot if a quota refuses the volume's snapshot", async () => {
    await sim.create(resourceQuotas, 'few', { hard: { 'count/snapshots.muster.dev': '1' } });
    assert.match(await muster('snapshot db refused --with-volumes', 1), /exceeded quota/);
    await untilNoSnapshots();
    await sim.remove(resourceQuotas, 'few');
  });

  it('rolls back the volume of a replica', async () => {
    const untilReason = (reason: string) =>
      sim.until(instanceSets, 'set', ({ status }) => findCondition(status, 'Ready')?.reason === reason);
    await sim.create(instanceSets, 'set', {
      replicas: 1,
      progressDeadlineSeconds: 5,
      updateStrategy: { type: 'InPlace', withVolumes: true },
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: { pool: 'local' } }],
      template: { spec: { image: 'busybox', devices } },
    });
    await untilReason('Ready');
    await write('set-0', 'good');
    const files = await listFiles('set-0');
    await sim.patch(instanceSets, 'set', {
      spec: { template: { spec: { readiness: { command: ['false'] } } } },
    });
    await sim.until(instances, 'set-0', ({ spec }) => spec.readiness !== undefined);
    for (const file of files) writeFileSync(file, 'bad');
    await untilReason('RolledBack');
    assert.deepEqual(await read('set-0'), ['good', 'good']);
    await untilNoSnapshots();
  });

  it('warns of each write that weakens the protection of another object', async () => {
    await sim.patch(clusters, 'cluster', { spec: { healingThresholdSeconds: 600 } });
    await sim.patch(instances, 'db', { spec: { standby: { everySeconds: 600 } } });
    await sim.create(instances, 'cache', { image: 'busybox', healing: 'recreate' });
    await sim.create(backupSchedules, 'yearly', {
      to: sim.daemons.root,
      member: 'n1',
      schedule: '@yearly',
      encryption: 'None',
    });
    for (const name of ['db', 'cache'])
      await sim.until(instances, name, ({ status }) => isTrue(status, 'Healable'));
    const patch = (what: string, spec: object) => `patch ${what} --type=merge -p ${JSON.stringify({ spec })}`;
    await muster('volume set local data security.shared=true');
    for (const [line, warning] of [
      [patch('instance/copied', { devices }), /Instance db: it gets no more standby copies/],
      [patch('profile/default', { devices }), /Instance db: it gets no more standby copies/],
      [
        patch('cluster/cluster', { healingThresholdSeconds: 0 }),
        /cache, default\/db: it can no longer be healed/,
      ],
      [patch('backupschedule/yearly', { namespaces: ['other'] }), /db.*: no schedule backs it up/],
      ['delete backupschedule/yearly', /StorageVolume .*data.*: no schedule backs it up/],
    ] as const)
      assert.match(await dryRun(line), warning);
    assert.equal(await dryRun(patch('backupschedule/yearly', { description: 'all' })), '');
    const snapshot = buildObject('Snapshot', 'cache.one', { of: { kind: 'Instance', name: 'cache' } });
    assert.match(await muster('plan -f -', 4, JSON.stringify(snapshot)), /can no longer be healed/);
  });

  it('reports a standby copy as incomplete once a copy of the instance shares its volume', async () => {
    assert.match(
      await muster('copy db twin --without-volumes'),
      /Warning: Instance db: it gets no more standby copies/,
    );
    const { status } = await sim.until(
      instances,
      'db',
      (one) => findCondition(one.status, 'StandbyFresh')?.reason === 'Incomplete',
    );
    assert.equal(status?.standby?.copy?.volumes?.length, 1);
  });
});
