import assert from 'node:assert/strict';
import { isHostError } from '../../../../../src/hostagent/exec/host-error.ts';
import { AddressAllocator } from '../../../../../src/hostagent/network/bridge/address-allocator.ts';
import type { NetworkHost, NetworkSpec } from '../../../../../src/hostagent/network/driver.ts';

const ipv4 = {
  address: '10.5.0.1/29',
  hasNat: true,
  hasDhcp: true,
  dhcpRanges: [],
  dhcpExpirySeconds: 3_600,
};
const network: NetworkSpec = {
  name: 'muster0',
  uid: 'n1',
  interface: 'muster0',
  hwaddr: '00:16:3e:00:00:01',
  mtu: 1_500,
  ipv4,
  ipv6: { address: 'fd42:5::1/64', hasNat: true, hasDhcp: true },
  dns: { domain: 'muster', hasNames: true },
  externalInterfaces: [],
  takenInterfaces: [],
};
const noLeases = new Map<string, string>();

function host(number: number, more: Partial<NetworkHost> = {}): NetworkHost {
  return { id: `mv${number}`, hwaddr: `00:16:3e:00:01:0${number}`, isUnfiltered: false, ...more };
}

describe('hostagent/network/bridge/address-book', () => {
  it('allocates distinct addresses until none is left', () => {
    const book = new AddressAllocator([]);
    // Six that a host may have, one of them the gateway's.
    const given = [1, 2, 3, 4, 5].map((number) => book.take(network, host(number), noLeases).ipv4Address);
    assert.deepEqual(given.toSorted(), ['10.5.0.2', '10.5.0.3', '10.5.0.4', '10.5.0.5', '10.5.0.6']);
    assert.throws(
      () => book.take(network, host(6), noLeases),
      (error) => isHostError(error, 'NoSpace'),
    );
    book.release('mv3');
    assert.equal(book.take(network, host(6), noLeases).ipv4Address, given[2]);
  });

  it('keeps its allocations over a restart, and the leases from before', () => {
    const leases = new Map([[host(1).hwaddr, '10.5.0.6']]);
    const seat = new AddressAllocator([]).take(network, host(1), leases);
    assert.deepEqual(seat, {
      hwaddr: '00:16:3e:00:01:01',
      ipv4Address: '10.5.0.6',
      ipv6Addresses: ['fd42:5::216:3eff:fe00:101'],
    });
    assert.deepEqual(new AddressAllocator([['mv1', seat]]).take(network, host(1), noLeases), seat);
  });

  it('allocates no address that DHCP has leased to another client', () => {
    const others = ['10.5.0.2', '10.5.0.3', '10.5.0.4', '10.5.0.5'].map(
      (address, index) => [`52:54:00:00:00:0${index}`, address] as const,
    );
    assert.equal(new AddressAllocator([]).take(network, host(1), new Map(others)).ipv4Address, '10.5.0.6');
  });

  const foreign: readonly (readonly [name: string, desired: Partial<NetworkHost>])[] = [
    ['an address that is reserved for another', { ipv4Address: '10.5.0.4' }],
    ['the gateway’s address', { ipv4Address: '10.5.0.1' }],
    ['an address outside the subnet', { ipv4Address: '10.9.0.4' }],
    ['the address of all', { ipv4Address: '10.5.0.7' }],
    ['another’s hardware address', { hwaddr: '00:16:3E:00:01:01' }],
    ['the gateway’s hardware address', { hwaddr: network.hwaddr }],
    ['the IPv6 address that follows from another’s', { ipv6Address: 'FD42:5:0:0:216:3eff:fe00:101' }],
    ['an IPv6 address outside the subnet', { ipv6Address: '2001:db8::53' }],
    ['the gateway’s link-local address', { ipv6Address: 'fe80::216:3eff:fe00:1' }],
    ['the gateway’s IPv6 address', { ipv6Address: 'fd42:5::1' }],
  ];
  for (const [name, desired] of foreign) {
    it(`refuses ${name}, and keeps the existing allocations`, () => {
      const book = new AddressAllocator([]);
      const first = book.take(network, host(1, { ipv4Address: '10.5.0.4' }), noLeases);
      const second = book.take(network, host(2), noLeases);
      assert.throws(
        () => book.take(network, host(2, desired), noLeases),
        (error) => isHostError(error, 'InUse'),
      );
      assert.deepEqual([book.get('mv1'), book.get('mv2')], [first, second]);
    });
  }
});
