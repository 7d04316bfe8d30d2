import assert from 'node:assert/strict';
import { findCondition } from '../../../src/api/conditions.ts';
import {
  clusters,
  images,
  instances,
  members,
  networks,
  profiles,
  snapshots,
  storagePools,
  storageVolumes,
} from '../../../src/api/generated/resources.ts';
import { nicHwaddr } from '../../../src/api/instance/device-names.ts';
import type { Condition } from '../../../src/api/meta.ts';
import { instanceFinalizer } from '../../../src/api/names.ts';
import { buildInstance, buildNetwork, neverAborted } from '../../support/build-objects.ts';
import {
  createInstances,
  memberNames,
  startControllerCluster,
  type ControllerCluster,
} from '../../support/controllers/controller-cluster.ts';
import { waitUntil } from '../../support/wait-until.ts';

interface HasConditions {
  readonly status?: { conditions?: Condition[] | undefined } | undefined;
}

/** `False ImageNotFound: image …` */
function told(object: HasConditions | undefined, type: string): string {
  const condition = findCondition(object?.status, type);
  return condition === undefined ? '' : `${condition.status} ${condition.reason}: ${condition.message}`;
}

describe('controllers', function () {
  this.timeout(30_000);
  let cluster: ControllerCluster;

  beforeEach(async () => {
    cluster = await startControllerCluster();
    await cluster.furnish();
  });

  afterEach(async () => {
    await cluster.close();
  });

  async function placements(): Promise<string[]> {
    const all = await cluster.list(instances);
    return all.map(({ status }) => status?.member ?? '').toSorted();
  }

  async function countByMember(): Promise<Record<string, number>> {
    const counts: Record<string, number> = {};
    for (const name of await placements()) counts[name] = (counts[name] ?? 0) + 1;
    return counts;
  }

  it('spreads ten concurrently created instances over three members', async () => {
    await createInstances(
      cluster,
      Array.from({ length: 10 }, (_, index) => `web-${index}`),
    );
    await waitUntil(async () => {
      assert.deepEqual(Object.values(await countByMember()).toSorted(), [3, 3, 4]);
    });
    const web = await cluster.get(instances, 'web-0');
    const member = web?.status?.member ?? '';
    assert.deepEqual(
      [
        web?.metadata.finalizers,
        web?.status?.epoch,
        web?.status?.type,
        told(web, 'Placed').split(';')[0],
        told(web, 'Ready'),
      ],
      [
        ['muster.dev/instance'],
        1,
        'container',
        `True Placed: on member ${member}`,
        `False Placed: it is now on member ${member}`,
      ],
    );
    await waitUntil(async () => {
      const shown = (await cluster.list(members)).map(({ status }) => status?.instanceCount ?? 0);
      assert.deepEqual(shown.toSorted(), [3, 3, 4]);
      assert.equal((await cluster.get(profiles, 'default'))?.status?.usedByCount, 10);
    });
  });

  it('places concurrently created instances on one member when they reference the same new volume', async () => {
    const metadata = { name: 'data', namespace: 'default' };
    const { apiVersion, kind } = storageVolumes;
    await cluster.create(storageVolumes, {
      apiVersion,
      kind,
      metadata,
      spec: { pool: 'default', shared: true },
    });
    const devices = { data: { type: 'disk', disk: { path: '/srv', volume: 'data' } } } as const;
    const names = Array.from({ length: 6 }, (_, index) => `web-${index}`);
    await Promise.all(
      names.map((name) => cluster.create(instances, buildInstance(name, { spec: { devices } }))),
    );
    await waitUntil(async () => {
      const volume = await cluster.get(storageVolumes, 'data');
      assert(volume?.status?.member !== undefined);
      assert.deepEqual(await countByMember(), { [volume.status.member]: names.length });
    });
  });

  it('leaves the Ready condition of a deleted volume in use to its member', async () => {
    const metadata = { name: 'data', namespace: 'default' };
    const { apiVersion, kind } = storageVolumes;
    await cluster.create(storageVolumes, { apiVersion, kind, metadata, spec: { pool: 'default' } });
    const devices = { data: { type: 'disk', disk: { path: '/srv', volume: 'data' } } } as const;
    await cluster.create(instances, buildInstance('web', { spec: { devices } }));
    const read = async (type: string) => told(await cluster.get(storageVolumes, 'data'), type);
    await waitUntil(async () => {
      assert.match(await read('Placed'), /^True/);
    });
    const before = await read('Ready');
    await cluster.delete(storageVolumes, 'data');
    await waitUntil(async () => {
      assert.match(await read('InUse'), /DeletionBlocked/);
    });
    assert.equal(await read('Ready'), before);
  });

  it("sets a snapshot's owner and member from its instance, and deletes the snapshot when it expires", async () => {
    await createInstances(cluster, ['web']);
    const build = (name: string, expiresAt?: string) => ({
      apiVersion: snapshots.apiVersion,
      kind: 'Snapshot',
      metadata: { name, namespace: 'default' },
      spec: {
        of: { kind: 'Instance', name: 'web' } as const,
        ...(expiresAt === undefined ? {} : { expiresAt }),
      },
    });
    await cluster.create(snapshots, build('web.a'));
    await cluster.create(snapshots, build('web.late', new Date(Date.now() + 3_000).toISOString()));
    await waitUntil(async () => {
      const web = await cluster.get(instances, 'web');
      const taken = await cluster.get(snapshots, 'web.a');
      assert(web?.status?.member !== undefined);
      assert.equal(taken?.status?.member, web.status.member);
      assert.deepEqual(
        [taken.metadata.finalizers, taken.metadata.ownerReferences?.map(({ uid }) => uid)],
        [['muster.dev/snapshot'], [web.metadata.uid]],
      );
    });
    await waitUntil(async () => {
      assert.notEqual((await cluster.get(snapshots, 'web.late'))?.metadata.deletionTimestamp, undefined);
    });
    assert.equal((await cluster.get(snapshots, 'web.a'))?.metadata.deletionTimestamp, undefined);
  });

  it('places nothing on a member that is offline', async () => {
    await waitUntil(async () => {
      assert.match(told(await cluster.get(members, 'b'), 'Online'), /^True/);
    });
    cluster.heard.set('b', 60_000);
    await waitUntil(async () => {
      assert.equal((await cluster.get(members, 'b'))?.status?.state, 'Offline');
    });
    await createInstances(cluster, ['one', 'two', 'three', 'four']);
    await waitUntil(async () => {
      assert.deepEqual(await countByMember(), { a: 2, c: 2 });
    });
  });

  it('reports the instances of an offline member as Unknown, until their host reports again', async () => {
    for (const member of ['b', 'c']) {
      const instance = buildInstance(`on-${member}`, { spec: { placement: { member } } });
      await cluster.create(instances, instance);
    }
    await waitUntil(async () => {
      assert.deepEqual(await placements(), ['b', 'c']);
    });
    const isSeen = async (want: readonly string[]): Promise<void> => {
      const all = await cluster.list(instances);
      const seen = all.map(({ status }) => `${status?.state}, ${told({ status }, 'Ready').split(':')[0]}`);
      assert.deepEqual(seen, want);
    };
    const running = { state: 'Running' };
    for (const name of ['on-b', 'on-c']) await cluster.report(instances, name, running);
    cluster.heard.set('b', 60_000);
    await waitUntil(() => isSeen(['Unknown, Unknown MemberOffline', 'Running, False Placed']));

    cluster.heard.set('b', 0);
    await waitUntil(async () => {
      assert.equal((await cluster.get(members, 'b'))?.status?.state, 'Online');
    });
    await isSeen(['Unknown, Unknown MemberOffline', 'Running, False Placed']);
    await cluster.report(instances, 'on-b', running);
    cluster.heard.set('c', 60_000);
    await waitUntil(() => isSeen(['Running, Unknown MemberOffline', 'Unknown, Unknown MemberOffline']));

    await cluster.patch(instances, 'on-c', { spec: { description: 'changed' } });
    await waitUntil(async () => {
      assert.equal((await cluster.get(instances, 'on-c'))?.status?.observedGeneration, 2);
    });
    await isSeen(['Running, Unknown MemberOffline', 'Unknown, Unknown MemberOffline']);
  });

  it('says in Ready why an instance is not placed, and places it when that is fixed', async () => {
    await cluster.create(instances, buildInstance('web', { spec: { image: 'nope' } }));
    await waitUntil(async () => {
      const web = await cluster.get(instances, 'web');
      const want = 'False ImageNotFound: image "nope" does not exist; available: busybox';
      assert.deepEqual([told(web, 'Ready'), told(web, 'Resolved')], [want, want]);
    });
    await cluster.patch(instances, 'web', { spec: { image: 'busybox' } });
    await waitUntil(async () => {
      assert.match((await cluster.get(instances, 'web'))?.status?.member ?? '', /^[abc]$/);
    });
  });

  it('says in Ready what a network waits for, and gives it a subnet', async () => {
    await cluster.create(networks, buildNetwork('dmz'));
    await waitUntil(async () => {
      const dmz = await cluster.get(networks, 'dmz');
      assert.match(dmz?.status?.ipv4Address ?? '', /^10\.\d+\.\d+\.1\/24$/);
      assert.equal(told(dmz, 'Ready'), 'False Creating: waiting for a, b, c');
    });
  });

  it('assigns a contested subnet to one of two concurrent networks, and to the other once it is free', async () => {
    const subnets = { good: '10.50.0.1/24', twin: '10.50.0.9/24' };
    await Promise.all(
      Object.entries(subnets).map(([name, address]) =>
        cluster.create(networks, buildNetwork(name, { spec: { ipv4: { address } } })),
      ),
    );
    const both = () => Promise.all(['good', 'twin'].map((name) => cluster.get(networks, name)));
    let winner = '';
    let loser = '';
    await waitUntil(async () => {
      const [good, twin] = await both();
      const isGood = good?.status?.ipv4Address !== undefined;
      [winner, loser] = isGood ? ['good', 'twin'] : ['twin', 'good'];
      const [first, second] = isGood ? [good, twin] : [twin, good];
      assert.equal(told(first, 'Ready'), 'False Creating: waiting for a, b, c');
      assert.equal(second?.status?.ipv4Address, undefined);
      assert.match(told(second, 'Ready'), new RegExp(`^False SubnetTaken: .* of network ${winner};`));
    });
    await createInstances(cluster, ['web']); // Wakes the networks: none may change its mind.
    await waitUntil(async () => {
      assert.match((await cluster.get(instances, 'web'))?.status?.member ?? '', /^[abc]$/);
    });
    assert.equal((await cluster.get(networks, loser))?.status?.ipv4Address, undefined);

    await cluster.delete(networks, winner);
    await waitUntil(async () => {
      assert.match(told(await cluster.get(networks, loser), 'Allocated'), /^True/);
    });
  });

  it('requests as many image replicas as the Cluster specifies', async () => {
    await waitUntil(async () => {
      const { status } = (await cluster.get(images, 'busybox')) ?? {};
      assert.deepEqual([status?.wantedMembers, status?.type], [[...memberNames], 'container']);
      assert.equal(
        told({ status }, 'Replicated'),
        'False Replicating: 1 of 3 members have it; being copied to b, c',
      );
      assert.equal(told({ status }, 'Ready'), 'True Ready: 1 member has it');
    });
    await cluster.report(images, 'busybox', {
      members: memberNames.map((name) => ({ name, state: 'Ready' })),
    });
    await waitUntil(async () => {
      const image = await cluster.get(images, 'busybox');
      assert.equal(told(image, 'Replicated'), 'True Replicated: 3 of 3 members have it');
    });
  });

  it('keeps a deleted instance until its member has cleaned up', async () => {
    const { resourceVersion: before } = await cluster.clusterApi.list(instances, {}, neverAborted);
    await createInstances(cluster, ['web']);
    // A watch sees every version, so the first with a member must have the finalizer.
    for await (const event of cluster.clusterApi.watch(
      instances,
      { resourceVersion: before },
      AbortSignal.timeout(10_000),
    )) {
      if (event.type !== 'MODIFIED' || event.object.status?.member === undefined) continue;
      assert.deepEqual(event.object.metadata.finalizers, [instanceFinalizer]);
      break;
    }
    await cluster.delete(instances, 'web');
    await waitUntil(async () => {
      assert.match(
        told(await cluster.get(instances, 'web'), 'Deleted'),
        /^False CleaningUp: member [abc] is/,
      );
    });
    await cluster.patch(instances, 'web', { metadata: { finalizers: [] } });
    await waitUntil(async () => {
      assert.deepEqual(await cluster.list(instances), []);
    });
  });

  it('assigns a reserved address to the first instance that requests it, and to the next once it is free', async () => {
    const reserving = (name: string, network: object) =>
      buildInstance(name, {
        spec: { devices: { eth0: { type: 'nic', nic: { network: 'lan', ...network } } } },
      });
    await cluster.create(instances, reserving('first', { ipv6Address: 'fd42::a' }));
    await waitUntil(async () => {
      assert.match(told(await cluster.get(instances, 'first'), 'Placed'), /^True/);
    });
    await cluster.create(instances, reserving('second', { ipv6Address: 'FD42:0::A' }));
    await waitUntil(async () => {
      assert.equal(
        told(await cluster.get(instances, 'second'), 'Ready'),
        'False AddressTaken: address fd42::a on network lan belongs to another instance; choose another',
      );
    });
    await cluster.delete(instances, 'first');
    await cluster.patch(instances, 'first', { metadata: { finalizers: [] } });
    await waitUntil(async () => {
      assert.match(told(await cluster.get(instances, 'second'), 'Placed'), /^True/);
    });
  });

  for (const [what, trouble, reason] of [
    ['lacks a profile', { profiles: ['default', 'missing'] }, 'ProfileNotFound'],
    [
      'is refused another address',
      { devices: { eth1: { type: 'nic', nic: { network: 'lan', ipv6Address: 'fd42::b' } } } },
      'AddressTaken',
    ],
  ] as const) {
    it(`keeps an address for a holder that ${what}`, async () => {
      const reserving = (name: string, ipv6Address: string) =>
        buildInstance(name, {
          spec: { devices: { eth0: { type: 'nic', nic: { network: 'lan', ipv6Address } } } },
        });
      const expect = (name: string, type: string, want: RegExp) =>
        waitUntil(async () => assert.match(told(await cluster.get(instances, name), type), want));
      for (const [name, address] of Object.entries({ rival: 'fd42::c', holder: 'fd42::a', b: 'fd42::b' })) {
        await cluster.create(instances, reserving(name, address));
        await expect(name, 'Placed', /^True/);
      }
      await cluster.patch(instances, 'holder', { spec: trouble });
      await expect('holder', 'Resolved', new RegExp(`^False ${reason}`));
      await cluster.patch(instances, 'rival', { spec: reserving('rival', 'fd42::a').spec });
      await expect('rival', 'Resolved', /^False AddressTaken/);
    });
  }

  for (const [field, address] of Object.entries({
    ipv4Address: '10.0.0.77',
    ipv6Address: 'fd42::216:3eff:fe00:77',
  }))
    it(`keeps the leased ${field} of an instance for it, whatever another guest reports`, async () => {
      const onLan = (name: string, nic: object = {}) =>
        buildInstance(name, {
          spec: { devices: { eth0: { type: 'nic', nic: { network: 'lan', ...nic } } } },
        });
      const expect = (name: string, want: RegExp) =>
        waitUntil(async () => {
          const seen = await cluster.get(instances, name);
          assert.equal(
            findCondition(seen?.status, 'Resolved')?.observedGeneration,
            seen?.metadata.generation,
          );
          assert.match(told(seen, 'Resolved'), want);
        });
      for (const name of ['liar', 'first']) await cluster.create(instances, onLan(name));
      await waitUntil(async () =>
        assert.match(told(await cluster.get(instances, 'first'), 'Placed'), /^True/),
      );
      const assignedAddresses = [{ address: `lan/${address}`, since: '2026-01-01T00:00:00Z' }];
      const addresses = [{ interface: 'eth0', family: 'inet', address, network: 'lan' }];
      await cluster.report(instances, 'liar', { addresses });
      await cluster.report(instances, 'first', { assignedAddresses });
      await cluster.create(instances, onLan('later', { [field]: address }));
      await expect('later', /^False AddressTaken/);
      for (const value of [address, null]) {
        await cluster.patch(instances, 'first', { spec: onLan('first', { [field]: value }).spec });
        await expect('first', /^True/);
        await expect('later', /^False AddressTaken/);
      }
      await cluster.report(instances, 'first', { assignedAddresses: null });
      await expect('later', /^True/);
    });

  it('lets no instance reserve the default MAC address of another, until that one is gone', async () => {
    const onLan = (name: string, nic: object = {}) =>
      buildInstance(name, { spec: { devices: { eth0: { type: 'nic', nic: { network: 'lan', ...nic } } } } });
    await cluster.create(instances, onLan('thief'));
    await cluster.create(instances, onLan('owner'));
    await waitUntil(async () => {
      assert.match(told(await cluster.get(instances, 'owner'), 'Placed'), /^True/);
    });
    const hwaddr = nicHwaddr((await cluster.get(instances, 'owner'))?.metadata.uid ?? '', 'eth0');
    await cluster.patch(instances, 'thief', { spec: onLan('thief', { hwaddr }).spec });
    await waitUntil(async () => {
      assert.match(told(await cluster.get(instances, 'thief'), 'Resolved'), /^False AddressTaken/);
    });
    assert.match(told(await cluster.get(instances, 'owner'), 'Resolved'), /^True/);
    await cluster.delete(instances, 'owner');
    await cluster.patch(instances, 'owner', { metadata: { finalizers: [] } });
    await waitUntil(async () => {
      assert.match(told(await cluster.get(instances, 'thief'), 'Resolved'), /^True/);
    });
  });

  it('deletes an unplaced instance at once', async () => {
    await cluster.create(instances, buildInstance('web', { spec: { image: 'nope' } }));
    await waitUntil(async () => {
      assert.match(told(await cluster.get(instances, 'web'), 'Ready'), /^False ImageNotFound/);
    });
    await cluster.delete(instances, 'web');
    await waitUntil(async () => {
      assert.equal(await cluster.get(instances, 'web'), undefined);
    });
  });

  it('counts a volume among the users of its pool, while it is there', async () => {
    const use = async () => told(await cluster.get(storagePools, 'local'), 'InUse');
    await cluster.create(storageVolumes, {
      apiVersion: 'muster.dev/v1alpha1',
      kind: 'StorageVolume',
      metadata: { namespace: 'default', name: 'data' },
      spec: { pool: 'local' },
    });
    await waitUntil(async () => {
      assert.match(await use(), /volume default\/data/);
    });
    await cluster.delete(storageVolumes, 'data');
    await waitUntil(async () => {
      assert.doesNotMatch(await use(), /volume/);
    });
  });

  it('keeps a pool while a profile uses it, and then until its members have cleaned up', async () => {
    await waitUntil(async () => {
      assert.equal(
        told(await cluster.get(storagePools, 'local'), 'InUse'),
        'True Referenced: used by profile default/default',
      );
    });
    await cluster.delete(storagePools, 'local');
    const blocked = 'DeletionBlocked: Deleting: used by profile default/default';
    await waitUntil(async () => {
      const local = await cluster.get(storagePools, 'local');
      assert.deepEqual([told(local, 'InUse'), told(local, 'Ready')], [`True ${blocked}`, `False ${blocked}`]);
    });
    await cluster.patch(profiles, 'default', { spec: { devices: { root: { type: 'none' } } } });
    await waitUntil(async () => {
      assert.equal(
        told(await cluster.get(storagePools, 'local'), 'InUse'),
        'True CleaningUp: Deleting: being removed from member a, member b, member c',
      );
    });
    await cluster.report(storagePools, 'local', { members: [] });
    await waitUntil(async () => {
      assert.equal(await cluster.get(storagePools, 'local'), undefined);
    });
  });

  it('gives the database roles to three members, and shows them', async () => {
    await cluster.create(clusters, {
      apiVersion: 'muster.dev/v1alpha1',
      kind: 'Cluster',
      metadata: { name: 'cluster' },
      spec: {},
    });
    await waitUntil(async () => {
      const roles = (await cluster.list(members)).map(({ status }) => status?.roles ?? []);
      assert.deepEqual(roles, [['database-leader'], ['database-voter'], ['database-voter']]);
      const { leader, memberCount, voterCount } = (await cluster.get(clusters, 'cluster'))?.status ?? {};
      assert.deepEqual([leader, memberCount, voterCount], ['a', 3, 3]);
    });
  });
});
