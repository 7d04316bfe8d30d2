import assert from 'node:assert/strict';
import type { Network } from '../../../src/api/generated/network.ts';
import { instances, networkPorts } from '../../../src/api/generated/resources.ts';
import { musterApiVersion } from '../../../src/api/meta.ts';
import { clusterTimeoutMs, useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { applyImage } from '../../support/workloads/instances.ts';
import {
  addNamespace,
  applyNetwork,
  findGuest,
  launchGuests,
  reaches,
  untilReaches,
  type Guest,
} from '../../support/workloads/networks.ts';

const namespace = 'red';
const fabric: Network['spec'] = {
  type: 'bridge',
  bridge: { mode: 'vxlan' },
  namespaces: ['default', namespace],
};
const plain: Network['spec'] = {
  type: 'bridge',
  ipv4: { address: '10.30.0.1/24' },
  ipv6: { address: 'fd30::1/64' },
};
/** Nobody has allowed it this one, so that nothing of its spec is carried out. */
const forbidden = { type: 'disk', disk: { path: '/x', source: '/etc' } };

describe("long: a tenant's instance that tries to keep revoked network access", function () {
  this.timeout(clusterTimeoutMs);
  const cluster = useTestCluster({ name: 'hostile', members: 2, prepare: applyImage });
  const nic = { network: 'fabric' };
  let [victim, mover, slipper, keeper, router, stranger]: Guest[] & Record<0 | 1 | 2 | 3 | 4 | 5, Guest> =
    [] as never; // launched below

  const patch = ({ name }: Guest, spec: object) =>
    cluster().kubectl([
      'patch',
      'instance',
      name,
      '-n',
      namespace,
      '--type=merge',
      '-p',
      JSON.stringify({ spec }),
    ]);
  const untilCutOff = (from: Guest, to: string) =>
    eventually(`${from.name} cut off`, 20_000, async () => {
      assert(!(await reaches(from, to)));
    });

  before(async () => {
    await addNamespace(cluster(), namespace);
    await applyNetwork(cluster(), 'fabric', fabric);
    await applyNetwork(cluster(), 'plain', { ...plain, unfilteredInstances: ['red/router'] });
    const red = { namespace, member: 'n1' };
    [victim, mover, slipper, keeper, router, stranger] = await launchGuests(cluster(), [
      { name: 'victim', member: 'n2', nic },
      { ...red, name: 'mover', nic },
      { ...red, name: 'slipper', nic },
      { ...red, name: 'keeper', nic },
      { ...red, name: 'router', nic: { network: 'plain' } },
      { ...red, name: 'stranger', nic: { network: 'musterbr0' } },
    ]);
    for (const one of [mover, slipper, keeper]) await untilReaches(one, victim.address);
  });

  it('is disconnected from a network that was removed from its spec, also across a reboot', async () => {
    const { status } = (await cluster().list(networkPorts))[0] ?? assert.fail('no port');
    const eth0 = { nic: { network: 'musterbr0', hwaddr: status?.hwaddr } };
    const hasNic = async (guest: Guest) => (await guest.runOurs('ip', 'link', 'show', 'eth0')).code === 0;
    await patch(mover, { devices: { eth0, forbidden } });
    await eventually('its card gone', 20_000, async () => {
      assert(!(await hasNic(mover)));
    });
    const pidOf = async () => (await cluster().get(instances, 'mover', { namespace })).status?.pid;
    const before = await pidOf();
    await mover.run('reboot -f');
    await eventually('its reboot', 60_000, async () => {
      assert(![before, undefined].includes(await pidOf()));
    });
    const events = await cluster().kubectl([
      'get',
      'events',
      '-n',
      namespace,
      '--field-selector=reason=DeviceDetached',
      '-o=jsonpath={.items[*].count}',
    ]);
    assert.equal(events, '1');
  });

  it('keeps its NIC and address while a profile is missing, but only while the network allows access', async () => {
    const metadata = { name: 'wired', namespace };
    const spec = { devices: { eth0: { type: 'nic', nic } } };
    await cluster().apply({ apiVersion: musterApiVersion, kind: 'Profile', metadata, spec });
    await patch(slipper, { profiles: ['wired'], devices: { eth0: null } });
    await findGuest(cluster(), { name: 'slipper', namespace, member: 'n1' });
    await patch(slipper, { profiles: ['wried'] });
    await patch(keeper, { profiles: ['wried'] });
    await eventually('word of its member', 20_000, async () => {
      const { status } = await cluster().get(instances, 'keeper', { namespace });
      assert.match(JSON.stringify(status?.conditions?.find(({ type }) => type === 'Ready')), /wried/);
    });
    const ports = await cluster().list(networkPorts, { namespace });
    assert(ports.some(({ status }) => status?.ipv4Address === slipper.address));
    for (const one of [slipper, keeper]) await untilReaches(one, victim.address);
    await applyNetwork(cluster(), 'fabric', { ...fabric, namespaces: ['default'] });
    for (const one of [slipper, keeper]) await untilCutOff(one, victim.address);
    await eventually('its ports gone', 20_000, async () => {
      assert.deepEqual(await cluster().list(networkPorts, { namespace }), []);
    });
  });

  it('does not stay unfiltered by asking for an address that it cannot have', async () => {
    await router.run('ip addr add 10.30.0.254/24 dev eth0');
    await untilReaches(router, '-I 10.30.0.254 10.30.0.1');
    await patch(router, { devices: { eth0: { nic: { ipv4Address: '10.31.0.5' } } } });
    await applyNetwork(cluster(), 'plain', plain);
    await untilCutOff(router, '-I 10.30.0.254 10.30.0.1');
  });

  it('cannot send off-link traffic in an IP family for which its network has no subnet', async () => {
    const onHost = async (script: string) =>
      (await cluster().onHost(cluster().lab.member(1), ['sh', '-ec', script])).stdout;
    const count = (hook: string) =>
      `chain ${hook} { type filter hook ${hook} priority 100; ip6 saddr 2001:db8::53 counter; };`;
    await onHost(`nft 'table inet seen { ${['prerouting', 'input', 'forward'].map(count).join(' ')} }'`);
    const gateway =
      /(?<=ether )\S+/.exec(await onHost('ip link show musterbr0'))?.[0] ?? assert.fail('no bridge');
    await stranger.runOurs(
      ...['sh', '-c'],
      `ip addr add 2001:db8::53/64 dev eth0 nodad; ip neigh replace fe80::1 lladdr ${gateway} dev eth0
      ip route add fd30::/64 via fe80::1 dev eth0; for to in fd30::1 fd30::99; do ping -c1 -W1 $to; done`,
    );
    const counts = (await onHost('nft list table inet seen; nft delete table inet seen')).match(
      /(?<=packets )\d+/g,
    );
    assert.deepEqual(
      counts?.map((one) => one !== '0'),
      [true, false, false],
    );
  });
});
