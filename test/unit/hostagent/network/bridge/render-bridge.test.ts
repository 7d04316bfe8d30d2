import assert from 'node:assert/strict';
import type { NetworkSpec, NetworkComponent } from '../../../../../src/hostagent/network/driver.ts';
import {
  buildDnsmasqConfig,
  buildHostLine,
  parseHostLine,
} from '../../../../../src/hostagent/network/bridge/dnsmasq-config.ts';
import { renderBridge } from '../../../../../src/hostagent/network/bridge/render-bridge.ts';

const spec: NetworkSpec = {
  name: 'muster0',
  uid: 'n1',
  interface: 'muster0',
  hwaddr: '00:16:3e:00:00:01',
  mtu: 1_500,
  ipv4: { address: '10.5.0.1/24', hasNat: true, hasDhcp: true, dhcpRanges: [], dhcpExpirySeconds: 3_600 },
  dns: { domain: 'muster', hasNames: true },
  externalInterfaces: ['eth1'],
  takenInterfaces: ['eth1'],
};
const { ipv4, ...withoutIpv4 } = spec;
assert(ipv4 !== undefined);
const linesOf = (of: NetworkSpec): readonly string[] => buildDnsmasqConfig(of, '/d')?.split('\n') ?? [];

describe('hostagent/network/bridge dnsmasq-config', () => {
  it('serves the whole subnet', () => {
    assert.equal(
      buildDnsmasqConfig(spec, '/data/networks/muster0'),
      `interface=muster0
except-interface=lo
bind-interfaces
pid-file=/data/networks/muster0/dnsmasq.pid
dhcp-leasefile=/data/networks/muster0/dnsmasq.leases
dhcp-hostsdir=/data/networks/muster0/hosts
dhcp-optsdir=/data/networks/muster0/domains
hostsdir=/data/networks/muster0/names
no-hosts
no-ping
dhcp-authoritative
dhcp-rapid-commit
dhcp-ignore-clid
quiet-dhcp
quiet-dhcp6
quiet-ra
domain=muster
local=/muster/
bogus-priv
dhcp-ignore-names
dhcp-range=10.5.0.1,10.5.0.254,255.255.255.0,3600
# 00:16:3e:00:00:01 10.5.0.1/24
`,
    );
  });

  const cases: readonly {
    readonly name: string;
    readonly spec: NetworkSpec;
    readonly has: string;
    readonly hasNot?: string;
  }[] = [
    {
      name: 'keeps to the ranges that are given',
      spec: { ...spec, ipv4: { ...ipv4, address: '10.4.0.1/22', dhcpRanges: ['10.4.1.10-10.4.1.20'] } },
      has: 'dhcp-range=10.4.1.10,10.4.1.20,255.255.252.0,3600',
    },
    {
      name: 'lends nothing where DHCP is off',
      spec: { ...spec, ipv4: { ...ipv4, hasDhcp: false } },
      has: 'domain=muster',
      hasNot: 'dhcp-range=10.5.0.1,10.5.0.254,255.255.255.0,3600',
    },
    {
      name: 'takes no names that instances tell',
      spec: { ...spec, dns: { domain: 'lab', hasNames: true } },
      has: 'dhcp-ignore-names',
    },
    {
      name: 'announces IPv6',
      spec: { ...withoutIpv4, ipv6: { address: 'fd42:5::1/64', hasNat: true, hasDhcp: true } },
      has: 'enable-ra',
    },
    {
      name: 'tells a packet size that is not usual',
      spec: { ...spec, mtu: 1_400 },
      has: 'dhcp-option-force=option:mtu,1400',
    },
  ];
  for (const { name, spec: other, has, hasNot } of cases) {
    it(name, () => {
      const lines = linesOf(other);
      assert(lines.includes(has), lines.join('\n'));
      assert(hasNot === undefined || !lines.includes(hasNot), lines.join('\n'));
    });
  }

  it('runs no dnsmasq without an address', () => {
    assert.equal(buildDnsmasqConfig(withoutIpv4, '/d'), undefined);
  });

  it("serializes the DHCP host entry of an instance's NIC, and parses it back", () => {
    const hwaddr = '00:16:3e:00:00:02';
    const seats = [
      { hwaddr, ipv6Addresses: [] },
      { hwaddr, ipv4Address: '10.5.0.9', ipv6Addresses: ['fd42::9', 'fd42::a'] },
    ];
    const lines = seats.map((seat) => buildHostLine(seat, 'blue'));
    assert.deepEqual(lines, [`${hwaddr},set:blue\n`, `${hwaddr},set:blue,10.5.0.9,[fd42::9],[fd42::a]\n`]);
    assert.deepEqual(lines.map(parseHostLine), seats);
    // Of a release that gave names to DHCP.
    assert.deepEqual(parseHostLine(`${hwaddr},web\n`), seats[0]);
  });
});

describe('hostagent/network/bridge/render-bridge', () => {
  const pieceOf = (of: NetworkSpec, id: string): NetworkComponent => {
    const piece = renderBridge(of, '/d').find((one) => one.id === id);
    assert(piece !== undefined);
    return piece;
  };

  it('puts the digest of the rules into the rules', () => {
    const firewall = pieceOf(spec, 'firewall');
    assert(firewall.text.includes(`chain rules_${firewall.digest} {`));
    assert(firewall.text.startsWith('table inet muster.muster0\ndelete table inet muster.muster0\n'));
    assert(firewall.text.includes('ip saddr 10.5.0.1/24 ip daddr != 10.5.0.1/24 masquerade'));
  });

  it('adds no NAT rule if NAT is off', () => {
    const firewall = pieceOf({ ...spec, ipv4: { ...ipv4, hasNat: false } }, 'firewall');
    assert(!firewall.text.includes('masquerade'));
    assert.notEqual(firewall.digest, pieceOf(spec, 'firewall').digest);
  });

  it('wants the addresses and the ports on the interface', () => {
    assert.equal(pieceOf(spec, 'link').text, '00:16:3e:00:00:01 1500 10.5.0.1/24 eth1');
  });

  it('orders the parts of a bridge by their dependencies', () => {
    const ids = [spec, withoutIpv4].map((one) => renderBridge(one, '/d').map(({ id }) => id));
    assert.deepEqual(ids, [
      ['link', 'firewall', 'host/forward-ipv4', 'service'],
      ['link', 'firewall'],
    ]);
  });
});
