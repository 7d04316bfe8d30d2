import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { findCondition } from '../../../src/api/conditions.ts';
import type { Network } from '../../../src/api/generated/network.ts';
import { instances, networkACLs, networkForwards, networks } from '../../../src/api/generated/resources.ts';
import type { Condition, KubernetesObject } from '../../../src/api/meta.ts';
import type { Resource } from '../../../src/api/resource.ts';
import { networkInterfaceName } from '../../../src/hostagent/shared/network-names.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import type { Party } from '../../support/policy/acl-cases.ts';
import { describeAclCases } from '../../support/policy/acl-contract.ts';
import {
  buildAcl,
  cast,
  castNamespaces,
  castNetwork,
  outside,
  players,
  type Player,
  type PolicyObjects,
} from '../../support/policy/cast.ts';
import { probeBetween, startProber, type Prober } from '../../support/policy/prober.ts';
import { applyImage, buildList, readContainers } from '../../support/workloads/instances.ts';
import {
  addNamespace,
  applyNetwork,
  buildGuest,
  describeHosts,
  findGuest,
} from '../../support/workloads/networks.ts';

const listen = '203.0.113.10';
const shared: Network['spec'] = {
  type: 'bridge',
  bridge: { mode: 'vxlan' },
  ipv4: { address: castNetwork.ipv4, nat: false },
  ipv6: { address: castNetwork.ipv6, nat: false, dhcp: false },
  grants: [{ instances: ['shop/*', 'other/*'], listenAddresses: ['203.0.113.0/24'] }],
};

