import assert from 'node:assert/strict';
import { findCondition } from '../../src/api/conditions.ts';
import type { Network } from '../../src/api/generated/network.ts';
import { instances, networkPorts, networks } from '../../src/api/generated/resources.ts';
import { runMuster } from '../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { applyImage } from '../support/workloads/instances.ts';
import {
  addNamespace,
  applyNetwork,
  buildGuest,
  describeHosts,
  findGuest,
  launchGuests,
  reaches,
  untilReaches,
  type Guest,
} from '../support/workloads/networks.ts';

const fabric: Network['spec'] = {
  type: 'bridge',
  bridge: { mode: 'vxlan' },
  ipv6: { address: 'auto' },
  namespaces: ['default'],
  grants: [{ instances: ['default/c'], routes: ['198.18.7.0/24', '2001:db8:7::/64'] }],
};
const red: Network['spec'] = { type: 'bridge', bridge: { mode: 'fan' }, namespaces: ['red'] };

// A broadcast frame inside a packet of the tunnel: it asks who has an address, in the name of another.
const inject = `import socket, struct, sys
member, vni, said, asked = sys.argv[1:]
mac = bytes.fromhex('020000000bad')
arp = struct.pack('!HHBBH', 1, 0x800, 6, 4, 1) + mac + socket.inet_aton(said) + bytes(6) + socket.inet_aton(asked)
socket.socket(type=socket.SOCK_DGRAM).sendto(struct.pack('!II', 8 << 24, int(vni) << 8) + b'\\xff' * 6 + mac + b'\\x08\\x06' + arp, (member, 4789))`;

