import assert from 'node:assert/strict';
import type { NetworkPort } from '../../../../src/api/generated/network-port.ts';
import type { NetworkZone } from '../../../../src/api/generated/network-zone.ts';
import { musterApiVersion as apiVersion } from '../../../../src/api/meta.ts';
import { buildZoneContent } from '../../../../src/api/network/zone-records.ts';
import type { Draft } from '../../../../src/reconcilers/draft.ts';
import { zoneSerialStep } from '../../../../src/reconcilers/networkzone/published.ts';
import { buildNetwork, runStep } from '../../../support/build-objects.ts';

function buildZone(name: string, more: Partial<NetworkZone['spec']> = {}): Draft<NetworkZone> {
  const spec = {
    networks: ['lan'],
    nameservers: ['ns.example.org'],
    peers: [{ name: 'ns', address: '192.0.2.1' }],
    ...more,
  };
  return { apiVersion, kind: 'NetworkZone', metadata: { name }, spec, status: {} };
}

function buildPort(
  namespace: string,
  instance: string,
  status: NetworkPort['status'],
  network = 'lan',
): NetworkPort {
  const spec = { network, instance, device: 'eth0', member: 'a', hwaddr: '' };
  return { apiVersion, kind: 'NetworkPort', metadata: { namespace, name: instance }, spec, status };
}

const ports = [
  buildPort('shop', 'web', { ipv4Address: '10.9.0.2', ipv6Address: 'fd42::2' }),
  buildPort('red', 'ns', { ipv4Address: '10.9.1.3' }),
  buildPort('shop', 'hidden', { ipv4Address: '10.9.0.4' }, 'other'),
];

describe('api/network/zone-records', () => {
  const cases: readonly (readonly [string, NetworkZone, readonly string[]])[] = [
    [
      'the instances of its networks',
      buildZone('example.org'),
      [
        'ns.red.example.org. A 10.9.1.3',
        'web.shop.example.org. A 10.9.0.2',
        'web.shop.example.org. AAAA fd42::2',
      ],
    ],
    ['no instance in the place of its name server', buildZone('example.org', { namespace: 'red' }), []],
    [
      'no instance beside a record of its name',
      buildZone('example.org', {
        namespace: 'shop',
        records: [{ name: 'web', type: 'CNAME', value: 'www' }],
      }),
      ['web  CNAME www'],
    ],
    [
      'the pointers of its own addresses',
      buildZone('0.9.10.in-addr.arpa'),
      ['2.0.9.10.in-addr.arpa. PTR web.shop.example.org.'],
    ],
    [
      'those of IPv6',
      buildZone('2.4.d.f.ip6.arpa'),
      [`2.${'0.'.repeat(27)}2.4.d.f.ip6.arpa. PTR web.shop.example.org.`],
    ],
  ];
  for (const [name, zone, want] of cases) {
    it(`lists ${name}`, () => {
      assert.deepEqual(buildZoneContent(zone, [buildZone('example.org')], ports).lines, [
        '@ NS ns.example.org.',
        ...want,
      ]);
    });
  }
});

describe('reconcilers/networkzone/published', () => {
  const fabric = buildNetwork('lan', { spec: { bridge: { mode: 'vxlan' } } });
  const publish = (zone: Draft<NetworkZone>, digest: string, nowMs: number, networks = [fabric]) =>
    runStep(zoneSerialStep, zone, {
      buildContent: () => ({ digest, lines: [] }),
      getNetwork: () => networks[0],
      nowMs: () => nowMs,
    });

  it('raises the serial with each change and only then, whatever the clock does', async () => {
    const zone = buildZone('example.org');
    const serials = [];
    for (const [digest, nowMs] of [
      ['a', 50_000],
      ['a', 60_000],
      ['b', 10_000],
      ['c', 70_000],
    ] as const) {
      await publish(zone, digest, nowMs);
      serials.push(zone.status.serial);
    }
    assert.deepEqual(serials, [50, 50, 51, 70]);
  });

  it('reports a network that is missing, or whose addresses are local to each member', async () => {
    assert.match(await publish(buildZone('example.org'), 'a', 0, []), /NetworkNotFound/);
    assert.match(await publish(buildZone('example.org'), 'a', 0, [buildNetwork('lan')]), /NetworkNotServed/);
  });
});
