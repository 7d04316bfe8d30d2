import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import type { ClusterGroup } from '../../../src/api/generated/cluster-group.ts';
import type { Cluster } from '../../../src/api/generated/cluster.ts';
import type { DisruptionBudget } from '../../../src/api/generated/disruption-budget.ts';
import type { Image } from '../../../src/api/generated/image.ts';
import type { InstanceSet } from '../../../src/api/generated/instance-set.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import type { MaintenanceReview } from '../../../src/api/generated/maintenance-review.ts';
import type { Member } from '../../../src/api/generated/member.ts';
import type { NetworkACL } from '../../../src/api/generated/network-acl.ts';
import type { NetworkAddressSet } from '../../../src/api/generated/network-address-set.ts';
import type { NetworkForward } from '../../../src/api/generated/network-forward.ts';
import type { NetworkPort } from '../../../src/api/generated/network-port.ts';
import type { NetworkZone } from '../../../src/api/generated/network-zone.ts';
import type { Network } from '../../../src/api/generated/network.ts';
import type { PlacementGroup } from '../../../src/api/generated/placement-group.ts';
import type { Profile } from '../../../src/api/generated/profile.ts';
import { profiles } from '../../../src/api/generated/resources.ts';
import type { Snapshot } from '../../../src/api/generated/snapshot.ts';
import type { StoragePool } from '../../../src/api/generated/storage-pool.ts';
import type { StorageVolume } from '../../../src/api/generated/storage-volume.ts';
import { musterApiVersion } from '../../../src/api/meta.ts';
import { compilePlacementExpression } from '../../../src/apiserver/cel/placement-expression.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import type { Controller, ControllerTools } from '../../../src/controllers/controller.ts';
import { createDisruptionBudgetController } from '../../../src/controllers/disruption-budget.ts';
import { createInstanceController } from '../../../src/controllers/instance.ts';
import { createPolicyControllers } from '../../../src/controllers/network-policies.ts';
import { createNetworkZoneController } from '../../../src/controllers/network-zone.ts';
import { createNetworkController } from '../../../src/controllers/network.ts';
import { withProfileSchedules } from '../../../src/controllers/snapshot-schedule.ts';
import { createStorageVolumeController } from '../../../src/controllers/storage-volume.ts';
import { createDatabaseView } from '../../../src/controllers/views/database-view.ts';
import { enqueueOnUsedByChange } from '../../../src/controllers/views/wakers.ts';
import { createClusterView, type ClusterView } from '../../../src/controllers/views/cluster-view.ts';
import {
  buildCondition,
  buildImage,
  buildInstance,
  buildMember,
  buildNetwork,
  buildPool,
} from '../../support/build-objects.ts';
import {
  buildAcl,
  buildAddressSet,
  buildForward,
  buildPort,
  buildZone,
} from '../../support/policy/build-policies.ts';
import { FakeClock } from '../../support/fake-clock.ts';
import { InformerCache } from '../../support/controllers/informer-cache.ts';
import type { Replicator } from '../../../src/api/generated/replicator.ts';
import type { Transfer } from '../../../src/api/generated/transfer.ts';

const names = ['one', 'two', 'three'];
const secondMs = 1_000;

function createInformers() {
  return {
    clusters: new InformerCache<Cluster>(),
    members: new InformerCache<Member>(),
    cephClusters: new InformerCache<never>(),
    backupRestores: new InformerCache<never>(),
    cephDisks: new InformerCache<never>(),
    fenceDevices: new InformerCache<never>(),
    links: new InformerCache<never>(),
    acls: new InformerCache<NetworkACL>(),
    namespaces: new InformerCache<never>(),
    addressSets: new InformerCache<NetworkAddressSet>(),
    forwards: new InformerCache<NetworkForward>(),
    networkPorts: new InformerCache<NetworkPort>(),
    restrictions: new InformerCache<never>(),
    networkZones: new InformerCache<NetworkZone>(),
    clusterGroups: new InformerCache<ClusterGroup>(),
    placementGroups: new InformerCache<PlacementGroup>(),
    instances: new InformerCache<Instance>(),
    images: new InformerCache<Image>(),
    instanceSets: new InformerCache<InstanceSet>(),
    maintenanceReviews: new InformerCache<MaintenanceReview>(),
    disruptionBudgets: new InformerCache<DisruptionBudget>(),
    replicators: new InformerCache<Replicator>(),
    operations: new InformerCache<never>(),
    transfers: new InformerCache<Transfer>(),
    profiles: new InformerCache<Profile>(),
    snapshots: new InformerCache<Snapshot>(),
    storagePools: new InformerCache<StoragePool>(),
    storageVolumes: new InformerCache<StorageVolume>(),
    networks: new InformerCache<Network>(),
  };
}

type Informers = ReturnType<typeof createInformers>;

/** On the member of the same name, with a volume of its own. */
function buildSettled(name: string, differences: { readonly generation?: number } = {}): Instance {
  const devices = { data: { type: 'disk' as const, disk: { path: '/data' as const, volume: name } } };
  const status = { member: name, conditions: [buildCondition('Resolved')] };
  return buildInstance(name, { uid: name, spec: { devices }, status, ...differences });
}

