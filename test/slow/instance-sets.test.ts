import assert from 'node:assert/strict';
import path from 'node:path';

import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { watchFewestRunning } from '../support/observers/watch-fewest.ts';
import { applyImage, listInstances } from '../support/workloads/instances.ts';

describe('slow: a set of instances', function () {
  this.timeout(clusterTimeoutMs);
  this.bail(true); // each test goes on where the one before it ended
  const cluster = useTestCluster({ name: 'sets', members: 2, prepare: applyImage });
  const kubectl = (line: string) => cluster().kubectl(line.split(' '), { timeoutMs: clusterTimeoutMs });
  const patch = (what: string, spec: object) =>
    kubectl(`patch ${what} --type=merge -p ${JSON.stringify({ spec })}`);
  const changeTemplate = (spec: object) => patch('instanceset/shop', { template: { spec } });
  const settle = () => kubectl('wait --for=condition=Ready instanceset/shop --timeout=150s');

  it('creates the requested replicas, spread by their placement group', async () => {
    await cluster().kubectl([
      'apply',
      '-f',
      path.join(import.meta.dirname, '../../manifests/examples/instance-set.yaml'),
    ]);
    await kubectl('scale instanceset/shop --replicas=4');
    await settle();
    const places = (await listInstances(cluster())).map(({ status }) => status?.member);
    assert.deepEqual(places.toSorted(), ['n1', 'n1', 'n2', 'n2']);
  });

  it('deletes the replicas with the highest ordinals when it is scaled down', async () => {
    await kubectl('scale instanceset/shop --replicas=2');
    await settle();
    assert.equal(await kubectl('get pods -l app=shop -o name'), 'pod/shop-0\npod/shop-1\n');
  });

  it('refuses a template that is not a valid instance', async () => {
    await assert.rejects(changeTemplate({ imag: 'x' }), /spec\.template\.spec\.imag: .*no such field/);
    await assert.rejects(changeTemplate({ resources: { cpus: 0 } }), /spec\.template\.spec\.resources\.cpus/);
  });

  it('replaces replicas one at a time, and halts if the new template does not work', async () => {
    const fewest = await watchFewestRunning(cluster(), 'app=shop', async () => {
      await changeTemplate({ image: 'none' });
      await eventually('the halt', 60_000, async () =>
        assert.match(await kubectl('get instancesets'), /shop-1 is not ready: .*none/),
      );
      await changeTemplate({ image: 'busybox', config: { 'environment.RELEASE': '2' } });
      await settle();
    });
    assert.equal(fewest, 1);
    for (const name of ['shop-0', 'shop-1'])
      assert.match(await kubectl(`exec ${name} -- env`), /^RELEASE=2$/m);
  });

  it('deletes its instances with it, unless one is protected', async () => {
    await patch('instance/shop-0', { security: { protectedFromDeletion: true } });
    await assert.rejects(kubectl('delete instanceset/shop'), /shop-0 is protected/);
    await patch('instance/shop-0', { security: null });
    await kubectl('delete instanceset/shop --cascade=foreground');
    assert.deepEqual(await listInstances(cluster()), []);
  });
});
