import assert from 'node:assert/strict';
import {
  images,
  instances,
  members,
  networks,
  profiles,
  storagePools,
} from '../../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import { forceRemovalAnnotation } from '../../../src/api/names.ts';
import type { Resource } from '../../../src/api/resource.ts';
import { events } from '../../../src/api/builtin.ts';
import { buildInstance } from '../../support/build-objects.ts';
import {
  startControllerCluster,
  type ControllerCluster,
} from '../../support/controllers/controller-cluster.ts';
import { waitUntil } from '../../support/wait-until.ts';

describe('controllers: what is deleted and still needed', function () {
  this.timeout(30_000);
  let cluster: ControllerCluster;

  before(async () => {
    cluster = await startControllerCluster();
    await cluster.furnish();
    await cluster.create(instances, buildInstance('web', { spec: { placement: { member: 'b' } } }));
    await waitUntil(async () => {
      assert.equal((await cluster.get(instances, 'web'))?.status?.member, 'b');
    });
  });

  after(() => cluster.close());

  const cases: readonly [Resource<KubernetesObject>, string, string][] = [
    [members, 'b', 'it will leave when its instances are gone: default/web'],
    [storagePools, 'local', 'Deleting: used by instance default/web, profile default/default'],
    [networks, 'lan', 'Deleting: used by instance default/web, profile default/default'],
    [images, 'busybox', 'Deleting: used by instance default/web'],
    [profiles, 'default', 'Deleting: used by instance default/web'],
  ];
  for (const [resource, name, message] of cases) {
    it(`reports in its table row and an Event what blocks the deletion of a ${resource.kind}`, async () => {
      await cluster.delete(resource, name);
      await waitUntil(async () => {
        const row = await cluster.getRow(resource, name);
        assert(row.includes(message), row.join(' | '));
        assert.equal(row.includes('Leaving'), resource.kind === 'Member');
        const told = (await cluster.list(events)).filter(
          ({ involvedObject: { kind } }) => kind === resource.kind,
        );
        assert(
          told.some((event) => event.message === message),
          told.map((event) => event.message).join('; '),
        );
      });
    });
  }

  it("completes a member's removal when its last instance is gone", async () => {
    await cluster.delete(instances, 'web');
    await cluster.patch(instances, 'web', { metadata: { finalizers: [] } });
    await waitUntil(async () => {
      const row = await cluster.getRow(members, 'b');
      assert(row.includes('it is leaving the cluster'), row.join(' | '));
    });
  });
});

describe('controllers: the last member', () => {
  let cluster: ControllerCluster;

  before(async () => {
    cluster = await startControllerCluster();
    for (const name of ['b', 'c']) cluster.nodes.delete(name);
    await cluster.furnish();
    await cluster.create(instances, buildInstance('web', { spec: { placement: { member: 'a' } } }));
    await waitUntil(async () => {
      assert.equal((await cluster.get(instances, 'web'))?.status?.member, 'a');
    });
  });

  after(() => cluster.close());

  it('keeps the instances of a member that is removed by force while others have yet to join', async () => {
    await cluster.patch(members, 'a', { metadata: { annotations: { [forceRemovalAnnotation]: 'true' } } });
    await cluster.delete(members, 'a');
    await waitUntil(async () => {
      const row = await cluster.getRow(members, 'a');
      assert(row.includes('it is the only member of the cluster'), row.join(' | '));
    });
    assert.equal((await cluster.get(instances, 'web'))?.metadata.deletionTimestamp, undefined);
  });
});

describe('controllers: the only voter', function () {
  this.timeout(30_000);
  let cluster: ControllerCluster;

  before(async () => {
    cluster = await startControllerCluster();
    await cluster.furnish();
    await cluster.create(instances, buildInstance('web', { spec: { placement: { member: 'a' } } }));
    await waitUntil(async () => {
      assert.equal((await cluster.get(instances, 'web'))?.status?.member, 'a');
    });
    for (const name of ['b', 'c']) cluster.heard.set(name, 60_000);
    await waitUntil(() => {
      assert.deepEqual(
        [...cluster.nodes.values()].map(({ role }) => role),
        ['voter', 'spare', 'spare'],
      );
    });
  });

  after(() => cluster.close());

  it('keeps the instances of a member that is removed by force if no member can take its vote', async () => {
    await cluster.patch(members, 'a', { metadata: { annotations: { [forceRemovalAnnotation]: 'true' } } });
    await cluster.delete(members, 'a');
    await waitUntil(async () => {
      const row = await cluster.getRow(members, 'a');
      assert(
        row.includes('it will leave when the others have a quorum without it: votes online 0, needed 1'),
        row.join(' | '),
      );
    });
    assert.equal((await cluster.get(instances, 'web'))?.metadata.deletionTimestamp, undefined);
  });

  it('is removed once another member has become a voter', async () => {
    cluster.heard.set('b', 0);
    await waitUntil(async () => {
      assert.equal(cluster.nodes.get('b')?.role, 'voter');
      assert.notEqual((await cluster.get(instances, 'web'))?.metadata.deletionTimestamp, undefined);
      assert.equal(cluster.nodes.has('a'), false);
    });
  });
});