function buildVolume(name: string): StorageVolume {
  const metadata = { name, namespace: 'default', uid: name };
  return { apiVersion: musterApiVersion, kind: 'StorageVolume', metadata, spec: { pool: 'local' } };
}

function buildUnresolved(name: string, reason: string): Instance {
  return buildInstance(name, {
    status: { conditions: [buildCondition('Resolved', { status: 'False', reason })] },
  });
}

function pickPolicyController(name: string) {
  return (world: ClusterView, tools: ControllerTools): Controller =>
    createPolicyControllers(world, tools).find((one) => one.name === name) ?? assert.fail(name);
}

/** Nothing may cost the square of what there is: a change wakes those that it concerns, and not all of a kind. */
describe('controllers: which objects a change requeues', () => {
  type Create = (world: ClusterView, tools: ControllerTools) => Controller;
  const cases: readonly {
    readonly name: string;
    readonly create: Create;
    readonly prepare?: (informers: Informers) => void;
    readonly change: (informers: Informers) => void;
    readonly woken: number;
  }[] = [
    {
      name: 'no instance that runs, when its image has spread to one more member',
      create: createInstanceController,
      change: ({ images }) =>
        images.put(buildImage('busybox', { status: { members: [{ name: 'one', state: 'Ready' }] } })),
      woken: 0,
    },
    {
      name: 'every instance of an image that is another one now',
      create: createInstanceController,
      change: ({ images }) => images.put(buildImage('busybox', { generation: 2 })),
      woken: 3,
    },
    {
      name: 'the instances of a member that is offline',
      create: createInstanceController,
      change: ({ members }) => {
        const conditions = [buildCondition('Online', { status: 'False' })];
        members.put(buildMember('one', { status: { conditions } }));
      },
      woken: 1,
    },
    {
      name: 'the instance that waits to move, when a stray is discarded',
      create: createInstanceController,
      prepare: ({ instances, members }) => {
        const stray = {
          id: 'x',
          namespace: 'default',
          name: 'one',
          state: 'Disk',
          reason: 'Unknown',
        } as const;
        members.put(buildMember('two', { status: { ...buildMember('two').status, strays: [stray] } }));
        instances.put(
          buildInstance('one', { spec: { placement: { member: 'two' } }, status: { member: 'one' } }),
        );
      },
      change: ({ members }) => members.put(buildMember('two')),
      woken: 1,
    },
    {
      name: 'the volume of an instance that has changed',
      create: createStorageVolumeController,
      change: ({ instances }) => instances.put(buildSettled('one', { generation: 2 })),
      woken: 1,
    },
    {
      name: 'the instance that lacks a pool, and not those that lack an image, when a pool appears',
      create: createInstanceController,
      prepare: ({ instances }) => {
        for (const name of names)
          instances.put(buildUnresolved(name, name === 'one' ? 'StoragePoolNotFound' : 'ImageNotFound'));
      },
      change: ({ storagePools }) => storagePools.put(buildPool('new')),
      woken: 1,
    },
    {
      name: 'the disruption budget that selects an instance',
      create: createDisruptionBudgetController,
      prepare: ({ disruptionBudgets }) => {
        for (const name of names)
          disruptionBudgets.put({
            apiVersion: musterApiVersion,
            kind: 'DisruptionBudget',
            metadata: { name, namespace: 'default' },
            spec: { selector: { matchLabels: { app: name } }, maxUnavailable: 1 },
          });
      },
      change: ({ instances }) => instances.put(buildInstance('new', { labels: { app: 'one' } })),
      woken: 1,
    },
    {
      name: 'no network, when an ACL is edited',
      create: createNetworkController,
      change: ({ acls }) => acls.put(buildAcl('one', { namespace: 'muster-system', generation: 2 })),
      woken: 0,
    },
    {
      name: 'the network that names an ACL, when that is deleted',
      create: createNetworkController,
      change: ({ acls }) => acls.remove('muster-system/one'),
      woken: 1,
    },
    {
      name: 'the ACL that names an address set',
      create: pickPolicyController('networkacls'),
      change: ({ addressSets }) => addressSets.put(buildAddressSet('one', 'muster-system')),
      woken: 1,
    },
    {
      name: 'the forward that leads to an instance, when that stops',
      create: pickPolicyController('networkforwards'),
      change: ({ instances }) => instances.put(buildInstance('one', { status: { state: 'Stopping' } })),
      woken: 1,
    },
    {
      name: 'the forward that leads to the instance of a port',
      create: pickPolicyController('networkforwards'),
      change: ({ networkPorts }) => networkPorts.put(buildPort('one', 'one')),
      woken: 1,
    },
    {
      name: 'the forwards of a network, when a member reports on it',
      create: pickPolicyController('networkforwards'),
      change: ({ networks }) =>
        networks.put(buildNetwork('one', { status: { members: [{ name: 'one', state: 'Created' }] } })),
      woken: 1,
    },
    {
      name: 'the zone of the network of a port',
      create: createNetworkZoneController,
      change: ({ networkPorts }) => networkPorts.put(buildPort('one', 'one')),
      woken: 1,
    },
  ];

  for (const { name, create, prepare, change, woken } of cases) {
    it(name, async () => {
      const clock = new FakeClock();
      const informers = createInformers();
      const database = { lastHeard: () => new Map<string, number>() };
      const world = createClusterView(
        informers,
        createDatabaseView({ database, clock, memberName: 'one' }),
        compilePlacementExpression,
      );
      informers.images.put(buildImage('busybox'));
      for (const one of names) {
        informers.members.put(buildMember(one));
        informers.instances.put(buildSettled(one));
        informers.storageVolumes.put(buildVolume(one));
        informers.networks.put(buildNetwork(one, { spec: { acls: [one] } }));
        informers.acls.put(buildAcl(one, { namespace: 'muster-system', peer: { addressSet: one } }));
        informers.forwards.put(buildForward(one, one, names.indexOf(one)));
        informers.networkZones.put(buildZone(one, one));
      }
      prepare?.(informers);
      const controller = create(world, {
        clusterApi: { delete: () => Promise.resolve(), mergePatch: () => new Promise(() => undefined) },
        events: { record: () => undefined },
        clock,
        random: () => 0.5,
        logger: silentLogger,
      });
      const ended = new AbortController();
      void controller.run(ended.signal);
      assert.equal(controller.counts.running, names.length);
      change(informers);
      await clock.advance(secondMs);
      assert.equal(controller.counts.waiting, woken);
      ended.abort();
    });
  }
});

