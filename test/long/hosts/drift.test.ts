import assert from 'node:assert/strict';
import { stopMember } from '../../../scripts/lab/member-process.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import type { InstanceDeviceNic } from '../../../src/api/generated/instance.ts';
import type { NetworkSpec } from '../../../src/api/generated/network.ts';
import { instances, networks } from '../../../src/api/generated/resources.ts';
import { usePrompt } from '../../support/clients/prompt.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { checkDrift } from '../../support/drift/check-drift.ts';
import { listHostFacts, runOnHost, describeFirstHost } from '../../support/drift/host-facts.ts';
import { eventually } from '../../support/eventually.ts';
import { applyImage, buildInstance, waitUntilReady } from '../../support/workloads/instances.ts';
import { driveMachine, importMachineImage } from '../../support/workloads/machines.ts';
import { applyNetwork } from '../../support/workloads/networks.ts';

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
    { name: 'fan', spec: { bridge: { mode: 'fan' }, ipv4: { address: '100.64.0.1/16' } } },
    {
      name: 'wired',
      spec: { bridge: { mode: 'external' }, members: [{ name: 'n1', externalInterfaces: ['trunk0'] }] },
    },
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
  ipvlan: 'it needs a kernel module: see guest/drift.ts, which also has GRE and VLANs',
  physical: 'only one with a VLAN leaves something on the host: see guest/drift.ts',
  sriov: 'no member can create one',
};

describe('long: drift of every type of network and device', function () {
  this.timeout(20 * 60_000);
  const cluster = useTestCluster({ name: 'drifts', members: 2, prepare: applyImage });
  const { muster } = usePrompt(cluster);
  const host = () => describeFirstHost(cluster());
  const patch = (target: string, spec: object) =>
    cluster().kubectl(['patch', target, '--type=merge', '-p', JSON.stringify({ spec })]);

  /** The host does not have the proxy's address. */
  async function failInstanceStep() {
    const proxy = { listen: 'tcp:192.0.2.99:80', connect: 'tcp:127.0.0.1:80' };
    await patch('instance/guest', { devices: { broken: { type: 'proxy', proxy } } });
    await driveMachine(cluster, 'guest').untilTold(/192\.0\.2\.99/);
  }

  before(async () => {
    for (const member of [1, 2]) await runOnHost(cluster(), 'ip link add br0 up type bridge', member);
    await runOnHost(cluster(), 'ip link add trunk0 up type veth peer name trunk1');
    await muster('launch busybox first --target n1');
    const addresses = ['tcp:127.0.0.1:8080', 'tcp:192.0.2.99:80'];
    await patch('cluster/cluster', {
      hostAccess: [{ instances: ['default/*'], nodes: ['/dev/full'], tpm: true, addresses }],
    });
  });
  afterEach(() => cluster().kubectl(['delete', 'instance', 'guest', '--ignore-not-found']));

  it('restores the limits, mounts and helpers of an instance, and the mount of a pool', async () => {
    const before = await listHostFacts(host(), []);
    await muster('storage create fast btrfs size=300MiB');
    await muster('launch busybox guest --target n1 -c limits.memory=64MiB -c limits.cpu=1 -v data:/mnt/data');
    for (const device of [
      'scratch disk source=tmpfs: path=/mnt/scratch size=4MiB',
      'web proxy listen=tcp:127.0.0.1:8080 connect=tcp:127.0.0.1:80',
      'null unix-char source=/dev/full path=/dev/added',
    ])
      await muster(`config device add guest ${device}`);
    await waitUntilReady(cluster(), ['guest']);
    // A GPU, a USB device and a block device are mounted nodes too.
    const drift = { before, guests: ['guest'], only: /cgroup|mount|^process / };
    const ran = await checkDrift(host(), drift);
    assert(ran.length >= 8, ran.join('\n'));

    const { pid } = (await cluster().get(instances, 'guest')).status;
    await stopMember(cluster().lab.member(1));
    await runOnHost(cluster(), `nsenter -t ${pid} -m -p umount /mnt/data`);
    await cluster().lab.start(cluster().lab.member(1));
    await eventually('the mount that was lost while musterd was stopped', 60_000, () =>
      runOnHost(cluster(), `grep ' /mnt/data ' /proc/${pid}/mounts`),
    );

    await failInstanceStep();
    await checkDrift(host(), { ...drift, only: /memory|mounted .mnt.data|^process /, reporter: 'guest' });
  });

  it('restores or reports the NIC, limits and helpers of a VM', async () => {
    await importMachineImage(cluster());
    const before = await listHostFacts(host(), []);
    await muster('create guest guest --vm --target n1 -c limits.memory=256MiB -v files:/mnt/files');
    await patch('instance/guest', { running: true, devices: { trust: { type: 'tpm' } } });
    await driveMachine(cluster, 'guest').untilReady();
    const ran = await checkDrift(host(), { before, guests: ['guest'], reporter: 'guest' });
    assert(ran.length > 8, ran.join('\n'));
  });

  for (const [type, all] of Object.entries(cases))
    for (const { isEncrypted, name, nic, spec } of typeof all === 'string' ? [] : all)
      it(`restores the ${type} network ${name} and its NIC`, async () => {
        const before = await listHostFacts(host(), []);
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
        assert((await checkDrift(host(), { before })).length > 5);

        await failInstanceStep();
        if (type === 'bridge') {
          const externalInterfaces = ['missing0', ...(spec?.members?.[0].externalInterfaces ?? [])];
          await patch(`network/${name}`, { members: [{ name: 'n1', externalInterfaces }] });
          await eventually('the failing step', 60_000, async () =>
            assert.match(JSON.stringify((await cluster().get(networks, name)).status), /missing0/),
          );
        }
        await checkDrift(host(), { before, reporter: 'guest' });
      });

  it('reports the members and port of an OVN tunnel that drops all packets, or only full-MTU packets', async () => {
    await applyNetwork(cluster(), 'probed', { type: 'ovn' });
    for (const [rule, wanted] of [
      ['udp dport 6081 drop', /tunnel from n1 to n2 does not work: .* UDP port 6081/],
      ['udp dport 6081 meta length 1500 drop', /packets of 1442 bytes are lost/],
      ['accept', /created on 2 members/],
    ] as const) {
      const chain = `chain wire { type filter hook ingress device eth0 priority -1000; ${rule}; }`;
      await runOnHost(
        cluster(),
        `nft 'table netdev host; flush table netdev host; table netdev host { ${chain}; }'`,
        2,
      );
      await eventually('the status of the network', 90_000, async () =>
        assert.match(
          findCondition((await cluster().get(networks, 'probed')).status, 'Ready').message,
          wanted,
        ),
      );
    }
  });
});
