import assert from 'node:assert/strict';
import type { NetworkForwardSpec } from '../../../src/api/generated/network-forward.ts';
import { networkACLs, networkAddressSets, networks } from '../../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import type { Resource } from '../../../src/api/resource.ts';
import { neverAborted } from '../../support/build-objects.ts';
import {
  addNamespace,
  applyOvnNetwork,
  enterGuest,
  enterWorld,
  launchGuests,
  runIn,
  useOvnCluster,
} from '../../support/clusters/ovn-cluster.ts';
import { eventually } from '../../support/eventually.ts';
import type { Party } from '../../support/policy/acl-cases.ts';
import { describeAclCases } from '../../support/policy/acl-contract.ts';
import {
  buildAcl,
  buildForward,
  cast,
  castNamespaces,
  castNetwork,
  outside,
  players,
  type PolicyObjects,
} from '../../support/policy/cast.ts';
import { probeBetween, startProber, type Prober } from '../../support/policy/prober.ts';

const listen4 = '198.51.100.80';
const listen6 = '2001:db8:100::80';
const inner = '203.0.113.80';
const grants = [{ instances: ['*'], listenAddresses: [`${listen4}/32`, `${listen6}/128`, '203.0.113.0/24'] }];

describe('long: ACLs and forwards on OVN', function () {
  this.timeout(300_000);
  const probers = new Map<Party, Prober>();
  const prober = (party: Party): Prober => probers.get(party) ?? assert.fail(party);
  after(() => Promise.all(probers.values().map((one) => one.stop())));
  const cluster = useOvnCluster({
    name: 'ovnacl',
    members: 3,
    async prepare(started) {
      for (const [name, labels] of Object.entries(castNamespaces)) await addNamespace(started, name, labels);
      await applyOvnNetwork(started, 'stage', {
        ovn: { uplink: 'world' },
        grants,
        ipv4: { address: castNetwork.ipv4, nat: false },
        ipv6: { address: castNetwork.ipv6, nat: false, dhcpStateful: true },
      });
      const guests = players.map((name) => {
        const { namespace, labels, member, ipv4: ipv4Address, ipv6: ipv6Address, hwaddr } = cast[name];
        return {
          name,
          key: `${namespace}/${name}`,
          member,
          labels,
          nic: { network: 'stage', hwaddr, ipv4Address, ipv6Address },
        };
      });
      await launchGuests(started, guests);
      for (const { name, key, nic } of guests) {
        const enter = await enterGuest(started, key);
        // The image has no client for DHCPv6.
        await runIn(
          enter,
          `ip addr add ${nic.ipv6Address}/64 dev eth0 nodad; ip -6 route add default via fd77::1 metric 1`,
        );
        probers.set(name, await startProber(name, enter, 2_500));
      }
      const { ipv4Address, ipv6Address } = (await started.get(networks, 'stage')).status?.ovn ?? {};
      await runIn(
        enterWorld(started),
        `ip route add 10.77.0.0/24 via ${ipv4Address}; ip route add 203.0.113.0/24 via ${ipv4Address}; ip route add fd77::/64 via ${ipv6Address}`,
      );
      probers.set('outside', await startProber('outside', enterWorld(started), 2_500));
    },
  });

  async function apply({
    acls,
    addressSets = [],
    networkAcls = [],
    nicAcls = {},
  }: PolicyObjects): Promise<void> {
    await using api = cluster().openApi(1);
    const replace = async <T extends KubernetesObject>(
      resource: Resource<T>,
      objects: readonly T[],
    ): Promise<void> => {
      for (const { metadata } of (await api.list(resource, {}, neverAborted)).items)
        await api.delete(resource, metadata, {}, neverAborted);
      for (const object of objects) await api.create(resource, object, neverAborted);
    };
    await api.mergePatch(networks, { name: 'stage' }, { spec: { acls: [] } }, {}, neverAborted);
    await replace(networkAddressSets, addressSets);
    await replace(networkACLs, acls);
    await api.mergePatch(networks, { name: 'stage' }, { spec: { acls: networkAcls } }, {}, neverAborted);
    for (const name of ['db', 'rival'] as const) {
      const patch = JSON.stringify({
        spec: { devices: { eth0: { nic: { acls: nicAcls[name] ?? null } } } },
      });
      await cluster().kubectl([
        'patch',
        '-n',
        cast[name].namespace,
        `instance/${name}`,
        '--type=merge',
        '-p',
        patch,
      ]);
    }
  }

  describe('the matrix of allowed and denied connections', () => {
    describeAclCases(() => ({
      apply,
      probe: ({ from, to, port, protocol }, address) =>
        probeBetween(prober(from), prober(to), { address, port, protocol }),
    }));
  });

  describe('special cases of OVN ACLs and forwards', () => {
    const app = (name: string) => ({ instanceSelector: { matchLabels: { app: name } } });
    const forward = (name: string, spec: Omit<NetworkForwardSpec, 'network'>) =>
      cluster().apply(buildForward(`shop/${name}`, { network: 'stage', ...spec }));
    /** Of each attempt who answers and whom it sees, or else the fate. */
    const expectAll = (rows: readonly (readonly [Party, string, number, RegExp, 'udp'?])[]) =>
      eventually('answers', 30_000, () =>
        Promise.all(
          rows.map(async ([from, address, port, want, protocol = 'tcp' as const]) => {
            const { fate, answer = fate } = await prober(from).attempt({ address, port, protocol });
            assert.match(answer, want, `${from} to ${address} ${port}: ${answer}`);
          }),
        ),
      );
    const untilAnswering = (port: number, want: readonly string[]) =>
      eventually(`answers of ${want.join()}`, 40_000, async () => {
        const results = await Promise.all(
          Array.from({ length: 24 }, () =>
            prober('outside').attempt({ address: listen4, port, protocol: 'tcp' }),
          ),
        );
        assert.deepEqual(
          [...new Set(results.map(({ fate, answer = fate }) => answer.split(' ')[0]))].toSorted(),
          want,
        );
      });

    it('forwards a listed port to its own target, and other ports to the default target', async () => {
      await apply({ acls: [] });
      const ports = [{ port: 443, targetPort: 80, targetAddress: cast.db.ipv4 }];
      await forward('split', {
        listenAddress: listen4,
        ports,
        otherPorts: true,
        targets: [{ instance: 'web' }],
      });
      await expectAll([
        ['outside', listen4, 443, /^db/],
        ['outside', listen4, 22, /^web/],
      ]);
      await cluster().kubectl(['delete', 'networkforward', 'split', '-n', 'shop']);
    });

    it('allows DHCP and DNS for an instance whose ACL drops everything', async () => {
      await apply({ acls: [buildAcl('shop/db', { ...app('db'), ingress: {}, egress: {} })] });
      await expectAll([['db', cast.web.ipv4, 80, /rejected/]]);
      const script = 'udhcpc -i eth0 -fqn -t3 -T1 -s /bin/true 2>&1; nslookup -type=a web.shop.muster';
      assert.match(
        await cluster().kubectl(['exec', '-n', 'shop', 'db', '--', 'sh', '-ec', script]),
        /lease of 10.77.0.12 [^]*10.77.0.11/,
      );
    });

    it('does not admit traffic just because its source port is 53', async () => {
      const db = await enterGuest(cluster(), 'shop/db');
      await runIn(
        db,
        `nft 'table inet t { chain c { type filter hook input priority 0; udp dport 9 counter; }; }'`,
      );
      const send = `python3 -c 'import socket; s = socket.socket(type=socket.SOCK_DGRAM); s.bind(("", 53)); [s.sendto(b"", ("${cast.db.ipv4}", 9)) for _ in range(5)]'; sleep 1`;
      for (const from of [
        await enterGuest(cluster(), 'ops/watcher'),
        await enterGuest(cluster(), 'other/rival'),
        enterWorld(cluster()),
      ])
        await runIn(from, send);
      assert.match(await runIn(db, 'nft list ruleset'), /packets 0 /);
    });

    it('forwards from outside, from neighbours and from the target itself', async () => {
      await apply({ acls: [] });
      await forward('all', { listenAddress: inner, targets: [{ instance: 'cache' }] });
      const ports = [
        { port: 443, targetPort: 80 },
        { port: 8000, endPort: 8010, protocol: 'UDP' as const },
      ];
      for (const [name, listenAddress] of Object.entries({ four: listen4, six: listen6 }))
        await forward(name, { listenAddress, ports, targets: [{ instance: 'web' }] });
      await expectAll([
        ['outside', listen4, 443, new RegExp(`^web ${outside.ipv4}$`)],
        ['outside', listen6, 443, new RegExp(`^web ${outside.ipv6}$`)],
        ['outside', listen4, 8010, /^web /, 'udp'],
        ['outside', inner, 22, /^cache /],
        ...(['web', 'db', 'watcher'] as const).flatMap((from) =>
          [listen4, listen6].map((to) => [from, to, 443, /^web /] as const),
        ),
        ['db', inner, 22, /^cache /],
      ]);
    });

    it("applies ACLs to the client's address, and to the target's address and port", async () => {
      const ingress = {
        rules: [
          {
            action: 'Allow' as const,
            from: [{ ipBlock: { cidr: `${outside.ipv4}/32` } }, app('db'), app('cache')],
            ports: [{ port: 80 }],
          },
        ],
      };
      const egress = { rules: [{ action: 'Allow' as const, to: [app('web')], ports: [{ port: 80 }] }] };
      await apply({
        acls: [
          buildAcl('shop/web', { ...app('web'), ingress }),
          buildAcl('shop/db', { ...app('db'), egress }),
        ],
      });
      await expectAll([
        ['outside', listen4, 443, /^web/],
        ['outside', listen6, 443, /rejected/],
        ['db', listen4, 443, /^web/],
        // OVN's refusal comes from the target's address, so the client does not know it for its own.
        ['db', inner, 80, /rejected|dropped/],
        ['watcher', listen4, 443, /rejected/],
      ]);
      await apply({ acls: [] });
    });

    it('balances, and leaves out a target that fails its health check', async () => {
      // The checks and their answers pass whatever the ACLs say.
      const ingress = {
        rules: [{ action: 'Allow' as const, from: [{ ipBlock: { cidr: `${outside.ipv4}/32` } }] }],
      };
      await apply({ acls: [buildAcl('shop/db', { ...app('db'), ingress, egress: {} })] });
      const healthCheck = { intervalSeconds: 1, timeoutSeconds: 2, successCount: 1, failureCount: 2 };
      await forward('spread', {
        listenAddress: listen4,
        ports: [{ port: 5432 }],
        targets: [{ instance: 'db' }, { instance: 'cache' }],
        healthCheck,
      });
      await untilAnswering(5432, ['cache', 'db']);
      const cache = await enterGuest(cluster(), 'shop/cache');
      await runIn(
        cache,
        `nft 'table inet t { chain c { type filter hook input priority 0; tcp dport 5432 drop; }; }'`,
      );
      await untilAnswering(5432, ['db']);
      await runIn(cache, 'nft flush ruleset');
      await untilAnswering(5432, ['cache', 'db']);
    });
  });
});
