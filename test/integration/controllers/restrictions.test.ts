import assert from 'node:assert/strict';
import { findCondition } from '../../../src/api/conditions.ts';
import {
  clusterGroups,
  instances,
  members,
  profiles,
  restrictions,
  storageVolumes,
} from '../../../src/api/generated/resources.ts';
import { musterApiVersion as apiVersion } from '../../../src/api/meta.ts';
import { buildInstance } from '../../support/build-objects.ts';
import {
  startControllerCluster,
  type ControllerCluster,
} from '../../support/controllers/controller-cluster.ts';
import { waitUntil } from '../../support/wait-until.ts';

describe('controllers: a Restriction', function () {
  this.timeout(60_000);
  this.bail(true); // each goes on where the one before it ended
  let cluster: ControllerCluster;

  before(async () => {
    cluster = await startControllerCluster();
    await cluster.furnish();
    await cluster.create(clusterGroups, {
      apiVersion,
      kind: 'ClusterGroup',
      metadata: { name: 'blue' },
      spec: {},
    });
    await cluster.create(instances, buildInstance('old', { spec: { placement: { member: 'a' } } }));
    await cluster.patch(profiles, 'default', { spec: { boot: { stopSeconds: 600 } } });
    await waitUntil(async () => assert.equal((await cluster.get(instances, 'old'))?.status?.member, 'a'));
  });
  after(() => cluster.close());

  const untilListed = (want: readonly string[]) =>
    waitUntil(async () => {
      const { status } = (await cluster.get(restrictions, 'default')) ?? {};
      assert.deepEqual(
        status?.violations?.map(({ kind, name, rule }) => `${kind} ${name} ${rule}`) ?? [],
        want,
      );
      assert.equal(findCondition(status, 'Compliant')?.status, want.length === 0 ? 'True' : 'False');
    });

  it('lists existing violations until they are fixed', async () => {
    const metadata = { name: 'default', namespace: 'default' };
    await cluster.create(restrictions, {
      apiVersion,
      kind: 'Restriction',
      metadata,
      spec: { clusterGroups: ['blue'] },
    });
    await untilListed([
      ...['lowLevel', 'targets', 'clusterGroups', 'clusterGroups'].map((rule) => `Instance old ${rule}`),
      'Profile default lowLevel',
    ]);
    const row = await cluster.getRow(restrictions, 'default');
    assert.deepEqual(row.slice(1, 3), [5, 'violated by Instance old, Profile default']);
    await cluster.patch(profiles, 'default', { spec: { boot: null } });
    await cluster.patch(instances, 'old', { spec: { placement: null } });
    await untilListed(['Instance old clusterGroups']);
    await cluster.patch(members, 'a', { spec: { groups: ['blue'] } });
    await untilListed([]);
  });

  it('keeps an instance pending without a member in the allowed groups, until the Restriction is relaxed', async () => {
    await cluster.patch(restrictions, 'default', { spec: { clusterGroups: [] } });
    await untilListed(['Instance old clusterGroups']);
    await cluster.create(instances, buildInstance('new'));
    await waitUntil(async () => {
      const { status } = (await cluster.get(instances, 'new')) ?? {};
      assert.match(
        findCondition(status, 'Placed')?.message ?? '',
        /any of the clusterGroups that the namespace's Restriction/,
      );
    });
    await cluster.patch(restrictions, 'default', { spec: { clusterGroups: ['blue'] } });
    await waitUntil(async () => assert.equal((await cluster.get(instances, 'new'))?.status?.member, 'a'));
  });

  it('keeps a volume from another cluster pending without a member in the allowed groups', async () => {
    await cluster.patch(restrictions, 'default', { spec: { clusterGroups: [] } });
    await untilListed(['Instance new clusterGroups', 'Instance old clusterGroups']);
    await cluster.create(storageVolumes, {
      apiVersion,
      kind: 'StorageVolume',
      metadata: { name: 'data', namespace: 'default' },
      spec: { pool: 'local', from: { kind: 'Transfer', name: 'data' } },
    });
    const read = async () => (await cluster.get(storageVolumes, 'data'))?.status;
    await waitUntil(async () => assert.equal(findCondition(await read(), 'Placed')?.status, 'False'));
    await cluster.patch(restrictions, 'default', { spec: { clusterGroups: ['blue'] } });
    await waitUntil(async () => assert.equal((await read())?.member, 'a'));
  });

  it('keeps a group that it names from being deleted', async () => {
    await cluster.patch(members, 'a', { spec: { groups: null } });
    await cluster.delete(clusterGroups, 'blue');
    await waitUntil(async () => {
      const { status } = (await cluster.get(clusterGroups, 'blue')) ?? {};
      assert.equal(findCondition(status, 'InUse')?.message, 'Deleting: used by restriction default/default');
    });
    await cluster.delete(restrictions, 'default');
    await waitUntil(async () => assert.equal(await cluster.get(clusterGroups, 'blue'), undefined));
  });
});