describe('controllers: the users of a profile are counted again', () => {
  const cases = [
    { name: 'at once while they are few', users: 3, change: buildSettled('new'), soon: 1, later: 1 },
    { name: 'a little later when they are many', users: 50, change: buildSettled('new'), soon: 0, later: 1 },
    {
      name: 'not when one of them changes and stays',
      users: 3,
      change: buildSettled('u0', { generation: 2 }),
      soon: 0,
      later: 0,
    },
  ];
  for (const { name, users, change, soon, later } of cases) {
    it(name, async () => {
      const clock = new FakeClock();
      const informers = createInformers();
      const database = { lastHeard: () => new Map<string, number>() };
      const world = createClusterView(
        informers,
        createDatabaseView({ database, clock, memberName: 'one' }),
        compilePlacementExpression,
      );
      for (let index = 0; index < users; index += 1) informers.instances.put(buildSettled(`u${index}`));
      const woken: string[] = [];
      const ended = new AbortController();
      enqueueOnUsedByChange(world, profiles, clock).feed({ add: (key) => woken.push(key) }, ended.signal);
      informers.instances.put(change);
      await clock.advance(secondMs);
      assert.equal(woken.length, soon);
      await clock.advance(2 * secondMs);
      assert.equal(woken.length, later);
      ended.abort();
    });
  }
});

describe('controllers: the work for one change does not grow with the number of instances', () => {
  function createCrowd(build: (name: string) => Instance) {
    const clock = new FakeClock();
    const informers = createInformers();
    const database = { lastHeard: () => new Map<string, number>() };
    const view = createDatabaseView({ database, clock, memberName: 'one' });
    const world = createClusterView(informers, view, compilePlacementExpression);
    const reads = { count: 0 };
    const get = (instance: Instance, field: keyof Instance): unknown => {
      reads.count += 1;
      return instance[field];
    };
    for (let index = 0; index < 200; index += 1)
      informers.instances.put(new Proxy(build(`i${index}`), { get }));
    return { clock, informers, world, reads };
  }

  it('reads no other instance when one with a NIC is changed and deleted', async () => {
    const { clock, informers, world, reads } = createCrowd((name) => buildUnresolved(name, 'ImageNotFound'));
    const devices = { eth0: { type: 'nic' as const, nic: { network: 'lan' } } };
    const build = (generation: number) =>
      buildInstance('web', { generation, spec: { devices }, status: { member: 'one' } });
    informers.instances.put(build(1));
    const ended = new AbortController();
    void createInstanceController(world, {
      clusterApi: { delete: () => Promise.resolve(), mergePatch: () => new Promise(() => undefined) },
      events: { record: () => undefined },
      clock,
      random: () => 0.5,
      logger: silentLogger,
    }).run(ended.signal);
    // Until each worker waits for its first write, which never ends.
    await setImmediate();
    reads.count = 0;
    informers.instances.put(build(2));
    informers.instances.remove('default/web');
    await clock.advance(secondMs);
    ended.abort();
    assert.equal(reads.count, 0);
  });

  it('expands no instance to find snapshot schedules while no profile has one', () => {
    const { world, reads } = createCrowd(buildSettled);
    reads.count = 0;
    assert.equal(withProfileSchedules(world).list().length, 200);
    assert.equal(reads.count, 0);
  });
});
