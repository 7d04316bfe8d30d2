import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import type { Network } from '../../src/api/generated/network.ts';
import { useGuestHost } from '../support/guest/guest-host.ts';
import { buildNic, buildNetwork, openParentLab, ping, type ParentLab } from '../support/host/parent-lab.ts';

const guest = useGuestHost();
const open = { unfilteredInstances: ['*'], grants: [{ instances: ['*'], vlans: ['10-20'] }] };

describe('NICs on a parent interface:', () => {
  let lab: ParentLab;
  let stock: readonly string[];
  let used: Network[] = [];

  async function make(name: string, spec: Network['spec']): Promise<Network> {
    const network = buildNetwork(name, spec);
    used.push(network);
    await lab.keep(network);
    return network;
  }

  /** Which of the untagged segment and the VLANs 10 and 20 it reaches. */
  function survey(link: string, last = 5): Promise<string> {
    const tries = [0, 10, 20].map(
      (id) => `ip addr add 10.7.${id}.${last}/24 dev ${link}; ${ping(`10.7.${id}.9`, '-W3')}; echo -n ' '`,
    );
    return lab.inside('one', tries.join('\n'));
  }

  // Behind `wire0` and behind the bridge `their0` somebody has 10.7.VLAN.9, and 10.7.0.9 without a tag.
  before(async () => {
    guest.run(`modprobe -a veth bridge 8021q macvlan ipvlan virtio_net nf_tables nft_fwd_netdev
    ip netns add lan; ip -n lan link add lan type bridge; ip -n lan link set lan up; ip -n lan addr add 10.7.0.9/24 dev lan
    for one in wire port; do ip link add \${one}0 type veth peer name \${one}1 netns lan; ip -n lan link set \${one}1 master lan up; done
    for id in 10 20; do ip -n lan link add link lan name v$id up type vlan id $id; ip -n lan addr add 10.7.$id.9/24 dev v$id; done
    ip netns exec lan sh -c 'echo 1 >/proc/sys/net/ipv4/conf/all/arp_ignore'
    ip link add their0 up type bridge vlan_filtering 1; ip link set port0 master their0 up
    bridge vlan add dev port0 vid 10-20
    ip link set dev "$(ip -br link | awk '/52:54:00:00:00:99/ { print $1 }')" name spare0`);
    lab = await openParentLab(guest.host, guest.image, guest.run);
    await lab.start('one');
    stock = lab.takeStock();
  });

  afterEach('leaves the host as it was', async () => {
    for (const network of used) await lab.remove(network);
    used = [];
    assert.deepEqual(lab.takeStock(), stock);
  });

  for (const [type, parent, more] of [
    ['host-bridge', 'their0', {}],
    ['macvlan', 'wire0', {}],
    ['macvlan', 'wire0', open],
    ['ipvlan', 'wire0', open],
    ['physical', 'wire0', open],
  ] as const) {
    it(`${type}${more === open ? ', unfiltered' : ''}: is in the VLAN of its network and in no other`, async () => {
      const nic = buildNic('one', await make('lan', { type, parent, vlan: 10, ...more }), { name: 'net0' });
      await lab.plug('one', nic);
      assert.equal(await survey('net0'), 'no yes no ');
      await lab.unplug('one', nic);
    });
  }

  it('ipvlan: has the address of its parent', async () => {
    const nic = buildNic('one', await make('lan', { type: 'ipvlan', parent: 'wire0', ...open }), {
      name: 'net0',
    });
    await lab.plug('one', nic);
    assert.equal(await survey('net0', 6), 'yes no no ');
    assert(
      (await lab.inside('one', 'ip link show net0')).includes(
        guest.run('cat /sys/class/net/wire0/address').trim(),
      ),
    );
    await lab.unplug('one', nic);
  });

  it('host-bridge: passes the tags that the NIC names and no others', async () => {
    const network = await make('lan', { type: 'host-bridge', parent: 'their0', ...open });
    const nic = buildNic('one', network, { name: 'net0', vlan: 15, taggedVlans: [20] });
    await lab.plug('one', nic);
    await lab.inside(
      'one',
      'for id in 10 20; do ip link add link net0 name v$id up type vlan id $id; ip addr add 10.7.$id.7/24 dev v$id; done',
    );
    assert.equal(await lab.inside('one', `${ping('10.7.10.9')}; ${ping('10.7.20.9', '-W5')}`), 'noyes');
    await lab.unplug('one', nic);
  });

  it('macvlan: a filtered NIC cannot enter a VLAN by sending tagged frames', async () => {
    const nic = buildNic('one', await make('lan', { type: 'macvlan', parent: 'wire0' }), { name: 'net0' });
    await lab.plug('one', nic);
    const tag = 'ip link add link net0 name v10 up type vlan id 10; ip addr add 10.7.10.8/24 dev v10';
    guest.run('ip -n lan neigh flush all');
    assert.equal(await lab.inside('one', `${tag}; ${ping('10.7.10.9')}`), 'no');
    assert.doesNotMatch(guest.run('ip -n lan neigh'), /10\.7\.10\.8/);
    await lab.unplug('one', nic);
  });

  it('macvlan: NICs share a VLAN interface, which is deleted with the last NIC unless it is the host’s own', async () => {
    const network = await make('lan', { type: 'macvlan', parent: 'wire0', ...open });
    const [first, second, third] = ([10, 10, 20] as const).map((vlan, index) =>
      buildNic('one', network, { name: `net${index}`, vlan }),
    );
    assert(first !== undefined && second !== undefined && third !== undefined);
    guest.run('ip link add link wire0 name own20 type vlan id 20');
    for (const nic of [first, second, third]) await lab.plug('one', nic);
    await lab.unplug('one', first);
    assert.equal(await survey('net1', 11), 'no yes no ');
    await lab.unplug('one', second);
    assert.equal(await survey('net2', 12), 'no no yes ');
    await lab.unplug('one', third);
    guest.run('ip link delete own20');
  });

  it('physical: returns the NIC to the host unchanged, also if the container has replaced it with a fake one', async () => {
    const network = await make('nic', { type: 'physical', parent: 'spare0', ...open });
    const nic = buildNic('two', network, { name: 'net0' });
    await lab.start('two', nic);
    await lab.inside(
      'two',
      `index=$(ip -o link show net0 | cut -d: -f1); ip link set net0 down; ip link set net0 name wire0 mtu 900
    unshare -n sleep 600 >/dev/null 2>&1 & until [ "$(readlink /proc/$!/ns/net)" != "$(readlink /proc/self/ns/net)" ]; do :; done
    echo $! >/tmp/hider; ip link set wire0 netns $!
    ip link add net0 index $index type veth peer name far0 index 900`,
    );
    await assert.rejects(lab.unplug('two', nic), /spare0 has not come back/);
    assert.doesNotMatch(guest.run('ip -br link'), new RegExp(`spare0|${nic.spec.id}`));
    await lab.kill('two');
    guest.run('kill $(cat /tmp/hider)');
    for (let look = 0; look < 30 && !guest.run('ip -br link').includes('spare0'); look += 1) {
      await delay(1_000);
      await lab.keep(network, nic);
    }
  });
});
