import assert from 'node:assert/strict';
import type { NetworkForward } from '../../../../src/api/generated/network-forward.ts';
import type { Network } from '../../../../src/api/generated/network.ts';
import { compileForwards } from '../../../../src/api/policy/forwards.ts';
import { acceptForwardStep } from '../../../../src/reconcilers/policy/acceptance.ts';
import { forwardTargetsStep } from '../../../../src/reconcilers/policy/targets.ts';
import {
  buildCondition,
  buildInstance,
  buildNetwork,
  neverAborted,
  runStep,
} from '../../../support/build-objects.ts';
import { buildForward, castNics } from '../../../support/policy/cast.ts';

type Spec = Partial<NetworkForward['spec']>;
const grants = [
  {
    instances: ['shop/*', 'other/*'],
    listenAddresses: ['203.0.113.0/24', '10.0.0.0/8', '192.0.2.0/24', '192.0.2.2/32'],
  },
  { instances: ['ops/*'], routes: ['203.0.113.128/25'] },
];
const net = (name: string, spec: Partial<Network['spec']> = {}, ipv4Address = '10.77.0.1/24') =>
  buildNetwork(name, { spec: { grants, ...spec }, status: { ipv4Address } });
const networks = [
  net('up', {}, '10.79.0.1/24'),
  net('lan'),
  net('far', { type: 'ovn', ovn: { uplink: 'up' } }, '10.78.0.1/24'),
  net('wire', { type: 'macvlan' }),
  net('own', { namespaces: ['ops'] }),
];
const accepted = { conditions: [buildCondition('Accepted')] };

function forward(key: string, spec: Spec = {}, status: NonNullable<NetworkForward['status']> = {}) {
  return {
    ...buildForward(key, {
      network: 'lan',
      listenAddress: '203.0.113.1',
      targets: [{ instance: 'none' }],
      ...spec,
    }),
    status,
  };
}

describe('reconcilers/policy/acceptance', () => {
  const web = { ports: [{ port: 80, endPort: 90 }] };
  const dns = { ports: [{ port: 80, protocol: 'UDP' as const }] };
  const cases: readonly (readonly [name: string, spec: Spec, want: RegExp, others?: NetworkForward[]])[] = [
    ['takes a granted address', {}, /^settled/],
    ['needs its network', { network: 'nope' }, /NetworkNotFound/],
    ['needs a network that translates', { network: 'wire' }, /type macvlan does not support forwards/],
    ['needs a network that admits it', { network: 'own' }, /not available to namespace shop/],
    ['needs a grant', { listenAddress: '198.51.100.1' }, /NotAllowed.*spec.grants/],
    ['refuses a health check on a bridge', { healthCheck: {} }, /only networks of type ovn/],
    [
      'has one on OVN, and an address of its uplink',
      { network: 'far', healthCheck: {}, listenAddress: '10.79.0.9' },
      /^settled/,
    ],
    ['refuses ports that overlap', { ports: [{ port: 80, endPort: 90 }, { port: 90 }] }, /PortTwice/],
    ['takes no address of instances', { listenAddress: '10.78.0.9' }, /belongs to network far/],
    [
      'nor the gateway of its uplink',
      { network: 'far', listenAddress: '10.79.0.1' },
      /belongs to network up/,
    ],
    ['takes none that may be routed to one', { listenAddress: '203.0.113.200' }, /grants for routes/],
    [
      'takes none of a member by a wide grant',
      { ...web, listenAddress: '192.0.2.1' },
      /granted individually/,
    ],
    ['takes ports of a member that is granted', { ...web, listenAddress: '192.0.2.2' }, /^settled/],
    ['does not take all of them', { listenAddress: '192.0.2.2' }, /other than 8443/],
    ['nor that of the API', { listenAddress: '192.0.2.2', ports: [{ port: 8443 }] }, /other than 8443/],
    ...[4789, 6081].map(
      (port) =>
        [
          `nor ${port}, of the tunnels`,
          { listenAddress: '192.0.2.2', ports: [{ port, protocol: 'UDP' as const }] },
          /other than .*4789\/udp/,
        ] as [string, Spec, RegExp],
    ),
    ['shares by ports', web, /^settled/, [forward('shop/a', dns, accepted)]],
    ['shares no port', web, /taken by forward a/, [forward('shop/a', { ports: [{ port: 85 }] })]],
    ['shares nothing with one that has all', web, /taken by forward a/, [forward('shop/a')]],
    ['shares nothing if it wants all', {}, /taken by forward a/, [forward('shop/a', web)]],
    [
      'shares with no other network',
      web,
      /taken by forward a/,
      [forward('shop/a', { ...dns, network: 'far' })],
    ],
    [
      'shares with no other namespace, and names none',
      web,
      /taken by another namespace$/,
      [forward('other/a', dns)],
    ],
    ['yields to a later one that has it', {}, /taken by forward z/, [forward('shop/z', {}, accepted)]],
    ['does not yield to a later one that wants it', {}, /^settled/, [forward('shop/z')]],
    ['does not yield to one without a grant', {}, /^settled/, [forward('ops/a', {}, accepted)]],
  ];
  for (const [name, spec, want, others = []] of cases) {
    it(name, async () => {
      const draft = forward('shop/m', spec, { targets: [] });
      const outcome = await runStep(acceptForwardStep, draft, {
        listNetworks: () => networks,
        getZonePort: () => 8853,
        listWithSameAddress: () => [draft, ...others],
        listClusterAddresses: () => ['192.0.2.1', '192.0.2.2'].map((address) => ({ address, port: 8443 })),
      });
      assert.match(outcome, want);
      assert.equal(draft.status.targets === undefined, outcome.startsWith('blocked'));
    });
  }

  it('serves other ports on an address of a member only once they are validated', async () => {
    const countServed = async (listenAddress: string, generation: number) => {
      const draft = forward('shop/m', { ...web, listenAddress });
      const { reason = 'Accepted' } = await acceptForwardStep.run(
        draft,
        {
          listNetworks: () => networks,
          listWithSameAddress: () => [],
          getZonePort: () => 8853,
          listClusterAddresses: () => [{ address: '192.0.2.2', port: 8443 }],
        },
        neverAborted,
      );
      const conditions = [buildCondition('Accepted', { reason, observedGeneration: 1 })];
      const stored = { ...draft, metadata: { ...draft.metadata, generation }, status: { conditions } };
      return compileForwards(net('lan'), [stored], []).length;
    };
    assert.equal(await countServed('192.0.2.2', 1), 1);
    assert.equal(await countServed('192.0.2.2', 2), 0);
    assert.equal(await countServed('203.0.113.1', 2), 1);
  });
});

