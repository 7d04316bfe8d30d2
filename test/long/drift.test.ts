import assert from 'node:assert/strict';
import type { InstanceDeviceNic } from '../../src/api/generated/instance.ts';
import type { NetworkSpec } from '../../src/api/generated/network.ts';
import { usePrompt } from '../support/clients/prompt.ts';
import { useTestCluster } from '../support/cluster.ts';
import { checkDrift } from '../support/drift/check-drift.ts';
import { listHostFacts, runOnHost } from '../support/drift/host-facts.ts';
import { eventually } from '../support/eventually.ts';
import { applyImage, buildInstance, waitUntilReady } from '../support/workloads/instances.ts';
import { applyNetwork } from '../support/workloads/networks.ts';

interface Case {
  readonly name: string;
  readonly spec?: Partial<NetworkSpec>;
  readonly nic?: Partial<InstanceDeviceNic>;
  readonly isEncrypted?: true;
}

const grants = [{ instances: ['*'], routes: ['203.0.113.0/24', 'fd95::/48'] }];
const vxlan = { bridge: { mode: 'vxlan' } } as const;

/** The type makes a new type of network need a case, or a reason why it has none. */
const cases: Readonly<Record<NetworkSpec['type'], readonly Case[] | string>> = {
  bridge: [
    { name: 'plain', spec: { grants }, nic: { isolated: true, ipv4Routes: ['203.0.113.64/28'] } },
    { name: 'vxlan', spec: vxlan },
    { name: 'secret', spec: vxlan, isEncrypted: true },
  ],
  'host-bridge': [{ name: 'lan', spec: { parent: 'br0' }, nic: { isolated: true } }],
  macvlan: [{ name: 'beside', spec: { parent: 'eth0' } }],
  routed: [
    {
      name: 'near',
      spec: { parent: 'eth0', grants },
      nic: { ipv4Address: '203.0.113.5', ipv6Address: 'fd95::5' },
    },
  ],
  p2p: [{ name: 'wire', spec: { grants }, nic: { ipv4Routes: ['203.0.113.128/28'] } }],
  ovn: [{ name: 'virtual' }],
  ipvlan: 'its NIC is inside the container, and leaves nothing on the host',
  physical: 'its NIC is inside the container, and leaves nothing on the host',
  sriov: 'no member can create one',
};

describe('long: drift of every type of network and device', function () {
  this.timeout(20 * 60_000);
  const cluster = useTestCluster({ name: 'drifts', subnet: 119, members: 2, prepare: applyImage });
  const { muster } = usePrompt(cluster);

  before(async () => {
    for (const member of [1, 2]) await runOnHost(cluster(), 'ip link add br0 up type bridge', member);
    await muster('launch busybox first --target n1');
  });
  afterEach(() => cluster().kubectl(['delete', 'instance', 'guest', '--ignore-not-found']));

  it('restores the limits, mounts and helpers of an instance, and the mount of a pool', async () => {
    const before = await listHostFacts(cluster(), []);
    const hostAccess = [
      { instances: ['default/*'], nodes: ['/dev/full'], addresses: ['tcp:127.0.0.1:8080'] },
    ];
    await cluster().kubectl([
      'patch',
      'cluster',
      'cluster',
      '--type=merge',
      '-p',
      JSON.stringify({ spec: { hostAccess } }),
    ]);
    await muster('storage create fast btrfs size=300MiB');
    await muster('launch busybox guest --target n1 -c limits.memory=64MiB -c limits.cpu=1 -v data:/mnt/data');
    for (const device of [
      'scratch disk source=tmpfs: path=/mnt/scratch size=4MiB',
      'web proxy listen=tcp:127.0.0.1:8080 connect=tcp:127.0.0.1:80',
      'null unix-char source=/dev/full path=/dev/added',
    ])
      await muster(`config device add guest ${device}`);
    await waitUntilReady(cluster(), ['guest']);
    const ran = await checkDrift(cluster(), { before, guests: ['guest'], only: /cgroup|mount|^process / });
    assert(ran.length >= 8, ran.join('\n'));
  });

  for (const [type, all] of Object.entries(cases))
    for (const { isEncrypted, name, nic, spec } of typeof all === 'string' ? [] : all)
      it(`restores the ${type} network ${name} and its NIC`, async () => {
        const before = await listHostFacts(cluster(), []);
        await using cleanup = new AsyncDisposableStack();
        if (isEncrypted) {
          await muster('cluster set cluster.tunnel_encryption=wireguard');
          cleanup.defer(async () => {
            await muster('cluster unset cluster.tunnel_encryption');
          });
          await eventually('WireGuard', 60_000, () => runOnHost(cluster(), 'ip link | grep muster_wg'));
        }
        await applyNetwork(cluster(), name, { type: type as NetworkSpec['type'], ...spec });
        cleanup.defer(async () => {
          await cluster().kubectl(['delete', '--ignore-not-found', 'instance/guest', `network/${name}`]);
        });
        await cluster().apply(
          buildInstance('guest', {
            placement: { member: 'n1' },
            devices: { eth0: { type: 'nic', nic: { network: name, ...nic } } },
          }),
        );
        await waitUntilReady(cluster(), ['guest']);
        assert((await checkDrift(cluster(), { before })).length > 5);
      });
});
