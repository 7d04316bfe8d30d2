import assert from 'node:assert/strict';

import { clusters, members } from '../../src/api/generated/resources.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';

describe('slow: a leader that has to hand over, and whose first choice has just failed', function () {
  this.timeout(clusterTimeoutMs);
  const cluster = useTestCluster({ name: 'succ', members: 3 });

  it('hands over to the other voter, which reports the failed member', async () => {
    await eventually('three voters under n1', 60_000, async () => {
      for (const { status } of await cluster().list(members)) assert.equal(status?.databaseRole, 'voter');
      assert.equal((await cluster().get(clusters, 'cluster')).status?.leader, 'n1');
    });
    await cluster().kill(cluster().lab.member(2));
    await cluster().kubectl([
      'patch',
      'member',
      'n1',
      '--type=merge',
      '-p',
      '{"spec":{"roles":["witness"]}}',
    ]);
    await eventually('the new leader', 90_000, async () => {
      assert.equal((await cluster().get(clusters, 'cluster')).status?.leader, 'n3');
      assert.equal((await cluster().get(members, 'n2')).status?.state, 'Offline');
    });
  });
});
