import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import type { Network } from '../../../src/api/generated/network.ts';
import { systemClock as clock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { createCommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import { createHost } from '../../../src/hostagent/host/host.ts';
import {
  buildNic,
  buildNetwork,
  openParentLab,
  ping,
  type ParentLab,
} from '../../support/host/parent-lab.ts';
import { createTestHost, eventually } from '../../support/host/test-host.ts';

/** The host has `wire0`, the bridge `their0` and the unused `spare0`; all lead to one segment, in which somebody has .9. */
describe('host: NICs on a parent', function () {
  this.timeout(90_000);
  const outside = `mt-lan-${process.pid}`;
  const cleanUps: (() => void)[] = [];
  let lab: ParentLab;
  let stock: readonly string[];
  let used: Network[] = [];
  const fromOutside = (script: string): string =>
    lab.run(`nsenter --net=/run/netns/${outside} sh -ec '${script}'`);
  const own = (last: number): string => `ip addr add 10.7.0.${last}/24 dev eth0`;
  async function make(name: string, spec: Network['spec']): Promise<Network> {
    const network = buildNetwork(name, spec);
    used.push(network);
    await lab.keep(network);
    return network;
  }

  before(async () => {
    const test = await createTestHost('parents');
    const broker = createCommandBroker(silentLogger);
    execFileSync('ip', ['netns', 'add', outside]);
    cleanUps.push(
      () => broker.close(),
      () => test.dispose(),
      () => void execFileSync('ip', ['netns', 'delete', outside]),
    );
    const commands = test.inside(broker);
    const host = await createHost({
      commands,
      clock,
      dataDir: test.dataDir,
    });
    lab = await openParentLab(host, { path: test.image, compression: 'xz' }, (script) =>
      test.run('sh', '-ec', script),
    );
    lab.run(`for one in wire port spare; do ip link add \${one}0 mtu 1400 type veth peer name \${one}1 mtu 1400 netns ${outside}; done
      ip link add their0 type bridge; ip link set port0 master their0 up; ip link set their0 up; ip link set wire0 up
      ip addr add 10.7.0.1/24 dev wire0; ip addr add fd07::1/64 dev wire0 nodad
      echo 1 >/proc/sys/net/ipv4/conf/all/arp_ignore`);
    fromOutside(`ip link add lan type bridge; for one in wire1 port1 spare1; do ip link set $one master lan up; done
      ip link set lan up; ip addr add 10.7.0.9/24 dev lan; ip addr add fd07::9/64 dev lan nodad`);
    await lab.start('bare');
    stock = lab.takeStock();
  });

  afterEach('leaves the host as it was', async () => {
    for (const network of used) await lab.remove(network);
    used = [];
    await eventually(lab.takeStock, (seen) => seen.join() === stock.join(), 5_000);
  });

  after(() => {
    for (const cleanUp of cleanUps) cleanUp();
  });

  it('reports a parent interface that is missing or is not a bridge', async () => {
    await assert.rejects(make('none', { type: 'macvlan', parent: 'gone0' }), /has no interface gone0/);
    await assert.rejects(make('flat', { type: 'host-bridge', parent: 'wire0' }), /has no bridge wire0/);
  });

  for (const [type, parent] of [
    ['host-bridge', 'their0'],
    ['macvlan', 'wire0'],
  ] as const) {
    it(`${type}: reaches the parent's LAN with the parent's MTU, and cannot spoof its IP or MAC address`, async () => {
      const nic = buildNic('bare', await make('lan', { type, parent }), { ipv4Address: '10.7.0.20' });
      await lab.plug('bare', nic);
      assert.equal(await lab.inside('bare', `${own(20)}; ${ping('10.7.0.9', '-Mdo -s1372')}`), 'yes');
      assert.match(await lab.inside('bare', 'ip link show eth0'), / mtu 1400 /);
      assert.equal(await lab.inside('bare', `${own(21)}; ${ping('10.7.0.9', '-W0.5 -I 10.7.0.21')}`), 'no');
      const forged = 'ip link set eth0 address 02:00:00:00:00:07';
      assert.equal(await lab.inside('bare', `${forged}; ${ping('10.7.0.9', '-W0.5')}`), 'no');
      await lab.unplug('bare', nic);
    });
  }

  it('host-bridge: no NIC changes the MTU or the MAC address of the bridge', async () => {
    const before = lab.run('ip -o link show their0');
    const nic = buildNic('bare', await make('lan', { type: 'host-bridge', parent: 'their0' }), {
      mtu: 576,
    });
    await lab.plug('bare', nic);
    assert.equal(lab.run('ip -o link show their0'), before);
    await lab.unplug('bare', nic);
  });

  const [onParent, onBridge] = [{ type: 'host-bridge', parent: 'their0' }, { type: 'bridge' }] as const;
  for (const [from, to] of [
    [onParent, onBridge],
    [onBridge, onParent],
  ] as const) {
    it(`${from.type}: keeps the new rules of a NIC that has moved to a ${to.type}`, async () => {
      const former = await make('lan', from);
      await lab.keep(former, buildNic('mover', former));
      const nic = buildNic('mover', await make('inner', to));
      // The pass of the former network comes between the two steps of a start.
      const attachments = await lab.attach(nic);
      await lab.keep(former);
      await lab.plugAttached('bare', nic, attachments);
      await lab.unplug('bare', nic);
    });
  }

  it('host-bridge: refuses a VLAN on a bridge without VLAN filtering', async () => {
    const nic = buildNic('bare', await make('lan', { type: 'host-bridge', parent: 'their0', vlan: 7 }));
    await assert.rejects(lab.plug('bare', nic), /does not keep VLANs apart/);
  });

  it('macvlan: enforces its rate limit, and restores connectivity after a ruleset flush', async () => {
    const network = await make('lan', { type: 'macvlan', parent: 'wire0' });
    const nic = buildNic('bare', network, { ingressLimit: '100kbit' });
    await lab.plug('bare', nic);
    lab.run('nft flush ruleset');
    await lab.keep(network, nic);
    const said = await lab.inside('bare', `${own(22)}; ping -q -c200 -i0.002 -W1 -s1300 10.7.0.9 || true`);
    const received = Number(/(\d+) received/.exec(said)?.[1]);
    assert(received > 10 && received < 150, said);
    await lab.unplug('bare', nic);
  });

  it('macvlan: an unfiltered container gets the interface itself, under a hostile name, and loses it also when it has renamed it', async () => {
    const network = await make('lan', { type: 'macvlan', parent: 'wire0', unfilteredInstances: ['*'] });
    const nic = buildNic('bare', network, { name: `a'$(b)"\`;` });
    await lab.plug('bare', nic);
    await lab.plug('bare', nic);
    const name = `"$(ip -br link show type macvlan | cut -d@ -f1)"`;
    assert.equal(await lab.inside('bare', `echo -n ${name}`), nic.spec.name);
    const rename = `ip link set dev ${name} down; ip link set dev ${name} name eth0 up`;
    assert.equal(await lab.inside('bare', `${rename}; ${own(23)}; ${ping('10.7.0.9')}`), 'yes');
    await lab.unplug('bare', nic);
    assert.equal(await lab.inside('bare', 'ip link show type macvlan'), '');
  });

  it('physical: gives the interface to one instance at a time, also across a reboot, and returns it unchanged', async () => {
    const network = await make('nic', { type: 'physical', parent: 'spare0', unfilteredInstances: ['*'] });
    const nic = buildNic('web', network, { mtu: 1300 });
    await lab.start('web', nic);
    await lab.keep(network, nic);
    assert.equal(await lab.inside('web', `${own(24)}; ${ping('10.7.0.9')}`), 'yes');
    await assert.rejects(lab.plug('bare', buildNic('bare', network)), /another instance may have it/);
    const first = await lab.pidOf('web');
    lab.run(`nsenter -t ${first} -a /bin/busybox reboot -f || true`);
    await eventually(
      () => lab.pidOf('web'),
      (pid) => pid !== first && pid !== 0,
    );
    await eventually(
      () => lab.inside('web', 'ip -o link').catch(String),
      (links) => new RegExp(`eth0.* mtu 1300 .*${nic.spec.hwaddr}`).test(links),
    );
    await lab.inside(
      'web',
      'ip link set eth0 down; ip link set eth0 name wire0 mtu 700 address 02:00:00:00:00:08',
    );
    await lab.kill('web');
  });

  it('physical: refuses an interface that the member uses', async () => {
    for (const [parent, why] of [
      ['wire0', /has an address/],
      ['port0', /is a port of another/],
      ['their0', /type host-bridge/],
    ] as const) {
      const network = await make(`of-${parent}`, { type: 'physical', parent, unfilteredInstances: ['*'] });
      await assert.rejects(lab.plug('bare', buildNic('bare', network)), why);
    }
  });

  it('links a p2p NIC to its member, and routes only its granted subnet', async () => {
    const network = await make('p2p', {
      type: 'p2p',
      grants: [{ instances: ['*'], routes: ['10.8.0.0/24'] }],
    });
    await lab.start('solo', buildNic('solo', network, { ipv4Routes: ['10.8.0.0/28'] }));
    await lab.inside(
      'solo',
      'ip addr add 10.8.0.3/32 dev eth0; ip addr add 10.8.0.99/32 dev eth0; ip link set eth0 up; ip route add default dev eth0',
    );
    lab.run('echo 0 >/proc/sys/net/ipv4/conf/all/arp_ignore');
    await eventually(
      () => lab.run(ping('10.8.0.3', '-I 10.7.0.1')),
      (said) => said === 'yes',
    );
    assert.equal(await lab.inside('solo', ping('10.7.0.1', '-W0.5 -I 10.8.0.99')), 'no');
    lab.run('echo 1 >/proc/sys/net/ipv4/conf/all/arp_ignore');
    await lab.kill('solo');
  });

  it('removes a NIC whose interface outlasts its instance for a moment, with its network', async () => {
    const network = await make('p2p', { type: 'p2p' });
    const nic = buildNic('late', network);
    await lab.keep(network, nic);
    lab.run(
      `ip link add ${nic.spec.id} type bridge; (sleep 1; ip link delete ${nic.spec.id}) >/dev/null 2>&1 &`,
    );
    await lab.remove(network);
    assert.deepEqual(lab.takeStock(), stock);
  });

  describe('routed:', () => {
    const grants = [{ instances: ['*'], routes: ['10.7.0.0/24', '10.8.0.0/24', 'fd07::/64'] }];
    const makeRouted = () => make('near', { type: 'routed', parent: 'wire0', grants });

    it('is reached from the segment over IPv4 and IPv6, also after the parent was down', async () => {
      const network = await makeRouted();
      const nic = buildNic('db', network, {
        ipv4Address: '10.7.0.30',
        ipv6Address: 'fd07::30',
        ipv4Routes: ['10.8.0.0/28'],
      });
      await lab.start('db', nic);
      const reach = () => fromOutside(`ip neigh flush dev lan; ${ping('10.7.0.30')}; ${ping('fd07::30')}`);
      await eventually(reach, (said) => said === 'yesyes');
      const bridge = {
        ...buildNetwork('rival', { type: 'bridge', grants }),
        status: { ipv4Address: '10.9.0.1/24' },
      };
      used.push(bridge);
      await lab.keep(bridge);
      await assert.rejects(
        lab.attach(buildNic('thief', bridge, { ipv4Routes: ['10.8.0.0/28'] })),
        /already has a route to 10.8.0.0\/28/,
      );
      await lab.keep(bridge);
      await lab.inside('db', 'ip addr add 10.8.0.3/32 dev eth0; ip addr add 10.7.0.31/32 dev eth0');
      assert.equal(lab.run(ping('10.8.0.3', '-I 10.7.0.1')), 'yes');
      assert.equal(await lab.inside('db', ping('10.7.0.1', '-W0.5 -I 10.7.0.31')), 'no');
      lab.run('ip link set wire0 down; ip link set wire0 up; ip addr add fd07::1/64 dev wire0 nodad');
      assert.equal(lab.run('ip neigh show proxy'), '');
      await lab.keep(network, nic);
      await eventually(reach, (said) => said === 'yesyes');
      await lab.kill('db');
      await eventually(
        () => lab.run(`ip neigh show proxy; ip -br link | grep ${nic.spec.id} || true`),
        (left) => left === '',
      );
    });

    it('refuses an address that answers on the parent, and the member’s own', async () => {
      // The parent has just been down, and the kernel asks for neighbours only from a link-local address that it has checked.
      await eventually(
        () => lab.run('ip -6 addr show dev wire0 scope link -tentative'),
        (said) => said.includes('fe80:'),
      );
      const network = await makeRouted();
      for (const [nic, why] of [
        [{ ipv4Address: '10.7.0.9' }, /another host on wire0 has this address: 10.7.0.9/],
        [{ ipv6Address: 'fd07::9' }, /another host on wire0 has this address: fd07::9/],
        [{ ipv4Address: '10.7.0.1' }, /is an address of the member/],
      ] as const) {
        const nicInfo = buildNic('bare', network, nic);
        await assert.rejects(lab.plug('bare', nicInfo), why);
      }
    });
  });
});
