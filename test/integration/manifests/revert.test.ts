import assert from 'node:assert/strict';

import { findRemovalRule } from '../../../src/api/removal/find-removal-rule.ts';
import { limitFinders } from '../../../src/plan/prune/list-limited.ts';
import { eventually } from '../../support/eventually.ts';
import { undeclarableKinds } from '../../support/workloads/site-manifests.ts';
import { checkGenerations } from '../../support/workloads/check-generations.ts';
import { storedKinds, useReverts } from '../../support/workloads/use-reverts.ts';

// `test/slow/reverts.test.ts` removes each kind alone, and random subsets.
describe('manifests: a revert undoes a prune', function () {
  this.timeout(90_000);
  this.bail(true); // each case continues from the previous one
  const { scene, listOfKinds, removeAndRevert } = useReverts();

  it('names as unhealthy, among objects of every kind, only those that this cluster cannot carry out', async () => {
    const want = [
      'BackupRestore again',
      'CephCluster ceph',
      'CephDisk n9-sdb',
      'ClusterLink rome',
      'FenceDevice n9',
      'GitRepository shop/apps',
      'Member n9',
      'NetworkZone example.org',
      'Operation shop/restart',
      'Transfer shop/copy',
    ];
    await eventually('the health', 30_000, async () => {
      const { unhealthy = [] } = await scene().repository.read();
      // Whether the zone's server can start depends on the machine.
      const listed = unhealthy.filter(({ message }) => !message.startsWith('spec.zonePort'));
      assert.deepEqual(listed.map(({ object }) => object).toSorted(), want);
    });
  });

  it('has a rule and a case for every kind', () => {
    for (const type of storedKinds) {
      const rule = findRemovalRule(type) ?? assert.fail(`${type.kind} does not declare what it holds`);
      assert.equal(rule.holds === 'limit', type.kind in limitFinders, type.kind);
      assert.equal(
        listOfKinds([type.kind]).length > 0,
        !undeclarableKinds.includes(type.kind),
        `site-manifests.ts: ${type.kind}`,
      );
    }
  });

  it('for the whole site, whose limits stay without an approval', async () => {
    const { all } = scene();
    const fates = await removeAndRevert(all);
    assert(!fates.includes('pruned after approval'));
    assert.equal(fates[all.findIndex(({ object }) => object.kind === 'ResourceQuota')], 'Limit');
  });

  // test/slow/generations.test.ts makes every edit.
  it('leaves every kind following its generation', async () => {
    const { site, repository, all } = scene();
    await repository.change({ suspend: true });
    for (const { object } of all) await checkGenerations(site, object, 1);
  });
});
