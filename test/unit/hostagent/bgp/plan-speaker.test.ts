import assert from 'node:assert/strict';
import type { NetworkForward } from '../../../../src/api/generated/network-forward.ts';
import type { Network } from '../../../../src/api/generated/network.ts';
import {
  listAnnouncements,
  type AnnouncementInputs,
} from '../../../../src/hostagent/bgp/list-announcements.ts';
import { planSpeaker } from '../../../../src/hostagent/bgp/plan-speaker.ts';
import { buildNetwork } from '../../../support/host/parent-lab.ts';

const peer = { address: '192.0.2.1', asn: 65_001 };
const bgp = { asn: 65_000, peers: [peer] };
const grants = [{ instances: ['*'], listenAddresses: ['198.51.100.0/24'] }];
const subnets = { ipv4Address: '10.5.0.1/24', ipv6Address: '2001:db8::1/64' };
const nic = {
  id: 'c',
  hwaddr: '',
  isUnfiltered: false,
  ipv4Address: '10.5.0.7',
  ipv6Address: '2001:db8::7',
  routes: ['10.6.0.0/28'],
};
const vxlan = { bridge: { mode: 'vxlan' } } as const;

function lan(spec: Partial<Network['spec']> = {}, name = 'lan'): Network {
  return { ...buildNetwork(name, { type: 'bridge', bgp, grants, ...spec }), status: subnets };
}

function forward(listenAddress: string, member: string, status: 'False' | 'True' = 'True'): NetworkForward {
  const conditions = [{ type: 'Accepted', status, reason: 'R', message: '', lastTransitionTime: '' }];
  return {
    apiVersion: '',
    kind: '',
    metadata: { name: 'web' },
    spec: { network: 'lan', listenAddress, targets: [] },
    status: { conditions, targets: [{ instance: 'web', address: '10.5.0.7', member }] },
  };
}

function worldWith(changes: Partial<AnnouncementInputs> = {}): AnnouncementInputs {
  return {
    memberName: 'm1',
    isEvacuated: false,
    networks: [],
    forwards: [],
    listNics: () => [nic],
    ...changes,
  };
}

describe('hostagent/bgp: the routes that a member announces', () => {
  const forwards = [
    forward('198.51.100.1', 'm1'),
    forward('198.51.100.2', 'm2'),
    forward('198.51.100.3', 'm1', 'False'),
  ];
  const closed = { ipv6: { nat: true } };
  const ovn: Network = {
    ...buildNetwork('lan', { type: 'ovn', grants, ipv4: { nat: false } }),
    status: { ...subnets, ovn: { uplink: 'up', ipv4Address: '192.0.2.50' } },
  };
  const uplink = buildNetwork('up', { type: 'physical', parent: 'eth1', bgp });
  const cases: readonly (readonly [string, Network, Partial<AnnouncementInputs>, string])[] = [
    ['only subnets without NAT', lan(), {}, '2001:db8::/64'],
    [
      'the address that NAT gives',
      lan({ ...closed, ipv4: { natAddress: '203.0.113.9' } }),
      {},
      '203.0.113.9/32',
    ],
    ['no subnet that is not routed', lan({ ipv6: { routing: false } }), {}, ''],
    ['its instances, where the network spans members', lan(vxlan), {}, '2001:db8::/64, 2001:db8::7/128'],
    ['only those, when it is evacuated', lan(vxlan), { isEvacuated: true, forwards }, '2001:db8::7/128'],
    ['none that is barred', lan(vxlan), { listNics: () => [{ ...nic, isBarred: true }] }, '2001:db8::/64'],
    [
      'routes within bgp.routes',
      lan({ ...closed, bgp: { ...bgp, routes: ['10.6.0.0/24'] } }),
      {},
      '10.6.0.0/28',
    ],
    ['accepted forwards with a target here', lan(closed), { forwards }, '198.51.100.1/32'],
    ['none whose grant was taken back', lan({ ...closed, grants: [] }), { forwards }, ''],
    [
      'all accepted ones, where it spans members',
      lan({ ...closed, ...vxlan }),
      { forwards },
      '198.51.100.1/32, 198.51.100.2/32',
    ],
    [
      'its own next hop',
      lan({ members: [{ name: 'm1', bgp: { ipv6NextHop: 'fd00::1' } }] }),
      {},
      '2001:db8::/64 via fd00::1',
    ],
    [
      'OVN networks by their router, in the families that this has',
      uplink,
      { networks: [ovn], forwards: forwards.slice(1) },
      '10.5.0.0/24 via 192.0.2.50, 198.51.100.2/32 via 192.0.2.50',
    ],
    [
      'none of them when it is evacuated',
      uplink,
      { networks: [ovn], isEvacuated: true, listNics: () => [] },
      '',
    ],
  ];
  for (const [name, network, changes, wanted] of cases) {
    it(name, () => {
      const said = listAnnouncements(network, worldWith(changes)).map(({ prefix, nextHop }) =>
        nextHop === undefined ? prefix : `${prefix} via ${nextHop}`,
      );
      assert.equal(said.join(', '), wanted);
    });
  }
});

describe('hostagent/bgp: the BGP peers of a member', () => {
  const passwords = { good: btoa('sesame'), hostile: btoa('x\nno router bgp') };
  const cases: readonly (readonly [string, Network['spec']['bgp'], RegExp, sessions: number])[] = [
    ['the same peer twice is one session', bgp, /^$/, 1],
    [
      'another peer is another',
      { ...bgp, peers: [{ ...peer, address: '192.0.2.2', passwordKey: 'good' }] },
      /^$/,
      2,
    ],
    [
      'not those of other members',
      { ...bgp, peers: [{ ...peer, address: '192.0.2.2', members: ['m2'] }] },
      /^$/,
      1,
    ],
    [
      'the older network keeps its AS number',
      { ...bgp, asn: 1 },
      /already uses AS 65000, for network first/,
      1,
    ],
    [
      'and its settings',
      { ...bgp, peers: [{ ...peer, asn: 2 }] },
      /network first has this peer with another/,
      1,
    ],
    [
      'a password is one word',
      { ...bgp, peers: [{ ...peer, passwordKey: 'hostile' }] },
      /needs the key hostile/,
      1,
    ],
    [
      'a key is one of the Secret',
      { ...bgp, peers: [{ ...peer, passwordKey: 'constructor' }] },
      /needs the key/,
      1,
    ],
  ];
  for (const [name, second, refusal, sessions] of cases) {
    it(name, () => {
      const { spec, peersOf } = planSpeaker(
        [lan({ bgp: second }, 'second'), lan({}, 'first')],
        worldWith(),
        passwords,
      );
      assert.match(peersOf.get('second')?.[0]?.refusal ?? '', refusal);
      assert.equal(spec?.peers.length, sessions);
    });
  }
});
