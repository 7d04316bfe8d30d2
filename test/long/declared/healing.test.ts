import assert from 'node:assert/strict';

import { instances } from '../../../src/api/generated/resources.ts';
import { useDeclaredCluster } from '../../support/declared/declared-cluster.ts';
import { push } from '../../support/declared/declared-site.ts';
import { buildDeclaredInstance, buildDeclaredSet, toFiles } from '../../support/declared/site-manifests.ts';
import { eventually } from '../../support/eventually.ts';
import {
  healingWaitMs,
  killHost,
  runningOn,
  runsOf,
  untilHealing,
  untilHeld,
} from '../../support/workloads/healing.ts';
import { waitUntilReady } from '../../support/workloads/instances.ts';
import { runInside } from '../../support/workloads/moves.ts';

const standby = { everySeconds: 10 };
const names = ['db', 'web-0', 'web-1', 'web-2'];

describe('long: healing in a cluster that runs from Git, beside forced applies', function () {
  this.timeout(400_000);
  this.bail(true); // each test continues where the previous one ended
  const open = useDeclaredCluster({
    name: 'dheal',
    members: 3,
    cluster: { offlineThresholdSeconds: 11, healingThresholdSeconds: 11 },
    listObjects: () => ({
      db: buildDeclaredInstance('db', { placement: { member: 'n3' } }),
      web: buildDeclaredSet('web', 3, { healing: 'recreate' }),
    }),
  });

  it('starts the instances of a lost member elsewhere, one of them from its standby copy', async () => {
    const { cluster, repository, site } = open();
    await waitUntilReady(cluster, ['db']);
    await runInside(cluster, 'db', 'echo kept >/note');
    await push(repository, [site], toFiles('site', { db: buildDeclaredInstance('db', { standby }) }));
    await eventually('a standby copy', healingWaitMs, async () =>
      assert((await cluster.get(instances, 'db')).status?.standby?.copy),
    );
    for (const name of names) await untilHeld(cluster, name, (member) => name !== 'db' || member === 'n3');
    await killHost(cluster.lab.member(3));
    for (const name of names) await untilHeld(cluster, name, (member) => member !== 'n3');
    assert.equal(await runInside(cluster, 'db', 'cat /note'), 'kept\n');
    await site.assertCalm();
  });

  it('readmits the member, and runs each instance once', async () => {
    const { cluster, site } = open();
    await cluster.lab.start(cluster.lab.member(3));
    await untilHealing(cluster, 'n3', /^Watched/);
    await site.assertCalm();
    assert.deepEqual(
      names.map((name) => runningOn(cluster, name).length),
      [1, 1, 1, 1],
    );
    assert.deepEqual(
      [runsOf(cluster, 'db').length, await runInside(cluster, 'db', 'cat /note')],
      [2, 'kept\n'],
    );
  });
});