describe('cluster: bridges that span the members', function () {
  this.timeout(clusterTimeoutMs);
  this.bail(true); // each goes on where the one before it ended
  const cluster = useTestCluster({ name: 'joined', members: 3, prepare: applyImage });
  const nic = { network: 'fabric' };
  let [a, b, c, foe]: Guest[] & Record<0 | 1 | 2 | 3, Guest> = [] as never; // launched by the tests
  let hostsBefore = '';

  const muster = (words: string) => runMuster(cluster(), words.split(' '));
  const portOf = async (name: string) =>
    (await cluster().list(networkPorts)).find(({ spec }) => spec.instance === name) ??
    assert.fail(`${name} has no port`);
  const untilSays = (name: string, namespace: string, words: RegExp) =>
    eventually(`word of ${name}`, 30_000, async () => {
      const { status } = await cluster().get(instances, name, { namespace });
      assert.match(findCondition(status, 'Ready')?.message ?? '', words);
    });

  it('leaves an instance its address when its bridge comes to span the members', async () => {
    hostsBefore = await describeHosts(cluster());
    await applyNetwork(cluster(), 'fabric', { ...fabric, bridge: {} });
    [a] = await launchGuests(cluster(), [{ name: 'a', member: 'n1', nic }]);
    assert.match(
      await muster('network list-leases fabric'),
      new RegExp(`default/a +eth0 .* ${a.address} .* n1`),
    );
    await muster('network set fabric bridge.mode=vxlan');
    await applyNetwork(cluster(), 'fabric', fabric);
    await eventually('its port', 20_000, async () => {
      assert.equal((await portOf('a')).status?.ipv4Address, a.address);
    });
    await eventually('the MTU of the tunnel', 20_000, async () => {
      assert.match((await a.run('ip link show eth0')).stdout, /mtu 1450/);
    });
    assert.match((await a.run('ip address show eth0')).stdout, new RegExp(`inet ${a.address}/`));
  });

  it('lets every pair on three members reach each other by name, in both families', async () => {
    const routes = { ipv4Routes: ['198.18.7.0/24'], ipv6Routes: ['2001:db8:7::/64'] };
    [b, c] = await launchGuests(cluster(), [
      { name: 'b', member: 'n2', nic },
      { name: 'c', member: 'n3', nic: { ...nic, ...routes } },
    ]);
    // The gateway has another MAC address now, which it would find out within a minute.
    await a.run('ip neigh flush all');
    for (const from of [a, b, c])
      for (const to of [a, b, c])
        for (const family of ['-4', '-6']) await untilReaches(from, `${family} ${to.name}`);
    assert.match((await b.run(`nslookup ${c.address}`)).stdout, /c\.default\.muster/);
  });

  it('passes packets of its reported MTU, with each member as the gateway of its own instances', async () => {
    assert.match((await b.run('ip link show eth0')).stdout, /mtu 1450/);
    assert.equal((await b.runOurs('ping', '-c1', '-W3', '-Mdo', '-s1422', c.address)).code, 0);
    const { ipv4Address = '', nodes = [] } = (await cluster().get(networks, 'fabric')).status ?? {};
    await untilReaches(b, cluster().lab.member(3).ipAddress);
    const { stdout } = await b.run(`arping -b -c2 -I eth0 ${ipv4Address.replace(/\/.*/, '')}`);
    assert.deepEqual([...new Set(stdout.match(/(?<=\[).*(?=\])/g))], [nodes[1]?.hwaddr]);
  });

  it('lets each member reach all instances, and each instance the subnets behind another', async () => {
    const { ipv4Address = '', ipv6Address = '' } = (await portOf('c')).status ?? {};
    for (const address of [ipv4Address, ipv6Address])
      assert.equal(
        (await cluster().onHost(cluster().lab.member(1), ['ping', '-c1', '-W5', address])).code,
        0,
        address,
      );
    await c.run('ip addr add 198.18.7.9/32 dev lo; ip addr add 2001:db8:7::9/128 dev lo');
    for (const address of ['198.18.7.9', '2001:db8:7::9']) await untilReaches(b, address);
  });

  it('shows the address allocations, and the traffic counters of each member', async () => {
    assert.match(
      await muster('network list-leases fabric'),
      new RegExp(`default/c +eth0 .* ${c.address} .* n3`),
    );
    assert.match(await muster('network info fabric'), /n3 +Created +10\.[\d.]+ +10\.[\d.]+ +[\d.]+MB/);
    await assert.rejects(muster('network delete fabric'), /is used by Instance default\/a/);
  });

  it('keeps the addresses of an instance that moves, which is reached at once', async () => {
    const before = await portOf('b');
    await cluster().apply(buildGuest({ name: 'b', member: 'n3', nic }));
    b = await findGuest(cluster(), { name: 'b', member: 'n3' });
    const after = await portOf('b');
    assert.deepEqual(
      [after.spec.member, b.address, after.status?.ipv6Address],
      ['n3', before.status?.ipv4Address, before.status?.ipv6Address],
    );
    await untilReaches(a, b.address, 5_000);
  });

  it('does not allocate an address that an instance on another member uses', async () => {
    await cluster().apply(
      buildGuest({ name: 'thief', member: 'n2', nic: { ...nic, ipv4Address: a.address } }),
    );
    await untilSays('thief', 'default', /belongs to another instance/);
    await cluster().kubectl(['delete', 'instance', 'thief']);
  });

  it('isolates a private network from a tenant on a fan network: no attachment, traffic, DNS or injected packets', async () => {
    await addNamespace(cluster(), 'red');
    await applyNetwork(cluster(), 'red', red);
    await cluster().apply(buildGuest({ name: 'guest', namespace: 'red', member: 'n2', nic }));
    await untilSays('guest', 'red', /fabric is not available to namespace red/);
    [foe] = await launchGuests(cluster(), [
      { name: 'foe', namespace: 'red', member: 'n1', nic: { network: 'red' } },
    ]);
    const n1 = cluster().lab.member(1);
    const n3 = cluster().lab.member(3);
    assert.equal(foe.address.replace(/\.\d+$/, ''), `240.${n1.ipAddress.split('.').slice(2).join('.')}`);
    await untilReaches(foe, n3.ipAddress);
    const { ipv4Address = '', tunnelId = 0 } = (await cluster().get(networks, 'fabric')).status ?? {};
    const gateway = ipv4Address.replace(/\/.*/, '');
    const tries = [reaches(foe, a.address), reaches(foe, c.address), reaches(a, foe.address)];
    for (const server of ['', gateway])
      tries.push(
        foe
          .run(`timeout 2 nslookup a.default.muster ${server}`)
          .then(({ stdout }) => stdout.includes(a.address)),
      );
    assert.deepEqual(await Promise.all(tries), [false, false, false, false, false]);

    const said = gateway.replace(/1$/, '2');
    const send = (to: string, victim: Guest) => [
      'python3',
      '-c',
      inject,
      to,
      `${tunnelId}`,
      said,
      victim.address,
    ];
    const isPoisoned = async (victim: Guest) =>
      (await victim.run('sleep 0.3; ip neigh')).stdout.includes('0b:ad');
    await foe.runOurs(...send(n1.ipAddress, a));
    await foe.runOurs(...send(n3.ipAddress, c));
    assert.deepEqual([await isPoisoned(a), await isPoisoned(c)], [false, false]);
    await cluster().onHost(n1, send(n3.ipAddress, c));
    assert(await isPoisoned(c), 'the same packet of a member did not arrive either');
  });

  it('routes between two networks without NAT once each lists the other as a peer', async () => {
    await applyNetwork(cluster(), 'red', { ...red, peers: ['fabric'] });
    assert.equal(await reaches(foe, c.address), false);
    await applyNetwork(cluster(), 'fabric', { ...fabric, peers: ['red'] });
    await untilReaches(foe, '-4 c.default.muster');
    const listening = c.runOurs('timeout', '10', 'tcpdump', '-nc1', '-ieth0', 'icmp[0]=8');
    await foe.run(`ping -c3 ${c.address}`);
    assert((await listening).stdout.includes(`${foe.address} > `));
  });

  it('disconnects running instances at once when their namespace loses the network', async () => {
    await applyNetwork(cluster(), 'red', { ...red, namespaces: ['nobody'] });
    assert.equal(await reaches(foe, '240.0.0.1'), false);
  });

  it('detaches a NIC from a revoked network even if a missing profile hides the NIC in the spec', async () => {
    const hasNic = async () => (await foe.runOurs('ip', 'link', 'show', 'eth0')).code === 0;
    assert.equal(await hasNic(), true);
    const patch = JSON.stringify({ spec: { profiles: ['missing'], devices: { eth0: null } } });
    await cluster().kubectl(['-n', 'red', 'patch', 'instance', 'foe', '--type=merge', '-p', patch]);
    await eventually('its end', 30_000, async () => assert.equal(await hasNic(), false));
  });

  it('carries on while no musterd runs on a member, and repairs a tunnel that was deleted meanwhile', async () => {
    const n3 = cluster().lab.member(3);
    await cluster().kill(n3);
    await untilReaches(c, '-4 a');
    await cluster().onHost(n3, [
      'sh',
      '-c',
      'ip -o link show master fabric type vxlan | cut -d: -f2 | xargs ip link delete',
    ]);
    assert.equal(await reaches(c, a.address), false);
    await cluster().lab.start(n3);
    await untilReaches(c, a.address, 60_000);
  });

  it('leaves nothing on the hosts, and no port', async () => {
    await cluster().kubectl(['delete', 'instances', '--all', '--all-namespaces']);
    await cluster().kubectl(['delete', 'networks', 'fabric', 'red']);
    assert.equal(await describeHosts(cluster()), hostsBefore);
    assert.deepEqual(await cluster().list(networkPorts), []);
  });
});
