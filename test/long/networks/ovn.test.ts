import assert from 'node:assert/strict';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { runMusterd } from '../../../scripts/lab/member-process.ts';
import { runCommand, tryCommand } from '../../../scripts/lab/run-command.ts';
import { describeNetwork } from '../../../scripts/lab/spec.ts';
import {
  clusters,
  instances,
  members,
  networkPorts,
  networks,
} from '../../../src/api/generated/resources.ts';
import { ovnDatabases, type OvnDatabase } from '../../../src/api/network/ovn.ts';
import { parseKey } from '../../../src/api/resource.ts';
import {
  addNamespace,
  answersPing,
  applyOvnNetwork,
  askNorthbound,
  cutHost,
  enterGuest,
  enterWorld,
  launchGuests,
  ovnFile,
  runIn,
  useOvnCluster,
  waitForDatabases,
  world,
} from '../../support/clusters/ovn-cluster.ts';
import { elapse } from '../../support/elapse.ts';
import { eventually } from '../../support/eventually.ts';
import { addressOf } from '../../support/workloads/instances.ts';
import { waitUntilSettled } from '../../support/workloads/moves.ts';

const names = ['c1', 'c2', 'c3'];
const all = [1, 2, 3];

describe('long: networks of type ovn on three members', function () {
  this.timeout(420_000);
  const cluster = useOvnCluster({
    name: 'ovn',
    members: 3,
    async prepare(started) {
      await applyOvnNetwork(started, 'fabric', {
        ovn: { uplink: 'world' },
        ipv4: { address: '10.201.0.1/24' },
        ipv6: { address: 'fd42:1::1/64' },
        grants: [{ instances: ['default/c3'], routes: ['10.202.0.0/24'] }],
      });
      await launchGuests(
        started,
        all.map((member) => ({
          key: `c${member}`,
          member,
          nic: { network: 'fabric', ...(member === 3 && { ipv4Routes: ['10.202.0.0/24'] }) },
        })),
      );
      await waitForDatabases(started, 3);
    },
  });
  const sh = (key: string, script: string): Promise<string> => {
    const { name, namespace = 'default' } = parseKey(key);
    return cluster().kubectl(['exec', '-n', namespace, name, '--', 'sh', '-ec', script]);
  };
  const address = async (key: string): Promise<string> => {
    const { name, namespace = 'default' } = parseKey(key);
    const ports = await cluster().list(networkPorts, { namespace });
    return ports.find(({ spec }) => spec.instance === name)?.status?.ipv4Address ?? '';
  };
  const reaches = async (key: string, words: string): Promise<boolean> =>
    answersPing(await enterGuest(cluster(), key), words);
  const untilReaches = (key: string, words: string, want = true) =>
    eventually(`${key} ${want ? 'reaching' : 'cut off from'} ${words}`, 40_000, async () =>
      assert.equal(await reaches(key, words), want),
    );
  const patch = (target: string, spec: object) =>
    cluster().kubectl(['patch', ...target.split(' '), '--type=merge', '-p', JSON.stringify({ spec })]);
  const wayOf = async (name: string) => (await cluster().get(networks, name)).status?.ovn;
  const pidOf = async (member: number, daemon: string) =>
    Number(await readFile(ovnFile(cluster().lab.member(member), `${daemon}.pid`), 'utf8'));
  const control = (member: number, daemon: string, ...words: string[]) =>
    runCommand('ovs-appctl', ['-t', ovnFile(cluster().lab.member(member), `${daemon}.ctl`), ...words]);
  const findLeader = async (database: OvnDatabase): Promise<number> => {
    const states = await Promise.all(
      all.map((member) => control(member, database, 'cluster/status', ovnDatabases[database].schema)),
    );
    return states.findIndex((text) => text.includes('Role: leader')) + 1;
  };

  describe('within a network', () => {
    it('lets every pair reach each other by name, over IPv4 and IPv6', async () => {
      for (const name of names) {
        const pings = names.flatMap((other) => [
          `ping -4 -c1 -W3 ${other}`,
          `ping -6 -c1 -W3 ${other}.default.muster | grep fd42:1:`,
        ]);
        await eventually(`answers for ${name}`, 30_000, () =>
          sh(name, ['ip addr | grep "fd42:1:.*global" | grep -v tentative', ...pings].join('\n')),
        );
      }
    });

    it('answers reverse DNS queries', async () => {
      assert.match(await sh('c1', `nslookup ${await address('c2')}`), /name = c2\.default\.muster/);
    });

    it('passes packets of the full MTU, and a stream of TCP', async () => {
      assert.match(await sh('c1', 'ip link show eth0'), /mtu 1442/);
      assert(await reaches('c1', `-Mdo -s1414 ${await address('c2')}`));
      await sh('c2', 'mkdir /www; head -c 4000000 /dev/urandom >/www/noise; httpd -h /www');
      assert.equal(await sh('c1', 'wget -qO- c2/noise | md5sum'), await sh('c2', 'md5sum </www/noise'));
    });

    it("enforces an instance's rate limit", async () => {
      await patch('instance/c3', { devices: { eth0: { nic: { ingressLimit: '8Mbit' } } } });
      await eventually('a slow download', 60_000, async () => {
        const seconds = await sh('c3', 'time -f %e wget -qO/dev/null c2/noise 2>&1');
        assert(Number(seconds) > 3, seconds);
      });
      await patch('instance/c3', { devices: { eth0: { nic: { ingressLimit: null } } } });
    });

    it('blocks spoofed source addresses, unless they are routed to the NIC or it is unfiltered', async () => {
      const c3 = await enterGuest(cluster(), 'c3');
      const target = await address('c1');
      await runIn(c3, 'ip addr add 10.201.0.2/32 dev eth0; ip addr add 10.202.0.5/32 dev lo');
      await untilReaches('c1', '10.202.0.5');
      assert.equal(await reaches('c3', `-I10.201.0.2 ${target}`), false);
      await patch('network/fabric', { unfilteredInstances: ['default/c3'] });
      await untilReaches('c3', `-I10.201.0.2 ${target}`);
      await patch('network/fabric', { unfilteredInstances: null });
      await untilReaches('c3', `-I10.201.0.2 ${target}`, false);
      await runIn(c3, 'ip addr flush dev eth0 to 10.201.0.2');
    });

    it('keeps the address of a container that moves', async () => {
      const before = await address('c3');
      await patch('instance/c3', { placement: { member: 'n2' } });
      assert.equal(addressOf(await waitUntilSettled(cluster(), 'c3', 'n2')), before);
      await untilReaches('c1', before);
      await eventually('the port gone from n3', 20_000, async () =>
        assert.doesNotMatch(
          (await cluster().onHost(cluster().lab.member(3), ['ip', 'link'])).stdout,
          / mo\w{12}:/,
        ),
      );
      await patch('instance/c3', { placement: { member: 'n3' } });
      await waitUntilSettled(cluster(), 'c3', 'n3');
    });

    it('repairs rules that were flushed, a switch that was killed and rows that were changed, and leaves the rows of others', async () => {
      const { lab } = cluster();
      const target = await address('c2');
      await cluster().onHost(lab.member(1), ['nft', 'flush', 'ruleset']);
      process.kill(await pidOf(2, 'vswitchd'), 'SIGKILL');
      await untilReaches('c1', target);
      const port = /\S+-mv\w{12}/.exec(await askNorthbound(lab.member(1), 'show'))?.[0] ?? '';
      await askNorthbound(lab.member(1), 'lsp-del', port, '--', 'ls-add', 'foreign');
      await eventually('the port again', 45_000, () =>
        askNorthbound(lab.member(1), 'lsp-get-addresses', port),
      );
      await askNorthbound(lab.member(1), 'ls-del', 'foreign');
    });

    it('continues while no musterd runs', async () => {
      const { lab } = cluster();
      const c1 = await enterGuest(cluster(), 'c1');
      const target = await address('c2');
      const pids = () =>
        Promise.all(['vswitchd', 'controller', 'northbound', 'northd'].map((daemon) => pidOf(1, daemon)));
      const before = await pids();
      await Promise.all(all.map((index) => cluster().kill(lab.member(index))));
      assert.deepEqual([await answersPing(c1, target), await answersPing(c1, world.ipv4)], [true, true]);
      await Promise.all(all.map((index) => lab.start(lab.member(index))));
      await eventually('a change', 60_000, () => applyOvnNetwork(cluster(), 'closed'));
      assert.deepEqual(await pids(), before);
    });

    it('lets a move continue when the musterd of its target starts again', async () => {
      const target = cluster().lab.member(3);
      await launchGuests(cluster(), [{ key: 'rover', member: 1, nic: { network: 'fabric' } }]);
      await cluster().kill(target);
      await eventually('the wish', 30_000, () => patch('instance rover', { placement: { member: 'n3' } }));
      await cluster().lab.start(target);
      const { result, message } = await eventually(
        'its end',
        120_000,
        async () => (await cluster().get(instances, 'rover')).status?.lastMove ?? assert.fail(),
      );
      await cluster().kubectl(['delete', 'instance/rover']);
      assert.equal(result, 'Moved', message ?? '');
    });
  });

  describe('traffic that leaves an OVN network', () => {
    it('applies SNAT to outbound traffic, with the address of its router', async () => {
      const { ipv4Address, ipv6Address } = (await wayOf('fabric')) ?? {};
      const counted = [
        `ip saddr ${ipv4Address} icmp type echo-request counter`,
        `ip6 saddr ${ipv6Address} icmpv6 type echo-request counter`,
      ];
      await runIn(
        enterWorld(cluster()),
        `nft 'table inet t { chain c { type filter hook input priority 0; ${counted.join('; ')}; }; }'`,
      );
      for (const name of names)
        for (const target of [world.ipv4, world.ipv6]) await untilReaches(name, target);
      assert.doesNotMatch(await runIn(enterWorld(cluster()), 'nft list ruleset'), /packets 0 /);
    });

    it('keeps tenants from reaching or naming each other, until both networks are peers', async () => {
      await cluster().kubectl([
        'patch',
        'network/musterbr0',
        '--type=merge',
        '-p',
        '{"spec":{"ipv4":{"address":"10.200.0.1/24"},"uplink":{"ovnRanges":["10.200.0.200-10.200.0.250"]}}}',
      ]);
      for (const [index, name] of ['red', 'blue'].entries()) {
        await addNamespace(cluster(), name);
        await applyOvnNetwork(cluster(), name, {
          namespaces: [name],
          ovn: { uplink: 'musterbr0' },
          ipv4: { address: `10.21${index}.0.1/24` },
        });
      }
      await launchGuests(cluster(), [
        { key: 'red/a', member: 1, nic: { network: 'red' } },
        { key: 'blue/b', member: 2, nic: { network: 'blue' } },
      ]);
      const hub = `${describeNetwork(cluster().lab.spec)}.1`;
      await untilReaches('red/a', hub);
      // Even where the hosts know the way.
      for (const index of all) {
        for (const [at, name] of ['red', 'blue'].entries())
          await cluster().onHost(cluster().lab.member(index), [
            'ip',
            'route',
            'add',
            `10.21${at}.0.0/24`,
            'via',
            (await wayOf(name))?.ipv4Address ?? '',
          ]);
      }
      const b = await address('blue/b');
      await runIn(
        await enterGuest(cluster(), 'blue/b'),
        `nft 'table inet t { chain c { type filter hook input priority 0; icmp type echo-request counter; }; }'`,
      );
      assert.equal(await reaches('red/a', b), false);
      assert.match(await runIn(await enterGuest(cluster(), 'blue/b'), 'nft list ruleset'), /packets 0 /);
      await assert.rejects(sh('red/a', 'nslookup -type=a b.blue.muster'));
      await patch('network/red', { peers: ['blue'] });
      await elapse(1_000, 'absence');
      assert.equal(await reaches('red/a', b), false);
      await patch('network/blue', { peers: ['red'] });
      await untilReaches('red/a', b);
      await sh('blue/b', 'ping -c1 a.red.muster');
      await patch('network/red', { peers: null });
      await untilReaches('red/a', b, false);
    });

    it('prevents instances from injecting packets into a tunnel', async () => {
      const { lab } = cluster();
      const count = (port: number) => `udp dport ${port} udp length 13 counter`;
      const chain = `type filter hook ingress device eth0 priority 0; ${count(6080)}; ${count(6081)};`;
      const target = lab.member(((await wayOf('red'))?.gateways?.[0] ?? '') === 'n3' ? 2 : 3);
      await cluster().onHost(target, ['nft', `table netdev t { chain c { ${chain} }; }`]);
      await runIn(
        await enterGuest(cluster(), 'red/a'),
        `bash -c 'for port in 6081 6080; do printf hello >/dev/udp/${target.ipAddress}/$port; done'`,
      );
      await eventually('the other packet', 5_000, async () => {
        const { stdout } = await cluster().onHost(target, ['nft', 'list', 'table', 'netdev', 't']);
        assert.deepEqual(stdout.match(/packets \d+/g), ['packets 1', 'packets 0']);
      });
    });

    it('selects as gateways the members that have the chassis role and an uplink', async () => {
      assert.match(JSON.stringify((await cluster().get(networks, 'world')).status), /used by network fabric/);
      const untilGateways = (want: readonly string[]) =>
        eventually(`gateways ${want.join()}`, 30_000, async () =>
          assert.deepEqual((await wayOf('fabric'))?.gateways?.toSorted(), want),
        );
      for (const name of ['n1', 'n2']) await patch(`member/${name}`, { roles: ['ovn-chassis'] });
      await untilGateways(['n1', 'n2']);
      await runIn(enterWorld(cluster()), 'ip link set n1 down');
      await untilGateways(['n2']);
      await untilReaches('c1', world.ipv4);
      await runIn(enterWorld(cluster()), 'ip link set n1 up');
      for (const name of ['n1', 'n2']) await patch(`member/${name}`, { roles: null });
      await untilGateways(['n1', 'n2', 'n3']);
    });
  });

  describe('the OVN databases', () => {
    it("accept no certificate of the cluster's CA, and have backups", async () => {
      const member = cluster().lab.member(1);
      const ask = (key: string, cert: string) =>
        tryCommand('ovsdb-client', [
          '-t5',
          '-p',
          key,
          '-c',
          cert,
          '-C',
          ovnFile(member, 'ca.crt'),
          'list-dbs',
          `ssl:${member.ipAddress}:6641`,
        ]);
      assert.match(
        (await ask(ovnFile(member, 'tls.key'), ovnFile(member, 'tls.crt'))).stdout,
        /OVN_Northbound/,
      );
      const refused = await ask(`${member.dataDirectory}/member.key`, `${member.dataDirectory}/member.crt`);
      assert.match(refused.stderr, /stream_ssl.*SSL_(read|write|connect)/);
      assert.equal(refused.stdout, '');
      assert.match(
        await runCommand('ovsdb-tool', ['db-name', ovnFile(member, 'northbound.backup')]),
        /OVN_Northbound/,
      );
    });

    it('accept writes after their leader is killed', async () => {
      const leader = await findLeader('northbound');
      // Stopped, since its member would start it again.
      const pid = await pidOf(leader, 'northbound');
      process.kill(pid, 'SIGSTOP');
      try {
        const startMs = performance.now();
        await patch('network/fabric', { dns: { domain: 'after' } });
        await eventually('the new name', 60_000, () => sh('c1', 'nslookup -type=a c2.default.after'));
        console.log(`        a change took ${Math.round(performance.now() - startMs)} ms`);
      } finally {
        process.kill(pid, 'SIGKILL');
      }
      await waitForDatabases(cluster(), 3);
    });

    it('are backed up and then upgraded if their schema is older than that of the installed OVN', async () => {
      const { directory, lab } = cluster();
      const member = lab.member(2);
      const client = (verb: string, last: string) =>
        runCommand('ovsdb-client', [
          '--no-leader-only',
          verb,
          `unix:${ovnFile(member, 'northbound.sock')}`,
          last,
        ]);
      const schema = JSON.parse(await readFile('/usr/share/ovn/ovn-nb.ovsschema', 'utf8')) as {
        version: string;
      }; // OVN's own file
      await writeFile(
        `${directory}/old.ovsschema`,
        JSON.stringify({ ...schema, version: '1.0.0', cksum: undefined }),
      );
      // It may be the server that the case before has killed.
      await eventually('the old schema', 60_000, () => client('convert', `${directory}/old.ovsschema`));
      await cluster().kill(member);
      await lab.start(member);
      await eventually('the new schema', 60_000, async () => {
        assert.equal((await client('get-schema-version', 'OVN_Northbound')).trim(), schema.version);
        assert.match(
          await runCommand('ovsdb-tool', ['db-version', ovnFile(member, 'northbound-1.0.0.backup')]),
          /^1\.0\.0/,
        );
      });
    });

    it('get a new CA when its Secret is deleted', async () => {
      const authority = async () => (await cluster().get(clusters, 'cluster')).status?.ovn?.authority;
      const before = await authority();
      await cluster().kubectl(['delete', 'secret', '-n', 'muster-system', 'ovn-authority']);
      await eventually('a new authority', 30_000, async () => assert.notEqual(await authority(), before));
      await patch('network/fabric', { dns: { domain: 'anew' } });
      for (const name of names)
        await eventually('the new name', 90_000, () => sh(name, 'nslookup -type=a c2.default.anew'));
      await waitForDatabases(cluster(), 3);
    });
  });

  describe('when hosts fail', () => {
    it('restores traffic within 4 s after the host of its gateway is killed, which also leads the southbound database', async () => {
      const { lab } = cluster();
      const gateway = Number((await wayOf('fabric'))?.gateways?.[0]?.slice(1));
      const other = (gateway % 3) + 1;
      await eventually('the gateway leading', 150_000, async () => {
        const leader = await findLeader('southbound');
        if (leader === gateway) return;
        // Asked to hand it on, two would do so back and forth. An election is won by chance.
        if (leader !== 0) process.kill(await pidOf(leader, 'southbound'), 'SIGKILL');
        await elapse(8_000, 'pacing');
        assert.fail(`n${leader} has led`);
      });
      await waitForDatabases(cluster(), 3);
      await elapse(3_000, 'fault');
      await untilReaches(`c${other}`, world.ipv4);
      const pinging = runIn(
        await enterGuest(cluster(), `c${other}`),
        `ping -nD -i0.1 -w14 ${world.ipv4} || :`,
      );
      await elapse(1_000, 'fault');
      const repair = await cutHost(cluster(), lab.member(gateway));
      const times = [...(await pinging).matchAll(/^\[([\d.]+)\] \d+ bytes from/gm)].map(([, time]) =>
        Number(time),
      );
      const ends = [...times, Date.now() / 1_000];
      const gap = Math.max(...times.map((time, index) => (ends[index + 1] ?? 0) - time));
      console.log(`        no answer for ${gap.toFixed(1)} s`);
      await repair();
      assert(times.length > 0 && gap < 4, `${gap} s`);
      await eventually('its container again', 120_000, async () =>
        assert(await reaches(`c${gateway}`, world.ipv4)),
      );
      await waitForDatabases(cluster(), 3);
    });

    it('recreates the databases when two of three members have lost their files', async () => {
      const idOf = async () => (await cluster().get(clusters, 'cluster')).status?.ovn?.id;
      const before = await idOf();
      for (const member of [2, 3]) {
        for (const database of ['northbound', 'southbound']) {
          const pid = await pidOf(member, database);
          await rm(ovnFile(cluster().lab.member(member), `databases/${database}.db`));
          process.kill(pid, 'SIGKILL');
        }
      }
      await patch('network/fabric', { dns: { domain: 'founded' } });
      await untilReaches('c1', await address('c2'));
      await eventually('another id', 200_000, async () => assert.notEqual(await idOf(), before));
      await waitForDatabases(cluster(), 3);
      for (const name of ['c1', 'c2'])
        await eventually('the new name', 60_000, () => sh(name, 'ping -4 -c1 -W2 c3.default.founded'));
      await untilReaches('c1', world.ipv4);
    });

    it('replaces a removed database member with a new one', async () => {
      const { lab } = cluster();
      await lab.add(lab.member(4), lab.member(1));
      await cluster().kubectl(['delete', 'instance', 'c3']);
      const { chassis = '' } = (await cluster().get(members, 'n3')).status?.ovn ?? {};
      await cutHost(cluster(), lab.member(3));
      await cluster().kubectl(['annotate', 'member/n3', 'muster.dev/force-removal=true']);
      await cluster().kubectl(['delete', 'member/n3'], { timeoutMs: 120_000 });
      await eventually('the new seat', 120_000, async () => {
        const { databases = [] } = (await cluster().get(clusters, 'cluster')).status?.ovn ?? {};
        assert.deepEqual(databases.map(({ member }) => member).toSorted(), ['n1', 'n2', 'n4']);
      });
      await waitForDatabases(cluster(), 3);
      const shown = await runCommand('ovn-sbctl', [
        '--no-leader-only',
        `--db=unix:${ovnFile(lab.member(4), 'southbound.sock')}`,
        'show',
      ]);
      assert(shown.includes('Chassis n4-') && !shown.includes(chassis), shown);
      await untilReaches('c1', world.ipv4);
      await runMusterd(lab.member(3), ['reset', '--yes', '--data-dir', lab.member(3).dataDirectory]);
      const left = await cluster().onHost(lab.member(3), ['sh', '-c', 'ip link; nft list ruleset']);
      assert.doesNotMatch(left.stdout, /muster_|br-int|ovs-| m[ou]\w{12}:|PROMISC/);
    });
  });
});
