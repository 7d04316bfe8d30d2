import assert from 'node:assert/strict';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import {
  watchNicNetworks,
  watchInstanceReferences,
} from '../../../src/hostagent/loops/watch-instance-references.ts';
import type { HostAgentDeps } from '../../../src/hostagent/agents/host-agent-deps.ts';
import { createInformers, type AgentInformers } from '../../../src/hostagent/shared/informers.ts';
import { createDnsNamesLoop } from '../../../src/hostagent/loops/directory-loop.ts';
import { networkKeysForPolicyChanges } from '../../../src/hostagent/network/follow-policies.ts';
import type { NicOwner } from '../../../src/hostagent/network/policies.ts';
import { changedDnsZoneKeys } from '../../../src/workflows/changed-dns-zone-keys.ts';
import type { KeyStream } from '../../../src/runtime/key-stream.ts';
import {
  buildCondition,
  buildImage,
  buildInstance,
  buildNetwork,
  buildProfile,
  buildVolume,
} from '../../support/build-objects.ts';
import { InformerCache } from '../../support/controllers/informer-cache.ts';
import { FakeClock } from '../../support/fake-clock.ts';
import {
  buildAcl,
  buildAddressSet,
  buildForward,
  buildPort,
  buildZone,
} from '../../support/policy/build-policies.ts';

type Caches = Record<keyof AgentInformers, InformerCache<KubernetesObject>>;

interface Case {
  readonly name: string;
  readonly prepare?: (caches: Caches) => void;
  readonly change: (caches: Caches) => void;
  readonly passes: readonly string[];
}

const names = ['red', 'green', 'blue'];

/** Its network, ACL, image, profile, volume and label all have its name. */
function buildUser(name: string, labels = { color: name }) {
  const devices = {
    eth0: { type: 'nic' as const, nic: { network: name, acls: [name] } },
    data: { type: 'disk' as const, disk: { path: '/data' as const, volume: name } },
  };
  const spec = { image: name, profiles: [name], devices };
  return buildInstance(name, { labels, spec, status: { conditions: [buildCondition('Ready')] } });
}

/** On this member; the NICs of the network `unread` are not known yet. */
function listNics(network: string): readonly NicOwner[] | undefined {
  if (network === 'unread') return undefined;
  return names.includes(network)
    ? [{ namespace: 'default', instance: network, labels: {}, acls: [network] }]
    : [];
}

function describePasses(
  title: string,
  follow: (informers: AgentInformers, clock: FakeClock) => KeyStream,
  cases: readonly Case[],
): void {
  describe(`hostagent: which changes trigger reconciles of ${title}`, () => {
    for (const { name, prepare, change, passes } of cases) {
      it(name, async () => {
        const clock = new FakeClock();
        const informers = createInformers(() => new InformerCache(), 'a');
        const caches = informers as unknown as Caches; // made just above
        for (const one of [...names, 'empty'])
          caches.networks.put(buildNetwork(one, { spec: { bridge: { mode: 'vxlan' } } }));
        for (const one of names) {
          caches.instances.put(buildUser(one));
          caches.profiles.put(buildProfile(one));
          caches.acls.put(buildAcl(one, { peer: { addressSet: one } }));
          caches.zones.put(buildZone(one, one));
        }
        prepare?.(caches);
        const keys: string[] = [];
        const ended = new AbortController();
        follow(informers, clock).feed({ add: (key) => keys.push(key) }, ended.signal);
        keys.length = 0;
        change(caches);
        await clock.advance(1_000);
        ended.abort();
        assert.deepEqual(keys.toSorted(), passes);
      });
    }
  });
}

const selecting = (color: string, generation = 1) =>
  buildAcl('by-label', { generation, instanceSelector: { matchLabels: { color } } });