describe('long: ACLs and forwards in a cluster of three', function () {
  this.timeout(clusterTimeoutMs);
  const probers = new Map<Party, Prober>();
  const world = `mt-world-${process.pid}`;
  // Before the cluster looks for what is left of it.
  after(async () => {
    await Promise.all([...probers.values()].map((prober) => prober.stop()));
    spawnSync('ip', ['netns', 'delete', world]);
  });
  const cluster = useTestCluster({ name: 'policy', members: 3, prepare: applyImage });
  let hostsBefore = '';

  const muster = (words: string) => runMuster(cluster(), words.split(' '));
  const proberOf = (party: Party): Prober => probers.get(party) ?? assert.fail(`${party} has no prober`);
  const shell = (enter: readonly string[], script: string) =>
    execFileSync('nsenter', [...enter, 'sh', '-ec', script], { encoding: 'utf8' });
  const until = (from: Party, address: string, port: number, want: RegExp) =>
    eventually(`${want.source} for ${from}`, 30_000, async () => {
      const { answer, fate } = await proberOf(from).attempt({
        address,
        port,
        protocol: 'tcp',
        waitMs: 1_500,
      });
      assert.match(answer ?? fate, want);
    });
  const untilSays = <
    T extends KubernetesObject & { status?: { conditions?: Condition[] | undefined } | undefined },
  >(
    resource: Resource<T>,
    key: string,
    type: string,
    want: RegExp,
  ) =>
    eventually(`word of ${key}`, 30_000, async () => {
      const [name = '', namespace] = key.split('/').toReversed();
      const { status } = await cluster().get(resource, name, namespace === undefined ? {} : { namespace });
      assert.match(findCondition(status, type)?.message ?? '', want);
    });

  function buildPlayer(name: Player, acls: readonly string[] = [], member = `n${cast[name].member}`) {
    const { hwaddr, ipv4, ipv6, labels, namespace } = cast[name];
    const nic = { network: 'shared', hwaddr, ipv4Address: ipv4, ipv6Address: ipv6, acls: [...acls] };
    const guest = buildGuest({ name, namespace, member, nic });
    return { ...guest, metadata: { ...guest.metadata, labels } };
  }

  async function enterPlayer(name: Player, member = cast[name].member): Promise<void> {
    const { ipv6, namespace } = cast[name];
    await findGuest(cluster(), { name, namespace, member: `n${member}` });
    const pid =
      (await readContainers(cluster().lab.member(member)))[`${namespace}_${name}`]?.split('@')[0] ?? '';
    // The image has no client of DHCPv6.
    shell(
      ['-t', pid, '-n'],
      `ip addr add ${ipv6}/64 dev eth0 nodad; ip -6 route replace default via fd77::1`,
    );
    probers.set(name, await startProber(name, ['nsenter', '-t', pid, '-n'], 1_000));
  }

  async function apply({
    acls,
    addressSets = [],
    nicAcls = {},
    networkAcls = [],
  }: PolicyObjects): Promise<void> {
    await cluster().kubectl(['patch', 'network', 'shared', '--type=merge', '-p', '{"spec":{"acls":null}}']);
    await cluster().kubectl(['delete', 'networkacls,networkaddresssets', '--all', '-A']);
    const network = {
      apiVersion: networks.apiVersion,
      kind: 'Network',
      metadata: { name: 'shared' },
      spec: { ...shared, acls: networkAcls },
    };
    await cluster().apply(
      buildList([...addressSets, ...acls, network, ...players.map((one) => buildPlayer(one, nicAcls[one]))]),
    );
  }

  before(async () => {
    const { namespace: host } = cluster().lab.member(1);
    execFileSync('ip', ['netns', 'add', world]);
    shell(
      [`--net=/run/netns/${host}`],
      `ip link add world up type veth peer eth0 netns ${world}
      ip addr add 198.51.100.1/24 dev world; ip addr add 2001:db8:100::1/64 dev world nodad`,
    );
    shell(
      [`--net=/run/netns/${world}`],
      `ip link set eth0 up; ip addr add ${outside.ipv4}/24 dev eth0; ip addr add ${outside.ipv6}/64 dev eth0 nodad
      ip route add default via 198.51.100.1; ip -6 route add default via 2001:db8:100::1`,
    );
    probers.set('outside', await startProber('outside', ['nsenter', `--net=/run/netns/${world}`], 1_000));
    hostsBefore = await describeHosts(cluster());
    for (const [namespace, { team = '' }] of Object.entries(castNamespaces)) {
      await addNamespace(cluster(), namespace);
      await cluster().kubectl(['label', 'namespace', namespace, `team=${team}`]);
    }
    await applyNetwork(cluster(), 'shared', shared);
    await cluster().apply(buildList(players.map((one) => buildPlayer(one))));
    for (const player of players) await enterPlayer(player);
  });

  describe('the matrix of allowed and denied connections', () => {
    describeAclCases(
      () => ({
        apply,
        probe: ({ from, to, port, protocol }, address) =>
          probeBetween(proberOf(from), proberOf(to), { address, port, protocol }),
      }),
      40_000,
    );
  });

  describe('routine ACL and forward operations', () => {
    it('makes rules by the command line, and traces what they do', async () => {
      await muster('network address-set create office 198.51.100.0/24 -n shop');
      await muster('network acl create db -l app=db -n shop');
      await muster(
        'network acl rule add db ingress action=allow source=app=cache,$office destination_port=5432 -n shop',
      );
      await muster('network acl rule add db ingress action=drop source=198.51.100.9 --position 1 -n shop');
      await until('outside', cast.db.ipv4, 5432, /dropped/);
      await until('cache', cast.db.ipv4, 5432, /^db/);
      await muster('network acl rule remove db ingress 1 -n shop');
      await until('outside', cast.db.ipv4, 5432, /^db/);
      await muster('network address-set remove office 198.51.100.0/24 -n shop');
      await until('outside', cast.db.ipv4, 5432, /rejected/);
      assert.match(await muster('network acl list -n shop'), /db +1 +True +ingress: 1 rule/);
      assert.match(
        await muster('network trace cache db 5432 -n shop'),
        /VXLAN tunnel from n2 to n1\n.*allowed: shop\/db ingress 1\n[^]*It arrives/,
      );
      await assert.rejects(
        muster('network trace other/rival shop/db 5432 -6'),
        /rejected: shop\/db ingress default/,
      );
    });

    it('updates the rules when labels change', async () => {
      await cluster().kubectl(['label', 'instance', 'cache', '-n', 'shop', 'app=old', '--overwrite']);
      await until('cache', cast.db.ipv4, 5432, /rejected/);
      await cluster().kubectl(['label', 'instance', 'cache', '-n', 'shop', 'app=db', '--overwrite']);
      await until('web', cast.cache.ipv4, 80, /rejected/);
      await cluster().kubectl(['label', 'instance', 'cache', '-n', 'shop', 'app=cache', '--overwrite']);
      await until('web', cast.cache.ipv4, 80, /^cache/);
    });

    it('reports a missing reference', async () => {
      await muster('network address-set delete office -n shop');
      await untilSays(networkACLs, 'shop/db', 'Ready', /address set office is missing/);
      await cluster().apply(buildPlayer('web', ['nope']));
      await untilSays(
        instances,
        'shop/web',
        'Resolved',
        /NIC eth0 drops all traffic: network ACL "nope" does not exist/,
      );
      await cluster().apply(buildPlayer('web'));
      await cluster().kubectl([
        'patch',
        'network',
        'shared',
        '--type=merge',
        '-p',
        '{"spec":{"acls":["nope"]}}',
      ]);
      await untilSays(
        networks,
        'shared',
        'Ready',
        /NetworkACL nope does not exist in namespace muster-system/,
      );
      await applyNetwork(cluster(), 'shared', { ...shared, acls: [] });
    });

    it('has the rules in force before the first packet, on a standard bridge too', async () => {
      await applyNetwork(cluster(), 'plain', { type: 'bridge', ipv4: { address: '10.78.0.1/24' } });
      await cluster().apply(
        buildAcl('default/mute', { egress: { defaultAction: 'Drop' }, ingress: { defaultAction: 'Drop' } }),
      );
      // Whatever gets to the NIC or past it while it starts is counted where no rule of ours comes after.
      const host = [`--net=/run/netns/${cluster().lab.member(1).namespace}`];
      const requests = [
        ['open', '10.78.0.5', []],
        ['shut', '10.78.0.6', ['mute']],
      ] as const;
      shell(
        host,
        `nft 'table bridge count { chain seen { type filter hook postrouting priority 900; ${requests.map(([, address]) => `ip daddr ${address} icmp type echo-request counter;`).join(' ')} }; }'`,
      );
      // Packets from before the rules then still wait for ARP when the instance answers.
      shell(host, `echo 100 >/proc/sys/net/ipv4/neigh/${networkInterfaceName('plain')}/mcast_solicit`);
      const pings = requests.map(([, address]) =>
        shell(host, `ping -i0.01 -c20000 ${address} >/dev/null 2>&1 & echo $!`),
      );
      try {
        // One after the other, because the kernel queues nothing while the bridge has no carrier.
        for (const [name, ipv4Address, acls] of requests) {
          const nic = { network: 'plain', ipv4Address, acls: [...acls] };
          await cluster().apply(buildGuest({ name, member: 'n1', nic }));
          await findGuest(cluster(), { name, member: 'n1' });
        }
        await eventually('pings', 10_000, () => {
          assert.match(
            shell(host, 'nft list table bridge count'),
            /0\.5 .* packets [1-9]\d+ .*\n.*0\.6 .* packets 0 /,
          );
          return Promise.resolve();
        });
      } finally {
        for (const pid of pings) process.kill(Number(pid));
        shell(host, 'nft delete table bridge count');
      }
    });

    it('balances a forward across targets on two members, and reserves its listen address exclusively', async () => {
      await muster(`network forward create www shared ${listen} web app=cache -p 443:80 -n shop`);
      for (const want of [new RegExp(`^web ${outside.ipv4}$`), /^cache/])
        await until('outside', listen, 443, want);
      for (const want of [/^web/, /^cache/])
        for (const from of ['watcher', 'web'] as const) await until(from, listen, 443, want);
      await assert.rejects(
        muster(`network forward create mine shared ${listen} rival -p 22 -n other`),
        /taken by another namespace/,
      );
      await assert.rejects(
        muster('network forward create mine shared 203.0.113.11 watcher -n ops'),
        /does not grant it/,
      );
      await muster(`network forward create theirs shared 203.0.113.12 ${cast.db.ipv4} -n other`);
      await untilSays(networkForwards, 'other/theirs', 'Ready', /none of its targets/);
      await until('outside', '203.0.113.12', 5432, /rejected/);
      assert.match(
        await muster(`network trace ${outside.ipv4} ${listen} 443`),
        /shop\/www .* to 10.77.0.11, port 80/,
      );
    });

    it('keeps all rules while musterd is down, and after it starts', async () => {
      const member = cluster().lab.member(1);
      const check = async (): Promise<void> => {
        await until('outside', listen, 443, /^cache/);
        await until('cache', cast.db.ipv4, 5432, /^db/);
        assert.equal(
          (await proberOf('rival').attempt({ address: cast.db.ipv4, port: 5432, protocol: 'tcp' })).fate,
          'rejected',
        );
      };
      await cluster().kill(member);
      await check();
      await cluster().lab.start(member);
      const back = { ...shared, acls: [], description: 'back' };
      await eventually('its next pass', 90_000, () => applyNetwork(cluster(), 'shared', back));
      await check();
    });

    it('leaves out a target that stops, and follows one that moves, with its ACL', async () => {
      await probers.get('web')?.stop();
      await muster('stop web -n shop');
      await untilSays(networkForwards, 'shop/www', 'Ready', /^forwards to cache$/);
      await cluster().apply(
        buildAcl('shop/cache', {
          instanceSelector: { matchLabels: { app: 'cache' } },
          ingress: { rules: [{ action: 'Allow', from: [{ ipBlock: { cidr: '198.51.100.0/24' } }] }] },
        }),
      );
      await probers.get('cache')?.stop();
      await cluster().apply(buildPlayer('cache', [], 'n3'));
      await enterPlayer('cache', 3);
      await eventually('only answers of cache', 30_000, async () => {
        const tries = Array.from({ length: 20 }, () =>
          proberOf('outside').attempt({ address: listen, port: 443, protocol: 'tcp' }),
        );
        for (const { answer, fate } of await Promise.all(tries)) assert.match(answer ?? fate, /^cache/);
      });
      await until('watcher', cast.cache.ipv4, 80, /rejected/);
      await until('rival', listen, 443, /rejected/);
    });

    it('leaves nothing on the hosts when the networks go', async () => {
      for (const player of players) await probers.get(player)?.stop();
      await cluster().kubectl(['delete', 'instances', '--all', '-A']);
      await cluster().kubectl(['delete', 'network', 'shared', 'plain']);
      await eventually('hosts as before', 30_000, async () => {
        assert.equal(await describeHosts(cluster()), hostsBefore);
      });
    });
  });
});
