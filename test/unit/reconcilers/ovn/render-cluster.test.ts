import assert from 'node:assert/strict';
import type { NetworkPort } from '../../../../src/api/generated/network-port.ts';
import type { NetworkSpec } from '../../../../src/api/generated/network.ts';
import type { CompiledRule, Tier } from '../../../../src/api/policy/compiled-policy.ts';
import type { CompiledForward } from '../../../../src/api/policy/forwards.ts';
import { planTransaction } from '../../../../src/reconcilers/ovn/plan-transaction.ts';
import { renderCluster } from '../../../../src/reconcilers/ovn/render-cluster.ts';
import type { Table } from '../../../../src/reconcilers/ovn/rows.ts';
import { buildMember, buildNetwork } from '../../../support/build-objects.ts';

interface Scene {
  readonly spec?: Partial<NetworkSpec>;
  readonly port?: Partial<NetworkPort['spec']>;
  readonly held?: NetworkPort['status'];
  readonly liveTarget?: string;
  readonly ingress?: readonly Tier[];
  readonly egress?: readonly Tier[];
  readonly forward?: Partial<CompiledForward>;
}

const hwaddr = '02:00:00:00:00:05';
const uplink = {
  ipv4Gateway: '192.0.2.1/24',
  ipv6Gateway: '2001:db8::1/64',
  ovnRanges: ['192.0.2.9-192.0.2.9'],
};
const out = { ovn: { uplink: 'out' } };

