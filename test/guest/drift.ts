import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import type { Instance } from '../../src/api/generated/instance.ts';
import { checkDrift } from '../support/drift/check-drift.ts';
import { listHostFacts } from '../support/drift/host-facts.ts';
import { eventually } from '../support/eventually.ts';
import { useGuestHost } from '../support/guest/guest-host.ts';
import { useGuestMember } from '../support/guest/guest-member.ts';

const guest = useGuestHost();
before(() => {
  guest.run(`modprobe -a veth bridge 8021q macvlan ipvlan ip_gre nf_tables nft_fwd_netdev
    ip link add wire0 up type veth peer name wire1; ip link set wire1 up; ip addr add 192.0.2.1/24 dev wire1
    ip link add their0 up type bridge vlan_filtering 1`);
});
const { dataDir, muster, request } = useGuestMember(guest);
const open = { unfilteredInstances: ['*'] };
const host = {
  dataDirectory: dataDir,
  logFile: '/tmp/log',
  run: (script: string) => Promise.resolve(guest.run(`set +e; ${script}`)),
  getInstance: (name: string) => request<Instance>('GET', `namespaces/default/instances/${name}`),
  listPids: () => Promise.resolve([]),
};

// What these share with the other types, such as their rules, is covered by long/hosts/drift.test.ts.
describe('drift of what needs a kernel module or cgroup v2:', () => {
  const setNic = (nic: object | null) =>
    request('PATCH', 'namespaces/default/instances/web', { spec: { devices: { net0: nic } } });
  const untilAttached = (isWanted: boolean) =>
    eventually('the NIC', 60_000, async () => {
      const { status } = await host.getInstance('web');
      assert.equal(
        readFileSync(`/proc/${status.pid}/net/dev`, 'utf8').includes('net0'),
        isWanted,
        JSON.stringify(status),
      );
    });
  afterEach(async () => {
    await setNic(null);
    await untilAttached(false);
  });
  before(async () => {
    muster('launch busybox web -c limits.memory=64MiB');
    // GRE has a tunnel for each other member, online or not.
    const spec = { address: '192.0.2.2:8443' };
    await request('POST', 'members', {
      apiVersion: 'muster.dev/v1alpha1',
      kind: 'Member',
      metadata: { name: 'n2' },
      spec,
    });
  });

  it('restores the limits of a container', async () => {
    const before = await listHostFacts(host, []);
    assert((await checkDrift(host, { before, guests: ['web'], only: /cgroup/ })).length > 1);
  });

  for (const [name, spec] of Object.entries({
    gre: { type: 'bridge', bridge: { mode: 'gre' }, members: [{ name: 'n1', tunnelAddress: '192.0.2.1' }] },
    tagged: { type: 'host-bridge', parent: 'their0', vlan: 10 },
    macvlan: { type: 'macvlan', parent: 'wire0', vlan: 11 },
    ipvlan: { type: 'ipvlan', parent: 'wire0', vlan: 12, ...open },
    physical: { type: 'physical', parent: 'wire0', vlan: 13, ...open },
  }))
    it(`restores the network ${name} and its NIC`, async () => {
      const before = await listHostFacts(host, []);
      await request('POST', 'networks', {
        apiVersion: 'muster.dev/v1alpha1',
        kind: 'Network',
        metadata: { name },
        spec,
      });
      await setNic({ type: 'nic', nic: { network: name, name: 'net0' } });
      await untilAttached(true);
      const ran = await checkDrift(host, {
        before,
        guests: ['web'],
        only: /\bm[lt][\da-f]{7}|VLAN|^interface gre$/,
      });
      // The VLAN interface of a physical network is inside the container.
      assert.equal(ran.length > 0, name !== 'physical');
      if (spec.parent !== 'wire0') return;
      guest.run('ip link delete wire0; ip link add wire0 up type veth peer name wire1; ip link set wire1 up');
      await untilAttached(true);
      await eventually('a connected instance', 60_000, async () =>
        assert.doesNotMatch(JSON.stringify((await host.getInstance('web')).status), /Disconnected/),
      );
    });
});
