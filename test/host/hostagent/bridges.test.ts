import assert from 'node:assert/strict';
import type { Network } from '../../../src/api/generated/network.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { createCommandBroker, type CommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import type { CommandRunner } from '../../../src/hostagent/exec/command.ts';
import { networkInterfaceName } from '../../../src/hostagent/shared/network-names.ts';
import { buildTunnelGuard } from '../../../src/hostagent/ovn/tunnels.ts';
import { buildNetwork } from '../../support/build-objects.ts';
import { describeJoinedBridge } from '../../support/contracts/joined-bridge-contract.ts';
import { eventually } from '../../support/eventually.ts';
import { openBridgeLab, type BridgeLab } from '../../support/host/bridge-lab.ts';

// Asks all DHCPv6 servers of the link for an address and the search list, and prints the first answer in hex.
const solicit = `import socket
s = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
s.bind(("::", 546))
s.settimeout(3)
s.sendto(bytes.fromhex("01000001 0001000a0003000100163e000001 0003000c" + "00" * 12 + "0006000400170018"), ("ff02::1:2", 547, 0, socket.if_nametoindex("eth0")))
print(s.recv(999).hex())`;

describe('host: bridges', () => {
  let broker: CommandBroker;
  before(() => (broker = createCommandBroker(silentLogger)));
  after(() => broker.close());

  describeJoinedBridge(() => broker, 'vxlan', '2001:db8::');
  describeJoinedBridge(() => broker, 'external', '');

  it('leave no file if their deletion is interrupted at its last step', async () => {
    const cutting: CommandRunner = {
      async run(command, signal) {
        const output = await broker.run(command, signal);
        if (command.args.join(' ').endsWith('link delete dev lan')) throw new Error('killed');
        return output;
      },
    };
    using lab = openBridgeLab(cutting, 1);
    const [host = assert.fail()] = lab.hosts;
    const network = buildNetwork('lan', { uid: 'u1', status: { ipv4Address: '10.9.0.1/24' } });
    await host.keep(network);
    await assert.rejects(host.remove(network), /killed/);
    await host.remove(network);
    assert.deepEqual(host.listFiles(), []);
  });

  for (const name of ['default', 'all', 'lan'])
    it(`create an IPv4-only network named ${name}, which ignores router advertisements`, async () => {
      using lab = openBridgeLab(broker, 1);
      const [host = assert.fail()] = lab.hosts;
      const network = buildNetwork(name, { uid: 'u1', status: { ipv4Address: '10.9.0.1/24' } });
      await host.keep(network);
      assert.equal(
        lab.run('m1', `cat /proc/sys/net/ipv6/conf/${networkInterfaceName(name)}/accept_ra`).trim(),
        '0',
      );
      await host.remove(network);
    });

  it('keep their MTU and IPv6 address when a port has a smaller MTU', async () => {
    using lab = openBridgeLab(broker, 1);
    const [host = assert.fail()] = lab.hosts;
    const status = { ipv4Address: '10.9.0.1/24', ipv6Address: 'fd42:9::1/64' };
    const network = buildNetwork('lan', { uid: 'u1', status });
    await host.keep(network);
    lab.run('m1', 'ip link add small mtu 576 type veth peer name peer; ip link set small master lan up');
    assert.match(lab.run('m1', 'ip address show lan'), / mtu 1500 [^]* fd42:9::1\/64 /);
    await host.remove(network);
  });

  it("move a MAC address from a NIC whose reservation was refused to its owner's NIC when that is attached", async () => {
    using lab = openBridgeLab(broker, 1);
    const [host = assert.fail()] = lab.hosts;
    const network = buildNetwork('lan', { uid: 'u1', status: { ipv4Address: '10.9.0.1/24' } });
    const nic = { hwaddr: '00:16:3e:00:00:01', isUnfiltered: false };
    const reaches = (id: string, address: string): boolean =>
      lab.succeeds(id, `ip address replace ${address}/24 dev eth0; ping -c2 -i0.3 -W1 10.9.0.1`);
    await host.keep(network);
    await host.plug(network, { ...nic, id: 'thief', ipv4Address: '10.9.0.6', isRefused: true });
    assert(reaches('thief', '10.9.0.6'));
    await host.plug(network, { ...nic, id: 'owner', ipv4Address: '10.9.0.7' });
    assert.deepEqual([reaches('thief', '10.9.0.6'), reaches('owner', '10.9.0.7')], [false, true]);
    for (const rival of [{ id: 'thief', isRefused: true } as const, { id: 'third' }])
      await assert.rejects(
        host.plug(network, { ...nic, ...rival }),
        /another instance on this member has it/,
      );
    for (const id of ['thief', 'owner']) host.unplug(id);
    await host.remove(network);
  });

  describe('standalone bridges', function () {
    this.bail(true);
    let lab: BridgeLab;
    const status = { ipv4Address: '10.9.0.1/24', ipv6Address: 'fd42:9::1/64' };
    const build = (spec: Partial<Network['spec']>) =>
      buildNetwork('lan', {
        uid: 'u1',
        status,
        spec: { dns: { search: ['corp.example'] }, ...spec, ipv6: { dhcpStateful: true, ...spec.ipv6 } },
      });
    const keep = async (spec: Partial<Network['spec']>) => lab.hosts[0]?.keep(build(spec));
    /** The source that a ping of the NIC has when it reaches the second host; none if it does not. */
    const findSource = (to: string): string | undefined => {
      lab.run(
        'm2',
        'nft "table inet seen; delete table inet seen; table inet seen { set a { type ipv4_addr; flags dynamic; }; set b { type ipv6_addr; flags dynamic; }; chain c { type filter hook input priority 0; icmp type echo-request add @a { ip saddr }; icmpv6 type echo-request add @b { ip6 saddr }; }; }"',
      );
      lab.succeeds('c1', `ping -c2 -i0.3 -W0.5 ${to}`);
      return /elements = \{ (\S+)/.exec(lab.run('m2', 'nft list table inet seen'))?.[1];
    };

    before(async () => {
      lab = openBridgeLab(broker, 2);
      await keep({});
      const name = { name: 'web', namespace: 'shop' };
      await lab.hosts[0]?.plug(build({}), {
        id: 'c1',
        hwaddr: '00:16:3e:00:00:01',
        ipv4Address: '10.9.0.7',
        ipv6Address: 'fd42:9::7',
        isUnfiltered: false,
        name,
      });
    });
    after(() => lab[Symbol.dispose]());

    it('hand out a reserved IPv6 address by DHCPv6, with the resolver and the search domains', async () => {
      const answer = await eventually('answer', 20_000, () =>
        Promise.resolve(lab.run('c1', `python3 -c '${solicit}'`)),
      );
      const inHex = (text: string): string => Buffer.from(text).toString('hex');
      for (const part of [
        `fd420009${'0'.repeat(23)}7`,
        `fd420009${'0'.repeat(23)}1`,
        inHex('shop'),
        inHex('corp'),
      ])
        assert(answer.includes(part), `${part} is not in ${answer}`);
      lab.run(
        'c1',
        'ip addr add 10.9.0.7/24 dev eth0; ip route add default via 10.9.0.1; ip addr add fd42:9::7/64 dev eth0',
      );
      await eventually('router', 20_000, () =>
        Promise.resolve(lab.run('c1', 'ip -6 route | grep "^default.*proto ra"')),
      );
    });

    const cases = [
      { name: 'apply NAT with the address of the member', spec: {}, want: ['192.0.2.1', '2001:db8::1'] },
      {
        name: 'translate to the address that is named',
        spec: { ipv4: { natAddress: '192.0.2.99' }, ipv6: { natAddress: '2001:db8::99' } },
        want: ['192.0.2.99', '2001:db8::99'],
      },
      {
        name: 'route without translation',
        spec: { ipv4: { nat: false }, ipv6: { nat: false } },
        want: ['10.9.0.7', 'fd42:9::7'],
      },
      {
        name: 'route one family and not the other',
        spec: { ipv4: { routing: false } },
        want: [undefined, '2001:db8::1'],
      },
    ];
    for (const { name, spec, want } of cases) {
      it(name, async () => {
        await keep(spec);
        lab.run('m2', 'ip route replace default via 192.0.2.1');
        assert.deepEqual(['192.0.2.2', '2001:db8::2'].map(findSource), want);
      });
    }

    it('let no NIC spoof OVN tunnel traffic to any address of a member', async () => {
      await keep({});
      const count = (port: number) => `udp dport ${port} counter`;
      lab.run('m1', `nft '${buildTunnelGuard(['192.0.2.1', '192.0.2.2']).text}'`);
      lab.run(
        'm2',
        `ip addr add 192.0.2.20/24 dev eth0
        nft 'table inet tunnel { chain c { type filter hook input priority 0; ${count(6080)}; ${count(6081)}; }; }'`,
      );
      const send = (place: string, ports: string) =>
        lab.run(place, `bash -c 'for to in 192.0.2.{2,20}/${ports}; do echo >/dev/udp/$to || true; done'`);
      const expectCounts = (...want: readonly number[]) =>
        eventually('packets', 5_000, () => {
          const found = lab.run('m2', 'nft list table inet tunnel').match(/(?<=packets )\d+/g);
          assert.deepEqual(found?.map(Number), want);
          return Promise.resolve();
        });
      send('c1', '{6081,6080}');
      await expectCounts(2, 0);
      send('m1', '6081');
      await expectCounts(2, 2);
    });

    it('answer DNS queries only from their own NICs', () => {
      const ask = 'timeout 2 busybox nslookup -type=a web.shop.muster 10.9.0.1 | grep 10.9.0.7';
      assert.deepEqual(
        [lab.succeeds('c1', ask), lab.succeeds('m2', 'ping -c1 -W2 10.9.0.1'), lab.succeeds('m2', ask)],
        [true, true, false],
      );
    });
  });
});