/** The rows of one table as a line of text each, then the problems. What OVN makes of them is for the long tests. */
function render(
  table: Table,
  { spec, port, held, liveTarget, ingress = [], egress = [], forward }: Scene,
): string {
  const networks = [
    buildNetwork('net', {
      uid: 'u',
      spec: { type: 'ovn', ...spec },
      status: { ipv4Address: '10.1.0.1/24', ipv6Address: 'fd01::1/64' },
    }),
    buildNetwork('next', {
      uid: 'v',
      spec: { type: 'ovn', peers: ['net'], namespaces: ['x'] },
      status: { ipv4Address: '10.2.0.1/24' },
    }),
    buildNetwork('out', { spec: { type: 'physical', vlan: 7, uplink } }),
  ];
  const nic: NetworkPort = {
    apiVersion: '',
    kind: '',
    metadata: { name: 'mv1', namespace: 'shop' },
    spec: { network: 'net', instance: 'web', device: 'eth0', member: 'a', hwaddr, ...port },
    status: { hwaddr, ipv4Address: '10.1.0.5', ipv6Address: 'fd01::5', ...held },
  };
  const policy = {
    groups: [{ name: 'g', nics: ['mv1', 'gone'], ingress, egress, problems: [] }],
    sets: new Map([['s', ['10.0.0.0/8', 'fd00::/8']]]),
    problems: [],
  };
  const forwards = forward
    ? [
        {
          key: 'shop/f',
          listenAddress: '192.0.2.80',
          targets: [{ nic: 'mv1', address: '10.1.0.5' }],
          ...forward,
        },
      ]
    : [];
  const { rows, problems } = renderCluster({
    clusterId: 'c',
    listenAddresses: new Set<string>(),
    networks,
    ports: [nic],
    findLiveTarget: () => liveTarget,
    compileRules: () => ({ policy, forwards }),
    members: ['a', 'b'].map((name) =>
      buildMember(name, { status: { ovn: { chassis: `${name}-1`, uplinks: [] } } }),
    ),
  });
  const operations = planTransaction(rows.get('muster-net-u') ?? [], [], {}).filter(
    (one) => one['table'] === table,
  );
  const lines = operations.map((one) => JSON.stringify(one['row']).replaceAll(/\\?"|\[|\]/g, ''));
  return [...lines, ...(problems.get('net') ?? [])].join('\n');
}

const rule = (differences: Partial<CompiledRule>): CompiledRule => ({
  action: 'Allow',
  isLogged: false,
  origin: 'o',
  ...differences,
});
const tcp = (first: number, last = first, targetPort?: number) =>
  ({ protocol: 'tcp', first, last, ...(targetPort && { targetPort }) }) as const;
const healthCheck = { intervalSeconds: 1, timeoutSeconds: 2, successCount: 3, failureCount: 4 };
const many = Array.from({ length: 71 }, () => rule({}));

describe('reconcilers/ovn/render-cluster', () => {
  const cases: readonly (readonly [string, Table, Scene, has: RegExp, lacks?: RegExp])[] = [
    [
      'binds a port to its addresses, also the one that it makes',
      'Logical_Switch_Port',
      {},
      /port_security:set,02:00:00:00:00:05 10.1.0.5 fd01::5 fd01::ff:fe00:5,.*requested-chassis,a-1,/,
    ],
    [
      'leaves that one out where DHCPv6 hands them out',
      'Logical_Switch_Port',
      { spec: { ipv6: { dhcpStateful: true } } },
      /fd01::5,/,
      /fe00/,
    ],
    [
      'binds one that has no address in the subnets, too',
      'Logical_Switch_Port',
      { spec: { ipv6: { dhcpStateful: true } }, held: { ipv4Address: '10.9.0.5', ipv6Address: 'fd09::5' } },
      /port_security:set,02:00:00:00:00:05 fe80::ff:fe00:5,/,
    ],
    [
      'binds none that is unfiltered',
      'Logical_Switch_Port',
      { port: { unfiltered: true } },
      /,unknown,port_security:set,,/,
    ],
    [
      'serves both members of a live move',
      'Logical_Switch_Port',
      { liveTarget: 'b' },
      /requested-chassis,a-1,b-1/,
    ],
    [
      'gives nobody the port of a member without a chassis',
      'Logical_Switch_Port',
      { port: { member: 'c' } },
      /requested-chassis,nowhere/,
    ],
    [
      'has no port without a MAC address',
      'Logical_Switch_Port',
      { held: { hwaddr: undefined } },
      /inside/,
      /mv1/,
    ],
    [
      'has no port that poses as the router',
      'Logical_Switch_Port',
      { spec: { bridge: { hwaddr } } },
      /inside/,
      /mv1/,
    ],
    [
      'leaves out an address of a former subnet',
      'Logical_Switch_Port',
      { held: { ipv4Address: '10.9.0.5' } },
      /mv1/,
      /10\.9/,
    ],
    [
      'tags the uplink',
      'Logical_Switch_Port',
      { spec: out },
      /localnet.*tag_request:set,7.*network_name,muster-out/,
    ],
    [
      'tells the domain of the namespace',
      'DHCP_Options',
      { spec: { dns: { search: ['lan'] } } },
      /mtu,1442,dns_server,\{10.1.0.1\},domain_name,shop.muster,domain_search_list,shop.muster,lan/,
    ],
    [
      'tells the servers of the uplink, and no domain',
      'DHCP_Options',
      { spec: { ...out, dns: { mode: 'none' } } },
      /dns_server,\{192.0.2.1\}/,
      /domain/,
    ],
    [
      'has no DHCP where it is off',
      'DHCP_Options',
      { spec: { ipv4: { dhcp: false }, ipv6: { dhcp: false } } },
      /^$/,
    ],
    [
      'has an answer for IPv6 where nobody else could give one',
      'DNS',
      { held: { ipv6Address: undefined } },
      /10.1.0.5 ::ffff:10.1.0.5/,
    ],
    [
      'resolves an alias',
      'DNS',
      { port: { dnsAliases: ['shop_web'] } },
      /shop_web.shop.muster,10.1.0.5 fd01::5/,
    ],
    [
      'names in both directions',
      'DNS',
      {},
      /web.shop.muster,10.1.0.5 fd01::5,5.0.1.10.in-addr.arpa,web.shop.muster,5(\.0){27}\.1\.0\.d\.f\.ip6\.arpa/,
    ],
    [
      'translates both families',
      'NAT',
      { spec: out },
      /10.1.0.0\/24,external_ip:192.0.2.9.*\n.*fd01::\/64,external_ip:2001:db8::/,
    ],
    [
      'translates as it is told',
      'NAT',
      { spec: { ...out, ipv4: { natAddress: '203.0.113.1' }, ipv6: { nat: false } } },
      /external_ip:203.0.113.1/,
      /fd01/,
    ],
    ['gives no member a gateway that works on none', 'HA_Chassis', { spec: out }, /nowhere/],
    [
      'routes what is granted',
      'Logical_Router_Static_Route',
      { held: { routes: ['10.8.0.0/24', 'fd08::/64'] } },
      /10.8.0.0\/24,nexthop:10.1.0.5.*\n.*nexthop:fd01::5/,
    ],
    [
      'routes to a peer',
      'Logical_Router_Static_Route',
      { spec: { peers: ['next', 'nobody'] } },
      /10.2.0.0\/24,nexthop:10.2.0.1/,
    ],
    ['routes to none that it does not name', 'Logical_Router_Static_Route', {}, /^$/],
    [
      'bars private networks',
      'Logical_Router_Policy',
      { spec: out },
      /drop.*ip4.dst == \$muster_\w+_private_ip4/,
    ],
    [
      'bars all from a private one',
      'Logical_Router_Policy',
      { spec: { ...out, namespaces: ['shop'] } },
      /drop.*ip4.dst == \$muster_\w+_all_ip4/,
    ],
    [
      'closes a family without routing',
      'Logical_Router_Policy',
      { spec: { ...out, ipv6: { routing: false } } },
      /drop.*ip && \(ip6\)/,
    ],
    [
      'judges egress at the sender, after DHCP and DNS',
      'ACL',
      { egress: [[rule({ action: 'Drop', peers: ['s'] })]] },
      /services.*priority:30000.*\n.*from-lport,priority:29999,match:inport == @.*ip4.dst == \{\$muster_\w+_s_ip4\}.*drop.*apply-after-lb/,
    ],
    [
      'judges ingress at the receiver',
      'ACL',
      {
        ingress: [
          [
            rule({
              services: [
                tcp(22),
                tcp(80, 90),
                tcp(0, 65_535),
                { protocol: 'icmp', type: 8, code: 0 },
                { protocol: 'icmpv6' },
              ],
            }),
          ],
        ],
      },
      /outport == @\w+ && ip && \(\(tcp.dst == 22\) \|\| \(tcp && tcp.dst >= 80 && tcp.dst <= 90\) \|\| \(tcp\) \|\| \(icmp4 && icmp4.type == 8 && icmp4.code == 0\) \|\| \(icmp6\)\)/,
    ],
    [
      'closes what has too many rules',
      'ACL',
      { ingress: [many, many] },
      /action:drop[^]*exceed 5000/,
      /29999/,
    ],
    ['forwards all ports', 'Load_Balancer', { forward: {} }, /vips:map,192.0.2.80,10.1.0.5,/],
    [
      'forwards ranges',
      'Load_Balancer',
      { forward: { ports: [tcp(80, 81), tcp(443, 443, 8443)] } },
      /80:80,10.1.0.5:80,192.0.2.80:81,10.1.0.5:81,192.0.2.80:443,10.1.0.5:8443/,
    ],
    [
      'probes from an address that is nobody’s',
      'Load_Balancer',
      {
        forward: {
          listenAddress: '2001:db8::80',
          ports: [tcp(80)],
          targets: [{ nic: 'mv1', address: 'fd01::5' }],
          healthCheck,
        },
      },
      /ip_port_mappings:map,fd01::5,muster-net-u-mv1:fd01::,/,
    ],
    [
      'leaves out a forward that is too large',
      'Load_Balancer',
      { forward: { ports: [tcp(1, 10_001)] } },
      /^NetworkForward shop\/f is skipped/,
    ],
  ];
  for (const [name, table, scene, has, lacks] of cases) {
    it(name, () => {
      const text = render(table, scene);
      assert.match(text, has);
      if (lacks !== undefined) assert.doesNotMatch(text, lacks);
    });
  }
});
