import assert from 'node:assert/strict';
import type { InstanceDeviceNic } from '../../../../src/api/generated/instance.ts';
import type { NetworkPort } from '../../../../src/api/generated/network-port.ts';
import type { Network } from '../../../../src/api/generated/network.ts';
import type { Draft } from '../../../../src/reconcilers/draft.ts';
import {
  AllocationRegistry,
  claimsOfNetwork,
  claimsOfPort,
} from '../../../../src/reconcilers/network/claims.ts';
import { nicAddressAllocationStep } from '../../../../src/reconcilers/network/port-allocation.ts';
import { listDesiredPorts } from '../../../../src/reconcilers/network/desired-ports.ts';
import { buildInstance, buildNetwork, runStep } from '../../../support/build-objects.ts';

const node = { name: 'a', hwaddr: '0e:00:00:00:00:01', ipv4Address: '10.9.0.6', tunnelAddress: '10.20.3.7' };

function buildFabric(spec: Partial<Network['spec']> = {}, ipv4Address = '10.9.0.1/29'): Network {
  const grants = [{ instances: ['*'], routes: ['198.18.0.0/15', '10.0.0.0/8'] }];
  return buildNetwork('lan', {
    spec: { bridge: { mode: 'vxlan' }, grants, ...spec },
    status: { ipv4Address, ipv6Address: 'fd42:9::1/64', nodes: [node] },
  });
}

function desired(
  name: string,
  network: Network,
  nic: Partial<InstanceDeviceNic> = {},
  status: object = { member: 'a' },
) {
  const devices = new Map([['eth0', { type: 'nic', nic: { network: 'lan', ...nic } } as const]]);
  return listDesiredPorts(
    buildInstance(name, { uid: name, labels: { app: name }, status }),
    devices,
    () => network,
  );
}

function openWorld(network = buildFabric()) {
  const claims = new AllocationRegistry();
  claims.set('lan', claimsOfNetwork(network));
  const allocate = (port: Draft<NetworkPort>, seen: readonly string[] = []) =>
    runStep(nicAddressAllocationStep, port, {
      claims,
      getNetwork: () => network,
      listNetworks: () => [network],
      listSeenAddresses: () => seen,
    });
  const build = (name: string, nic: Partial<InstanceDeviceNic> = {}): Draft<NetworkPort> => ({
    ...(desired(name, network, nic)[0] ?? assert.fail()),
    status: {},
  });
  return { claims, allocate, build };
}

describe('reconcilers/network/desired-ports', () => {
  it('asks for a port with the labels of the instance, and the routes that are granted', () => {
    const [port] = desired('web', buildFabric(), { ipv4Routes: ['198.18.0.1/24', '192.0.2.0/24'] });
    assert.deepEqual(
      [port?.metadata.labels, port?.spec.member, port?.spec.routes],
      [{ app: 'web' }, 'a', ['198.18.0.0/24']],
    );
  });

  const without = {
    'on a bridge that each member has by itself': () => desired('web', buildNetwork('lan')),
    'on a network of other namespaces': () => desired('web', buildFabric({ namespaces: ['red'] })),
    'before it is placed': () => desired('web', buildFabric(), {}, {}),
    'once it is being renamed': () =>
      desired('web', buildFabric(), {}, { member: 'a', renamedTo: { name: 'www', uid: 'u' } }),
  };
  for (const [name, list] of Object.entries(without))
    it(`requests no port ${name}`, () => assert.deepEqual(list(), []));

  it('keeps the port of an instance that is being renamed and still runs', () => {
    const status = { member: 'a', state: 'Stopping' as const, renamedTo: { name: 'www', uid: 'u' } };
    assert.equal(desired('web', buildFabric(), {}, status).length, 1);
  });
});

