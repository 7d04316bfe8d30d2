import assert from 'node:assert/strict';
import { findCondition } from '../../../src/api/conditions.ts';
import {
  cephClusters,
  cephDisks,
  members,
  storagePools,
  trashItems,
} from '../../../src/api/generated/resources.ts';
import { forceRemovalAnnotation } from '../../../src/api/names.ts';
import {
  buildCeph,
  buildCephDisk,
  buildMember,
  buildPool,
  buildTrashItem,
} from '../../support/build-objects.ts';
import {
  startControllerCluster,
  type ControllerCluster,
} from '../../support/controllers/controller-cluster.ts';
import { waitUntil } from '../../support/wait-until.ts';

const spec = { evacuated: true, evacuation: { remove: true } };

describe('controllers: the removal of a member with Ceph disks', function () {
  this.timeout(60_000);
  let cluster: ControllerCluster;
  const listDeleting = async () =>
    [...(await cluster.list(cephDisks)), ...(await cluster.list(members))]
      .filter(({ metadata }) => metadata.deletionTimestamp !== undefined)
      .map(({ metadata }) => metadata.name);
  const untilReported = (member: string, text: RegExp) =>
    waitUntil(async () =>
      assert.match(findCondition((await cluster.get(members, member))?.status, 'Ready')?.message ?? '', text),
    );
  const untilOutOfDatabase = (member: string) => waitUntil(() => assert(!cluster.nodes.has(member)));
  const listEntries = async () =>
    (await cluster.get(storagePools, 'local-disk'))?.spec.members?.map(({ name }) => name);

  /** Plays Ceph, which has an OSD on each of these disks. */
  async function reportOsds(copies: number, ...names: string[]): Promise<void> {
    const disks = await Promise.all(names.map((name) => cluster.get(cephDisks, name)));
    const osds = disks.map((disk, id) => ({ id, uid: disk?.metadata.uid, state: 'Up' }));
    await cluster.report(cephClusters, 'ceph', {
      report: { by: 'a', copies, failureDomain: 'Member', osds },
    });
  }

  async function finishDraining(): Promise<void> {
    const uid = (await cluster.get(cephDisks, 'c1'))?.metadata.uid;
    await reportOsds(2, 'a1', 'b1');
    await cluster.report(members, 'c', { ceph: { disks: [{ uid, state: 'Released' }] } });
  }

  beforeEach(async () => {
    cluster = await startControllerCluster();
    await cluster.furnish();
    const entries = ['a', 'c', 'd'].map((name) => ({ name, source: '/srv' }));
    await cluster.create(storagePools, buildPool('local-disk', { spec: { members: entries } }));
    await cluster.create(cephClusters, buildCeph());
    for (const name of ['a1', 'b1', 'c1']) await cluster.create(cephDisks, buildCephDisk(name));
    await reportOsds(3, 'a1', 'b1', 'c1');
  });
  afterEach(() => cluster.close());

  it('waits for enough other disks, drains its own, and only then deletes the Member', async () => {
    await assert.rejects(
      cluster.patch(members, 'c', { spec: { evacuation: { remove: true } } }),
      /requires evacuated/,
    );
    await cluster.patch(members, 'c', { spec });
    await untilReported('c', /Ceph keeps 3 copies/);
    assert.deepEqual([await listDeleting(), await listEntries()], [[], ['a', 'c', 'd']]);
    await reportOsds(2, 'a1', 'b1', 'c1');
    await untilReported('c', /Ceph data is moving/);
    assert.deepEqual([await listDeleting(), await listEntries()], [['c1'], ['a', 'd']]);
    await finishDraining();
    await untilOutOfDatabase('c');
  });

  it('waits for its trash, and has the disposable disks in it erased before it leaves', async () => {
    await cluster.createAsController(trashItems, buildTrashItem('kept', { member: 'c' }));
    const item = buildTrashItem('web', {
      member: 'c',
      reason: 'ReplicaDeleted',
      erasedBy: 'system:controller:a',
    });
    await cluster.createAsController(trashItems, {
      ...item,
      metadata: { ...item.metadata, finalizers: ['muster.dev/trash'] },
    });
    const isErased = async () =>
      (await cluster.get(trashItems, 'web'))?.metadata.deletionTimestamp !== undefined;
    await cluster.delete(members, 'c');
    await untilReported('c', /expired or are purged: default\/kept$/);
    await cluster.delete(trashItems, 'kept');
    await untilReported('c', /Ceph keeps 3 copies/);
    assert(!(await isErased()));
    await reportOsds(2, 'a1', 'b1', 'c1');
    await waitUntil(async () => assert((await listDeleting()).includes('c1')));
    await finishDraining();
    await untilReported('c', /erasing the disks in its trash/);
    assert((await isErased()) && cluster.nodes.has('c'));
    await cluster.patch(trashItems, 'web', { metadata: { finalizers: null } });
    await untilOutOfDatabase('c');
  });

  it('keeps a deleted Member until its data has moved', async () => {
    await untilReported('c', /Fully operational/);
    await cluster.delete(members, 'c');
    await untilReported('c', /Ceph keeps 3 copies/);
    assert.deepEqual(await listDeleting(), ['c']);
    await reportOsds(2, 'a1', 'b1', 'c1');
    await untilReported('c', /Ceph no longer needs disk c1/);
    assert.deepEqual([await listDeleting(), cluster.nodes.has('c')], [['c1', 'c'], true]);
    await finishDraining();
    await untilOutOfDatabase('c');
  });

  it('does not wait for Ceph when forced', async () => {
    await cluster.patch(members, 'c', {
      metadata: { annotations: { [forceRemovalAnnotation]: 'true' } },
      spec,
    });
    await untilOutOfDatabase('c');
    assert.deepEqual([(await listDeleting())[0], await listEntries()], ['c1', ['a', 'd']]);
  });

  it('removes a Member that has no host', async () => {
    await cluster.create(members, buildMember('d'));
    await cluster.patch(members, 'd', { spec });
    await waitUntil(async () => assert.equal(await cluster.get(members, 'd'), undefined));
    assert.deepEqual(await listEntries(), ['a', 'c']);
  });
});
