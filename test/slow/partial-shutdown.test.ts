import assert from 'node:assert/strict';

import { findCondition } from '../../src/api/conditions.ts';
import { instances } from '../../src/api/generated/resources.ts';
import { runMuster, tryMuster } from '../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { applyImage, buildInstance, buildList, waitUntilReady } from '../support/workloads/instances.ts';

describe('slow: a cluster shutdown while a member is offline', function () {
  this.timeout(clusterTimeoutMs);
  const cluster = useTestCluster({ name: 'partdown', members: 3, prepare: applyImage });
  const shutDown = ['cluster', 'shutdown', '--yes'];
  const chain = ['db', 'proxy'];

  it('reports the missing member, and stops its instances when it is back', async () => {
    await cluster().apply(
      buildList([
        buildInstance('db', { placement: { member: 'n1' } }),
        buildInstance('proxy', { placement: { member: 'n3' }, boot: { after: ['db'] } }),
      ]),
    );
    await waitUntilReady(cluster(), chain);
    await cluster().kill(cluster().lab.member(3));
    const { code, stderr } = await tryMuster(cluster(), shutDown);
    assert.match(`${code} ${stderr}`, /^3 .*member n3 is offline, so its instances may still run/s);

    await cluster().lab.start(cluster().lab.member(3));
    await eventually('the stop of proxy', 60_000, async () => {
      const ready = findCondition((await cluster().get(instances, 'proxy')).status, 'Ready');
      assert.deepEqual([ready?.status, ready?.reason], ['False', 'ClusterShutdown']);
    });
    await eventually('a clean shutdown', 30_000, () => runMuster(cluster(), shutDown));

    await runMuster(cluster(), ['cluster', 'shutdown', '--cancel']);
    await waitUntilReady(cluster(), chain);
    const found = await Promise.all(chain.map((name) => cluster().get(instances, name)));
    const times = found.map(({ status }) => status?.startedAt ?? '');
    assert.deepEqual(times, times.toSorted());
  });
});