describe('reconcilers/network/port-allocation', () => {
  it('allocates each address once, even before the cache shows the writes, and then reports exhaustion', async () => {
    const { allocate, build, claims } = openWorld();
    const ports = ['a', 'b', 'c', 'd'].map((name) => build(name));
    for (const port of ports) await allocate(port);
    assert.deepEqual(ports.map(({ status }) => status.ipv4Address).toSorted(), [
      '10.9.0.2',
      '10.9.0.3',
      '10.9.0.4',
      '10.9.0.5',
    ]);
    const late = build('e');
    assert.match(await allocate(late), /^blocked: NoFreeAddress/);
    claims.set(`default/${ports[1]?.metadata.name ?? ''}`, []);
    await allocate(late);
    assert.equal(late.status.ipv4Address, ports[1]?.status.ipv4Address);
  });

  const first = {
    hwaddr: '00:16:3e:00:00:01',
    ipv4Address: '10.9.0.2',
    ipv6Address: 'fd42:9::2',
    ipv4Routes: ['198.18.0.0/24'],
  };
  const cases: readonly (readonly [string, Partial<InstanceDeviceNic>, RegExp])[] = [
    [
      'free addresses',
      { ipv4Address: '10.9.0.3', ipv6Address: 'FD42:9:0::3' },
      /^settled: 10.9.0.3, fd42:9::3$/,
    ],
    [
      'its own derived address',
      { hwaddr: '00:16:3e:00:00:02', ipv6Address: 'fd42:9::216:3eff:fe00:2' },
      /^settled/,
    ],
    ['another’s IPv4 address', { ipv4Address: '10.9.0.2' }, /AddressTaken/],
    ['another’s IPv6 address', { ipv6Address: 'fd42:9::2' }, /AddressTaken/],
    ['the address that another makes for itself', { ipv6Address: 'fd42:9::216:3eff:fe00:1' }, /AddressTaken/],
    ['another’s MAC address', { hwaddr: first.hwaddr }, /AddressTaken/],
    ['a member’s MAC address', { hwaddr: node.hwaddr }, /AddressTaken/],
    ['a member’s address', { ipv4Address: node.ipv4Address }, /AddressTaken/],
    ['the gateway’s address', { ipv6Address: 'fd42:9::1' }, /AddressTaken/],
    ['the broadcast address', { ipv4Address: '10.9.0.7' }, /AddressOutside/],
    ['an address of another subnet', { ipv6Address: 'fd42:8::2' }, /AddressOutside/],
    ['a free route', { ipv4Routes: ['198.18.1.0/24'] }, /^settled/],
    ['a route within another’s', { ipv4Routes: ['198.18.0.128/25'] }, /RouteTaken/],
    ['a route around a network', { ipv4Routes: ['10.9.0.0/16'] }, /RouteTaken/],
  ];
  for (const [name, nic, want] of cases) {
    it(`evaluates a request for ${name}`, async () => {
      const { allocate, build } = openWorld();
      assert.match(await allocate(build('first', first)), /^settled/);
      assert.match(await allocate(build('second', nic)), want);
    });
  }

  it('keeps its address while a new request is refused', async () => {
    const { allocate, build } = openWorld();
    const port = build('web', { ipv4Address: '10.9.0.3' });
    await allocate(port);
    port.spec.ipv4Address = node.ipv4Address;
    assert.match(await allocate(port), /AddressTaken/);
    assert.equal(port.status.ipv4Address, '10.9.0.3');
  });

  it('resolves a conflict between two ports that were stored with the same address', async () => {
    const { allocate, build, claims } = openWorld();
    const ports = ['a', 'b'].map((name) => ({ ...build(name), status: { ipv4Address: '10.9.0.2' } }));
    for (const port of ports) claims.set(`default/${port.metadata.name}`, claimsOfPort(port));
    for (const port of ports.toReversed()) await allocate(port);
    assert.deepEqual(
      ports.map(({ status }) => status.ipv4Address === '10.9.0.2'),
      [true, false],
    );
  });

  it('allocates an instance the address that it already uses, if that address is free', async () => {
    const { allocate, build } = openWorld(buildFabric({}, '10.9.0.1/16'));
    assert.match(await allocate(build('a'), ['fe80::1', '10.9.0.1', '10.9.7.7']), /10\.9\.7\.7,/);
    assert.doesNotMatch(await allocate(build('b'), ['10.9.7.7']), /10\.9\.7\.7,/);
  });

  it('takes an address of the member’s block in a fan', async () => {
    const { allocate, build } = openWorld(buildFabric({ bridge: { mode: 'fan' } }, '240.0.0.1/8'));
    assert.match(await allocate(build('a')), /^settled: 240\.3\.7\.\d+,/);
  });
});
