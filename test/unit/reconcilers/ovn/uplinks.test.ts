import assert from 'node:assert/strict';
import type { MemberSpec } from '../../../../src/api/generated/member.ts';
import type { Network, NetworkSpec } from '../../../../src/api/generated/network.ts';
import { describeUplinkRoute, planUplinkRoutes } from '../../../../src/reconcilers/ovn/uplinks.ts';
import { buildMember, buildNetwork } from '../../../support/build-objects.ts';

const uplink = { ipv4Gateway: '192.0.2.1/24', ovnRanges: ['192.0.2.1-192.0.2.3'] };
const out = (spec: Partial<NetworkSpec> = { uplink }) =>
  buildNetwork('out', { spec: { type: 'physical', ...spec } });
const routed = (name: string, held?: string) =>
  buildNetwork(name, {
    spec: { type: 'ovn', ovn: { uplink: 'out' } },
    status: held === undefined ? {} : { ovn: { uplink: 'out', ipv4Address: held } },
  });

describe('reconcilers/ovn/uplinks', () => {
  const cases: readonly (readonly [string, readonly Network[], RegExp])[] = [
    [
      'gives each router an address, never the gateway',
      [out(), routed('a'), routed('b'), routed('c')],
      /^a 192.0.2.3, b 192.0.2.2, c its uplink out has no free address/,
    ],
    [
      'leaves a router what it has',
      [out(), routed('a'), routed('b', '192.0.2.3')],
      /^b 192.0.2.3, a 192.0.2.2$/,
    ],
    [
      'parts two that have the same',
      [out(), routed('a', '192.0.2.2'), routed('b', '192.0.2.2')],
      /^a 192.0.2.2, b 192.0.2.3$/,
    ],
    ['takes back what is not in the ranges any more', [out(), routed('a', '192.0.2.9')], /^a 192.0.2.3$/],
    [
      'takes the gateway of a bridge',
      [
        buildNetwork('out', {
          spec: { uplink: { ovnRanges: ['10.5.0.7-10.5.0.7'] } },
          status: { ipv4Address: '10.5.0.1/24' },
        }),
        routed('a'),
      ],
      /^a 10.5.0.7$/,
    ],
    ['says that it is missing', [routed('a')], /does not exist/],
    ['says that it is none', [out({}), routed('a')], /has no spec.uplink/],
    ['says that it has no addresses', [out({ uplink: {} }), routed('a')], /has no address for it/],
    [
      'refuses a bridge that spans the members',
      [out({ type: 'bridge', bridge: { mode: 'vxlan' }, uplink }), routed('a')],
      /spans the members/,
    ],
    ['has nothing for a closed network', [buildNetwork('a', { spec: { type: 'ovn' } })], /^$/],
  ];
  for (const [name, networks, want] of cases) {
    it(name, () => {
      const said = [...planUplinkRoutes(networks, [])].map(
        ([key, way]) => `${key} ${'problem' in way ? way.problem : describeUplinkRoute(way).ipv4Address}`,
      );
      assert.match(said.join(', '), want);
    });
  }

  const member = (name: string, spec: Partial<MemberSpec> = {}, uplinks = ['out']) =>
    buildMember(name, { spec, status: { ovn: { chassis: name, uplinks } } });
  const role: Partial<MemberSpec> = { roles: ['ovn-chassis'] };
  for (const [name, members, want] of [
    ['all whose uplink works', [member('a'), member('b'), member('c', {}, []), buildMember('d')], 'a,b'],
    ['those with the role', [member('a', role), member('b')], 'a'],
    [
      'none that is evacuated, and no other in its place',
      [member('a', { ...role, evacuated: true }), member('b')],
      '',
    ],
  ] as const) {
    it(`takes as gateways ${name}`, () => {
      const way = planUplinkRoutes([out(), routed('net')], members).get('net');
      assert(way !== undefined && !('problem' in way));
      assert.equal(describeUplinkRoute(way).gateways?.toSorted().join(), want);
    });
  }
});