describePasses(
  'networks for their rules',
  (informers, clock) => networkKeysForPolicyChanges(informers, { listNics }, clock),
  [
    {
      name: 'an ACL edit: the network with a NIC that names it',
      change: ({ acls }) => acls.put(buildAcl('red', { generation: 2 })),
      passes: ['red'],
    },
    { name: 'a deleted ACL: the same', change: ({ acls }) => acls.remove('default/red'), passes: ['red'] },
    {
      name: 'an ACL of another namespace: none',
      change: ({ acls }) => acls.put(buildAcl('red', { namespace: 'other' })),
      passes: [],
    },
    {
      name: 'a changed selector: the networks of the instances that it selected and selects',
      prepare: ({ acls }) => acls.put(selecting('red')),
      change: ({ acls }) => acls.put(selecting('blue', 2)),
      passes: ['blue', 'red'],
    },
    {
      name: 'an ACL of the cluster: the networks that name it and have a NIC here',
      prepare: ({ networks }) => {
        for (const one of ['green', 'empty']) networks.put(buildNetwork(one, { spec: { acls: ['all'] } }));
      },
      change: ({ acls }) => acls.put(buildAcl('all', { namespace: 'muster-system' })),
      passes: ['green'],
    },
    {
      name: 'the ACL of a target on another member: the network of its forward',
      prepare: ({ forwards, ports }) => {
        forwards.put(buildForward('far', 'empty'));
        ports.put(buildPort('far', 'empty', ['far']));
      },
      change: ({ acls }) => acls.put(buildAcl('far')),
      passes: ['empty'],
    },
    {
      name: 'any ACL: a network whose NICs are not known yet',
      prepare: ({ networks }) => networks.put(buildNetwork('unread')),
      change: ({ acls }) => acls.put(buildAcl('new')),
      passes: ['unread'],
    },
    {
      name: 'an address set: the network of the ACL that names it',
      change: ({ addressSets }) => addressSets.put(buildAddressSet('green')),
      passes: ['green'],
    },
    {
      name: 'the labels of a namespace: the network of the ACL that selects namespaces',
      prepare: ({ acls }) => acls.put(buildAcl('blue', { peer: { namespaceSelector: {} } })),
      change: ({ namespaces }) =>
        namespaces.put({
          apiVersion: 'v1',
          kind: 'Namespace',
          metadata: { name: 'other', labels: { a: 'b' } },
        }),
      passes: ['blue'],
    },
    {
      name: 'the labels of an instance: its network',
      change: ({ instances }) => instances.put(buildUser('red', { color: 'pink' })),
      passes: ['red'],
    },
    {
      name: 'a forward: its network',
      change: ({ forwards }) => forwards.put(buildForward('web', 'green')),
      passes: ['green'],
    },
    {
      name: 'a port: its network, if that has rules here',
      change: ({ ports }) => {
        ports.put(buildPort('one', 'red'));
        ports.put(buildPort('two', 'empty'));
      },
      passes: ['red'],
    },
  ],
);

describePasses(
  'networks for their NICs',
  (informers, clock) => watchNicNetworks(informers, { clock, memberName: 'a' }),
  [
    {
      name: 'a deleted instance: its network',
      change: ({ instances }) => instances.remove('default/red'),
      passes: ['red'],
    },
    {
      name: 'a deleted instance whose profile is missing: all',
      prepare: ({ profiles }) => profiles.remove('default/red'),
      change: ({ instances }) => instances.remove('default/red'),
      passes: ['blue', 'empty', 'green', 'red'],
    },
  ],
);

describePasses(
  'instances',
  (informers, clock) => watchInstanceReferences(informers, { clock, memberName: 'a' }),
  [
    {
      name: 'an image: its user',
      change: ({ images }) => images.put(buildImage('red')),
      passes: ['default/red'],
    },
    {
      name: 'a profile: its user',
      change: ({ profiles }) => profiles.put(buildProfile('red', { generation: 2 })),
      passes: ['default/red'],
    },
    {
      name: 'a network: its user',
      change: ({ networks }) => networks.put(buildNetwork('red', { generation: 2 })),
      passes: ['default/red'],
    },
    {
      name: 'a volume: its user, and an instance that is not ready',
      prepare: ({ instances }) => instances.put(buildInstance('new')),
      change: ({ volumes }) => volumes.put(buildVolume('red')),
      passes: ['default/new', 'default/red'],
    },
  ],
);

describePasses('zones', ({ zones, ports }, clock) => changedDnsZoneKeys(zones, ports, clock), [
  {
    name: 'a port: the zone of its network',
    change: ({ ports }) => ports.put(buildPort('web', 'red')),
    passes: ['red'],
  },
  {
    name: 'a zone: the reverse zone of its network',
    prepare: ({ zones }) => {
      zones.put(buildZone('1.10.in-addr.arpa', 'red'));
      zones.put(buildZone('2.10.in-addr.arpa', 'blue'));
    },
    change: ({ zones }) => zones.remove('red'),
    passes: ['1.10.in-addr.arpa'],
  },
]);

describePasses(
  'the names of networks',
  (informers, clock) => {
    const deps = { clock, logger: silentLogger, memberName: 'a' } as unknown as HostAgentDeps; // its queue does not run
    return createDnsNamesLoop(deps, informers).keys;
  },
  [
    {
      name: 'a port: its network, and the peer of that',
      prepare: ({ networks }) =>
        networks.put(
          buildNetwork('blue', { spec: { bridge: { mode: 'vxlan' } }, status: { peers: ['red'] } }),
        ),
      change: ({ ports }) => ports.put(buildPort('web', 'red')),
      passes: ['blue', 'red'],
    },
  ],
);
