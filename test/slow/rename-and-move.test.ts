import assert from 'node:assert/strict';
import path from 'node:path';
import { provideImage } from '../../scripts/demo/demo-lab.ts';
import { resourceQuotas } from '../../src/api/builtin.ts';
import { findCondition, isTrue } from '../../src/api/conditions.ts';
import type { OperationSpec } from '../../src/api/generated/operation.ts';
import { images, instances, operations } from '../../src/api/generated/resources.ts';
import { isReady } from '../../src/api/instance/is-ready.ts';
import { hasFinished } from '../../src/operations/advance-operation.ts';
import { neverAborted } from '../support/build-objects.ts';
import { tryMuster } from '../support/clients/run-muster.ts';
import { eventually } from '../support/eventually.ts';
import { DaemonCluster } from '../support/members/daemon-cluster.ts';
import { SimMembers } from '../support/members/sim-members.ts';

const manifests = [path.join(import.meta.dirname, '../../manifests/default')];

describe('daemon: renames and moves to another pool', function () {
  this.timeout(120_000);
  let cluster: DaemonCluster;
  let sim: SimMembers;
  const muster = (line: string) =>
    tryMuster(
      { kubectlEnv: { ...process.env, KUBECONFIG: `${cluster.dataDir('n1')}/admin.kubeconfig` } },
      line.split(' '),
    );
  async function succeed(line: string) {
    const { code, stderr } = await muster(line);
    assert.equal(code, 0, stderr);
  }
  const read = (name: string) => sim.api.get(instances, { namespace: 'default', name }, neverAborted);
  async function launch(name: string, spec = {}) {
    await sim.create(instances, name, { image: 'busybox', ...spec });
    return sim.until(instances, name, isReady);
  }
  const request = (name: string, spec: Omit<OperationSpec, 'of'>) =>
    sim.create(operations, name, { ...spec, of: { kind: 'Instance', name } });
  const readOutcome = async (name: string) =>
    (await sim.until(operations, name, hasFinished)).status?.outcome;
  const listPools = (name: string) =>
    sim.listLocalDisks('n1').flatMap(({ pool, volume }) => (volume.includes(`default_${name}`) ? pool : []));

  before(async () => {
    cluster = await DaemonCluster.create();
    assert.equal((await cluster.init('n1')).code, 0);
    await provideImage(cluster.dataDir('n1'));
    await cluster.start('n1', manifests, 'sim');
    sim = new SimMembers(cluster);
    await eventually('an image', 60_000, () =>
      sim.create(images, 'busybox', { source: { file: 'busybox.tar.xz', member: 'n1' } }),
    );
    await succeed('storage create fast btrfs');
  });
  after(() => cluster[Symbol.asyncDispose]());

  it('leaves alone a later instance of the name in a rename that has failed', async () => {
    await sim.create(instances, 'ledger', { image: 'misspelt' });
    await succeed('rename ledger ledger-old --no-wait');
    await sim.remove(instances, 'ledger');
    await sim.until(instances, 'ledger-old', ({ status }) => isTrue(status, 'Stalled'));
    const later = await launch('ledger');
    await sim.patch(instances, 'ledger-old', { metadata: { labels: { seen: 'yes' } } });
    await sim.until(instances, 'ledger-old', ({ status }) =>
      /not the one that had that name/.test(findCondition(status, 'Stalled')?.message ?? ''),
    );
    const { metadata, status } = (await read('ledger')) ?? assert.fail('it was deleted');
    assert.deepEqual(
      [metadata.uid, status?.renamedTo, status?.state],
      [later.metadata.uid, undefined, 'Running'],
    );
  });

  it('completes both after the client has gone and the leader has restarted, and leaves no request', async () => {
    await Promise.all(['web', 'db'].map((name) => launch(name)));
    await request('web', { action: 'Rename', to: { name: 'shop' } });
    await request('db', { action: 'Move', pool: 'fast' });
    await cluster.stop('n1');
    await cluster.start('n1', manifests, 'sim');
    for (const name of ['web', 'db']) assert.equal((await readOutcome(name))?.phase, 'Succeeded');
    const [web, shop, db] = await Promise.all(['web', 'shop', 'db'].map(read));
    assert.deepEqual(
      [web, shop?.status?.renamedFrom, shop?.spec.renamedFrom, db?.spec.moveToPool],
      [undefined, 'web', undefined, undefined],
    );
    assert(listPools('db').includes('fast'));
  });

  it('rolls back a move that fails, and a rename that stalls or whose source is deleted', async () => {
    const { spec } = await launch('stays');
    await request('stays', { action: 'Move', pool: 'nowhere' });
    await sim.create(instances, 'stuck', { image: 'busybox', profiles: ['default', 'missing'] });
    await sim.create(instances, 'empty', { image: 'misspelt' });
    await request('stuck', { action: 'Rename', to: { name: 'stuck2' } });
    await request('empty', { action: 'Rename', to: { name: 'empty2' } });
    await sim.until(operations, 'empty', ({ status }) => status?.applied === true);
    await sim.remove(instances, 'empty');
    assert.match((await readOutcome('stuck'))?.message ?? '', /missing.*stuck was not renamed/);
    assert.equal((await readOutcome('empty'))?.phase, 'Failed');
    assert.deepEqual(await Promise.all(['stuck2', 'empty2'].map(read)), [undefined, undefined]);
    assert.match((await readOutcome('stays'))?.message ?? '', /moving it to pool nowhere failed/);
    const after = await sim.until(instances, 'stays', isReady);
    assert.deepEqual({ devices: {}, ...after.spec }, { devices: {}, ...spec });
  });

  it('fails the rename of a protected instance, also without waiting', async () => {
    await launch('kept', { security: { protectedFromDeletion: true } });
    const { code, stderr } = await muster('rename kept other --no-wait');
    assert.match(stderr, /a rename would delete instance kept/);
    assert.deepEqual([code, await read('other')], [1, undefined]);
  });

  it('runs the same steps in the command if no Operation can be created', async () => {
    const listOperations = async () => (await sim.api.list(operations, {}, neverAborted)).items.length;
    const count = await listOperations();
    await sim.create(resourceQuotas, 'none', { hard: { 'count/operations.muster.dev': '0' } });
    await succeed('rename stays mall');
    await succeed('move mall --storage fast');
    const { spec } = (await read('mall')) ?? assert.fail('it was not renamed');
    assert.deepEqual(
      [spec.renamedFrom, spec.moveToPool, await listOperations()],
      [undefined, undefined, count],
    );
    assert(listPools('mall').includes('fast'));
  });
});
