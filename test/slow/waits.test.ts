import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import path from 'node:path';

import { readKubeconfig } from '../../src/membership/client/read-kubeconfig.ts';
import { createTestClient, type TestClient } from '../support/apiserver/api-client.ts';
import { isReady, readWaitMessage, readWaitStatus, type Watched } from '../support/apiserver/wait-status.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import {
  applyImage,
  applyInstances,
  buildInstance,
  buildList,
  readContainers,
} from '../support/workloads/instances.ts';

type Seen = Watched & { readonly spec: Readonly<Record<string, unknown>> };

interface Case {
  readonly name: string;
  /** Below /apis/muster.dev/v1alpha1. */
  readonly path: string;
  readonly act: () => Promise<unknown>;
  /** What has to be true whenever clients are told that they need not wait any more. */
  readonly isTrue?: (seen: Seen) => boolean;
}

interface Refusal extends Pick<Case, 'act' | 'name' | 'path'> {
  /** What people are told. */
  readonly message: RegExp;
  /** A patch that makes it possible. */
  readonly repair: object;
}

const base = '/apis/muster.dev/v1alpha1';
const limitMs = 40_000;

/** By the rules of kstatus: Helm, Flux and kpt go on at "Current", and give up for good at "Failed". */
describe('cluster: clients that wait for an object to become ready', function () {
  this.timeout(clusterTimeoutMs);
  const cluster = useTestCluster({ name: 'waits', members: 1, prepare: applyImage });
  let api: TestClient;

  before(() => {
    const admin = readKubeconfig(path.join(cluster().lab.member(1).dataDirectory, 'admin.kubeconfig'));
    api = createTestClient(admin.server, admin);
  });
  after(() => api.close());

  const apply = (document: object) => () => cluster().apply(document);
  const patch = (target: string, change: object) => async () => {
    const headers = { 'content-type': 'application/merge-patch+json' };
    const { code, text } = await api.send('PATCH', base + target, change, headers);
    assert.equal(code, 200, text);
  };
  const build = (kind: string, name: string, spec: object) => ({
    apiVersion: 'muster.dev/v1alpha1',
    kind,
    metadata: { name },
    spec,
  });

  /** What a watch shows of the object from the act on, until it is gone. */
  async function* follow({ path: target, act }: Pick<Case, 'act' | 'path'>): AsyncGenerator<Seen> {
    const [collection, name] = splitPath(target);
    const known = await api.send('GET', base + target);
    const before = known.code === 404 ? 0 : known.body.metadata.generation;
    let acting: Promise<unknown> | undefined;
    const events = api.watch(
      `${base}${collection}?watch=true&resourceVersion=0&fieldSelector=metadata.name%3D${name}`,
      AbortSignal.timeout(limitMs),
      {},
      () => {
        acting = act();
      },
    );
    for await (const { type, object } of events) {
      if (type === 'DELETED') break;
      const seen = object as unknown as Seen; // the path is that of a kind of ours
      if ((seen.metadata.generation ?? 0) > before) yield seen;
    }
    await acting;
  }

  async function arrive(one: Pick<Case, 'act' | 'isTrue' | 'path'>): Promise<void> {
    for await (const seen of follow(one)) {
      const status = readWaitStatus(seen);
      assert.notEqual(status, 'Failed', `given up too early: ${readWaitMessage(seen)}`);
      if (status !== 'Current' && !isReady(seen)) continue;
      assert(one.isTrue?.(seen) !== false, `told too early: ${JSON.stringify(seen.status)}`);
      if (status === 'Current') return;
    }
    assert.fail('it went away');
  }

  const applyFenceDevice = (name: string, member: string) => () => {
    // Debian's fence_dummy keeps the state of its plug in a file.
    const plug = path.join(cluster().directory, `${name}.plug`);
    writeFileSync(plug, 'on');
    return cluster().apply(
      build('FenceDevice', name, { member, agent: 'fence_dummy', options: { status_file: plug } }),
    );
  };

  const web = '/namespaces/default/instances/web';
  const isAsWanted = ({ spec, status }: Seen): boolean =>
    status?.['state'] === (spec['running'] === false ? 'Stopped' : 'Running');
  const hasSubnet = ({ spec, status }: Seen): boolean =>
    status?.['ipv4Address'] === (spec['ipv4'] as { readonly address: string }).address;

  const arrivals: readonly Case[] = [
    { name: 'a new instance', path: web, act: apply(buildInstance('web')), isTrue: isAsWanted },
    {
      name: 'one that shall stop',
      path: web,
      act: patch(web, { spec: { running: false } }),
      isTrue: isAsWanted,
    },
    {
      name: 'one that shall start again',
      path: web,
      act: patch(web, { spec: { running: true } }),
      isTrue: isAsWanted,
    },
    {
      name: 'one that comes before what it refers to',
      path: '/namespaces/default/instances/early',
      act: apply(
        buildList([
          buildInstance('early', { profiles: ['default', 'late'], placement: { placementGroup: 'late' } }),
          build('Profile', 'late', { devices: { eth0: { type: 'nic', nic: { network: 'late' } } } }),
          build('PlacementGroup', 'late', { policy: 'spread', rigor: 'strict' }),
          build('Network', 'late', { type: 'bridge' }),
        ]),
      ),
      isTrue: isAsWanted,
    },
    {
      name: 'a new network',
      path: '/networks/lan',
      act: apply(build('Network', 'lan', { type: 'bridge', ipv4: { address: '10.64.3.1/24' } })),
      isTrue: hasSubnet,
    },
    {
      name: 'a network that changes its subnet',
      path: '/networks/lan',
      act: patch('/networks/lan', { spec: { ipv4: { address: '10.64.4.1/24' } } }),
      isTrue: hasSubnet,
    },
    {
      name: 'a new pool',
      path: '/storagepools/more',
      act: apply(build('StoragePool', 'more', { driver: 'dir' })),
    },
    {
      name: 'a new snapshot',
      path: '/namespaces/default/snapshots/before',
      act: apply(build('Snapshot', 'before', { of: { kind: 'Instance', name: 'web' } })),
      isTrue: ({ status }) => status?.['takenAt'] !== undefined,
    },
    {
      name: 'a new volume, and the instance that uses it',
      path: '/namespaces/default/storagevolumes/films',
      act: apply(
        buildList([
          build('StorageVolume', 'films', { pool: 'local' }),
          buildInstance('viewer', {
            devices: { films: { type: 'disk', disk: { path: '/srv', pool: 'local', volume: 'films' } } },
          }),
        ]),
      ),
      isTrue: ({ status }) => status?.['member'] === 'n1',
    },
    {
      name: 'a new profile',
      path: '/namespaces/default/profiles/small',
      act: apply(build('Profile', 'small', { resources: { cpus: 1 } })),
    },
    {
      name: 'a changed profile',
      path: '/namespaces/default/profiles/small',
      act: patch('/namespaces/default/profiles/small', { spec: { resources: { cpus: 2 } } }),
    },
    {
      name: 'a new set of instances',
      path: '/namespaces/default/instancesets/alike',
      act: apply(build('InstanceSet', 'alike', { replicas: 1, template: { spec: { image: 'busybox' } } })),
      isTrue: ({ status }) => status?.['readyReplicas'] === 1,
    },
    {
      name: 'a new disruption budget',
      path: '/namespaces/default/disruptionbudgets/few',
      act: apply(build('DisruptionBudget', 'few', { selector: {}, maxUnavailable: 1 })),
      isTrue: ({ status }) => status?.['expected'] !== undefined,
    },
    {
      name: 'a new address set',
      path: '/namespaces/default/networkaddresssets/office',
      act: apply(build('NetworkAddressSet', 'office', { addresses: ['192.0.2.0/24'] })),
      isTrue: isReady,
    },
    {
      name: 'a new network ACL',
      path: '/namespaces/default/networkacls/closed',
      act: apply(build('NetworkACL', 'closed', { ingress: {} })),
      isTrue: isReady,
    },
    {
      name: 'a new placement group',
      path: '/namespaces/default/placementgroups/apart',
      act: apply(build('PlacementGroup', 'apart', { policy: 'spread', rigor: 'strict' })),
    },
    {
      name: 'a new cluster group',
      path: '/clustergroups/fast',
      act: apply(build('ClusterGroup', 'fast', {})),
    },
    {
      name: 'a new fence device',
      path: '/fencedevices/pdu',
      act: applyFenceDevice('pdu', 'n1'),
      isTrue: isReady,
    },
    {
      name: 'the settings of the cluster',
      path: '/clusters/cluster',
      act: patch('/clusters/cluster', { spec: { offlineThresholdSeconds: 25 } }),
    },
    {
      name: 'a member with another description',
      path: '/members/n1',
      act: patch('/members/n1', { spec: { description: 'first' } }),
    },
  ];

  for (const one of arrivals) it(`waits until it is true: ${one.name}`, () => arrive(one));

  const shop = '/namespaces/default/instances/shop';
  const refusals: readonly Refusal[] = [
    {
      name: 'an instance that runs on while it wants a profile that nobody has',
      path: shop,
      act: patch(shop, { spec: { profiles: ['default', 'nope'] } }),
      message: /profile "nope" does not exist/,
      repair: { spec: { profiles: ['default'] } },
    },
    {
      name: 'an instance whose image nobody has',
      path: '/namespaces/default/instances/lost',
      act: apply(buildInstance('lost', { image: 'nope' })),
      message: /image "nope" does not exist/,
      repair: { spec: { image: 'busybox' } },
    },
    {
      name: 'an image whose file nobody has',
      path: '/namespaces/default/images/nothing',
      act: apply(build('Image', 'nothing', { source: { file: 'nothing.tar', member: 'n1' } })),
      message: /nothing.tar/,
      repair: { spec: { source: { file: 'busybox.tar.xz' } } },
    },
    {
      name: 'a network that would take the members’ own addresses',
      path: '/networks/near',
      act: () => {
        const address = cluster().lab.member(1).address.replace(/:.*/, '/24');
        return cluster().apply(build('Network', 'near', { type: 'bridge', ipv4: { address } }));
      },
      message: /the subnet/,
      repair: { spec: { ipv4: { address: '10.64.5.1/24' } } },
    },
    {
      name: 'a fence device of a member that nobody has',
      path: '/fencedevices/bmc',
      act: applyFenceDevice('bmc', 'nope'),
      message: /member "nope" does not exist/,
      repair: { spec: { member: 'n1' } },
    },
    {
      name: 'a pool that cannot be made',
      path: '/storagepools/bad',
      act: apply(
        build('StoragePool', 'bad', { driver: 'dir', members: [{ name: 'n1', source: '/proc/nothing' }] }),
      ),
      message: /n1: .*\/proc\/nothing/,
      repair: { spec: { members: [] } },
    },
  ];

  describe('an object that cannot become ready', () => {
    const told = new Map<string, Promise<string>>();

    /** Answers what clients say when they give up. */
    async function giveUp(one: Refusal): Promise<string> {
      for await (const seen of follow(one)) {
        const status = readWaitStatus(seen);
        const isDone = status === 'Current' || isReady(seen);
        assert(!isDone, `told that it is done: ${JSON.stringify(seen.status)}`);
        if (status === 'Failed') return readWaitMessage(seen);
      }
      assert.fail('it went away');
    }

    // All at once: each is given a while, in which what it lacks may come.
    before(async () => {
      await applyInstances(cluster(), ['shop']);
      for (const one of refusals) told.set(one.name, giveUp(one));
      await Promise.allSettled(told.values());
    });

    for (const { name, message, path: target, repair } of refusals) {
      it(`reports the obstacle, and its removal: ${name}`, async () => {
        assert.match((await told.get(name)) ?? '', message);
        await arrive({ path: target, act: patch(target, repair) });
      });
    }
  });

  it('waits for a deletion until nothing is left', async () => {
    const member = cluster().lab.member(1);
    assert.equal((await readContainers(member))['default_web'] === undefined, false);
    for await (const seen of follow({ path: web, act: () => api.send('DELETE', base + web) })) {
      assert.equal(readWaitStatus(seen), 'Terminating');
    }
    assert.equal((await readContainers(member))['default_web'], undefined);
  });
});

function splitPath(target: string): [string, string] {
  const at = target.lastIndexOf('/');
  return [target.slice(0, at), target.slice(at + 1)];
}