describe('reconcilers/policy/targets', () => {
  const running = { member: 'n1', state: 'Running' as const, conditions: [buildCondition('Ready')] };
  const instance = (name: string, differences: object = {}) =>
    buildInstance(name, { namespace: 'shop', labels: { app: 'web' }, status: running, ...differences });
  const all = [
    instance('b'),
    instance('a'),
    instance('db', { labels: undefined }),
    instance('stopped', { status: { ...running, state: 'Stopped' } }),
    instance('starting', { status: { ...running, conditions: [] } }),
    instance('leaving', { deletionTimestamp: '2026-01-01T00:00:00Z' }),
    instance('rival', { namespace: 'other' }),
  ];
  const cases: readonly (readonly [name: string, spec: Spec, want: string])[] = [
    [
      'selects those that are ready',
      { targets: [{ instanceSelector: { matchLabels: { app: 'web' } } }] },
      'a 10.77.0.1,b 10.77.0.0',
    ],
    [
      'finds one by name, in the family of its address',
      { listenAddress: '2001:db8::1', targets: [{ instance: 'db' }] },
      'db fd77::2',
    ],
    ['finds one by address', { targets: [{ address: '10.77.0.2' }] }, 'db 10.77.0.2'],
    ['finds none of another namespace', { targets: [{ address: '10.77.0.6' }, { instance: 'rival' }] }, ''],
    [
      'finds none in the other family',
      { listenAddress: '2001:db8::1', targets: [{ address: '10.77.0.2' }] },
      '',
    ],
  ];
  for (const [name, spec, want] of cases) {
    it(name, async () => {
      const draft = forward('shop/m', spec);
      const outcome = await runStep(forwardTargetsStep, draft, {
        listInstances: () => all,
        listForwardingMembers: () => [],
        addressesOf: (one) =>
          ['10.77.0.', 'fd77::'].map((start) => `${start}${all.findIndex((other) => other === one)}`),
      });
      assert.equal(draft.status.targets?.map((one) => `${one.instance} ${one.address}`).join(), want);
      assert.match(outcome, want === '' ? /NoTargets/ : /^settled/);
    });
  }

  it('makes members resolve target addresses and check the grant themselves, instead of trusting the status', () => {
    const told = [
      { instance: 'web', address: '10.77.0.21', member: 'n1' },
      { instance: 'rival', address: '10.77.0.21', member: 'n1' },
    ];
    const one = forward('shop/m', { targets: [{ instanceSelector: {} }] }, { ...accepted, targets: told });
    assert.deepEqual(compileForwards(net('lan'), [one], castNics())[0]?.targets, [
      { nic: 'web', address: '10.77.0.11' },
    ]);
    assert.deepEqual(compileForwards(net('lan', { grants: [] }), [one], castNics()), []);
  });
});

describe('api/policy/forwards', () => {
  const status = {
    ...accepted,
    targets: ['web', 'db'].map((instance) => ({ instance, address: '', member: 'a' })),
  };
  const compile = (spec: Spec) =>
    compileForwards(net('lan'), [forward('shop/a', spec, status)], castNics()).map(
      ({ ports, targets: found }) => [ports?.map(({ first }) => first), found.map(({ nic }) => nic)],
    );

  it('sends a port to its own target before the other ports, and never into another namespace', () => {
    const ports = [
      { port: 22, targetAddress: '10.77.0.12' },
      { port: 23, targetAddress: '10.77.0.21' },
    ];
    assert.deepEqual(compile({ ports, otherPorts: true, targets: [{ instance: 'web' }] }), [
      [[22], ['db']],
      [[23], []],
      [undefined, ['web']],
    ]);
  });

  it('forwards nothing without targets and ports', () => {
    assert.deepEqual(compile({ targets: [] }), []);
  });
});
