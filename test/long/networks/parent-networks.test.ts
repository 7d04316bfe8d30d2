import assert from 'node:assert/strict';
import type { Network } from '../../../src/api/generated/network.ts';
import { instances } from '../../../src/api/generated/resources.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { applyImage, buildInstance } from '../../support/workloads/instances.ts';
import { bootMs, driveMachine, importMachineImage } from '../../support/workloads/machines.ts';
import { waitUntilSettled } from '../../support/workloads/moves.ts';
import {
  applyNetwork,
  describeHosts,
  findGuest,
  launchGuests,
  untilReaches,
} from '../../support/workloads/networks.ts';

/** The parent is the interface by which the members reach each other. n3 has no instances, and looks on from the segment. */
describe('long: networks on the members’ own interfaces', function () {
  this.timeout(30 * 60_000);
  const cluster = useTestCluster({ name: 'parents', members: 3, prepare: applyImage });
  const on = async (member: number, script: string): Promise<string> => {
    const { code, stdout, stderr } = await cluster().onHost(cluster().lab.member(member), [
      'sh',
      '-ec',
      script,
    ]);
    assert.equal(code, 0, stdout + stderr);
    return stdout;
  };
  const addressOn = (last: number): string => cluster().lab.member(1).ipAddress.replace(/\d+$/, `${last}`);
  const untilSeen = (address: string) =>
    eventually(`answer of ${address}`, 90_000, () => on(3, `ping -c1 -W1 ${address}`));
  const patch = (kind: string, name: string, spec: object) =>
    cluster().kubectl(['patch', kind, name, '--type=merge', '-p', JSON.stringify({ spec })]);
  const untilSays = (name: string, words: RegExp) =>
    eventually(`word of ${name}`, 90_000, async () => {
      assert.match(JSON.stringify((await cluster().get(instances, name)).status), words);
    });
  const nicInfo = (network: string, more: object = {}) =>
    ({ type: 'nic', nic: { network, ...more } }) as const;
  const describeAll = async (): Promise<string> => {
    const script = (member: number) =>
      `ip neigh show proxy; ip -br link | awk '{ print $1, $3 }' | sort; ls ${cluster().lab.member(member).dataDirectory}/ports`;
    return [await describeHosts(cluster()), await on(1, script(1)), await on(2, script(2))].join('\n');
  };
  let routed: Network['spec'];

  before(async () => {
    routed = {
      type: 'routed',
      parent: 'eth0',
      grants: [{ instances: ['*'], routes: [`${addressOn(200)}/29`, 'fd95::/64'] }],
    };
    for (const member of [1, 2, 3]) await on(member, `ip addr add fd95::${member}/64 dev eth0 nodad`);
  });

  it('skips members without a parent, and moves an instance once its target has one', async () => {
    const { status } = await applyNetwork(cluster(), 'lan', {
      type: 'macvlan',
      members: [{ name: 'n2', parent: 'eth0' }],
    });
    assert.equal(status?.ipv4Address, undefined);
    await cluster().apply(buildInstance('web', { devices: { eth0: nicInfo('lan') } }));
    const ownAddress = `${addressOn(100)}/24`;
    await findGuest(cluster(), { name: 'web', member: 'n2', ownAddress });
    await untilSeen(addressOn(100));
    await patch('instance', 'web', { placement: { member: 'n1' } });
    await untilSays('web', /has not created network lan/);
    await runMuster(cluster(), ['network', 'set', 'lan', 'parent=eth0', '--target', 'n1']);
    await untilReaches(
      await findGuest(cluster(), { name: 'web', member: 'n1', ownAddress }),
      cluster().lab.member(3).ipAddress,
    );
    await cluster().kubectl(['delete', 'instance', 'web']);
  });

  it("routes addresses to the container's new member, and only while they are granted", async () => {
    await applyNetwork(cluster(), 'near', routed);
    const nic = { network: 'near', ipv4Address: addressOn(201), ipv6Address: 'fd95::201' };
    await launchGuests(cluster(), [{ name: 'db', member: 'n1', nic }]);
    for (const address of [nic.ipv4Address, nic.ipv6Address]) await untilSeen(address);
    await patch('instance', 'db', { placement: { member: 'n2' } });
    const db = await findGuest(cluster(), { name: 'db', member: 'n2' });
    for (const address of [nic.ipv4Address, nic.ipv6Address]) await untilSeen(address);
    await on(2, 'ip neigh delete proxy fd95::201 dev eth0');
    await eventually('the lost entry', 30_000, async () =>
      assert.match(await on(2, 'ip neigh show proxy'), /fd95::201/),
    );
    await patch('network', 'near', { grants: [] });
    await untilSays('db', /does not grant it the address/);
    assert.doesNotMatch((await db.run('ip link')).stdout + (await on(2, 'ip neigh show proxy')), /eth0/);
    await cluster().kubectl(['delete', 'instance', 'db']);
  });

  it('lets members read the BGP passwords, and doctor report sessions and firewalls', async () => {
    const metadata = { name: 'bgp-passwords', namespace: 'muster-system' };
    await cluster().apply({ apiVersion: 'v1', kind: 'Secret', metadata, stringData: { top: 'sesame' } });
    await on(1, 'iptables-nft -P FORWARD DROP');
    const peers = [
      { address: cluster().lab.member(3).ipAddress, asn: 65_001, passwordKey: 'top', members: ['n2'] },
    ];
    await applyNetwork(cluster(), 'told', { type: 'bridge', bgp: { asn: 65_000, peers } });
    await eventually('word of the doctor', 150_000, async () => {
      const said = await runMuster(cluster(), ['doctor']).catch(String);
      assert.match(said, /network told +on n1 a firewall blocks its traffic\n.*iptables -I FORWARD -i told/);
      assert.match(said, /network told +on n2 there is no BGP session with .*\n.*port 179/);
    });
    await on(1, 'nft delete table ip filter');
    await cluster().kubectl(['delete', 'network', 'told']);
  });

  it('puts a VM on a macvlan and routes to it, also after a live move', async () => {
    await runMuster(cluster(), ['network', 'create', 'wide', '--type', 'macvlan', 'parent=eth0']);
    await applyNetwork(cluster(), 'near', routed);
    await importMachineImage(cluster());
    const vm = driveMachine(cluster, 'vm');
    const beside = 'fd95::110';
    const behind = addressOn(202);
    await cluster().apply(
      buildInstance('vm', {
        type: 'virtual-machine',
        image: 'guest',
        resources: { memory: '256MiB' },
        migration: { stateful: true, maxPauseMilliseconds: 120_000 },
        placement: { member: 'n1' },
        devices: { eth0: nicInfo('wide'), eth1: nicInfo('near', { ipv4Address: behind }) },
      }),
    );
    await eventually('its agent', bootMs, () => vm.sh('true'));
    await vm.sh(`ip addr add ${beside}/64 dev eth0; ip link set eth0 up; ip link set eth1 up; ip addr add ${behind}/32 dev eth1
      ip route add default via 169.254.0.1 dev eth1 onlink
      head -c 2000000 /dev/zero >/tmp/large; httpd -p 80 -h /tmp`);
    const fetchFrom = (host: string) =>
      eventually(`a file of ${host}`, 120_000, async () => {
        assert.equal(await on(3, `timeout 30 busybox wget -qO- http://${host}/large | wc -c`), '2000000\n');
      });
    for (const host of [`[${beside}]`, behind]) await fetchFrom(host);
    await vm.patch({ placement: { member: 'n2' } });
    await waitUntilSettled(cluster(), 'vm', 'n2');
    for (const host of [`[${beside}]`, behind]) await fetchFrom(host);
    await cluster().kubectl(['delete', 'instance', 'vm']);
    await eventually('the end of its cards', 60_000, async () =>
      assert.doesNotMatch(await describeAll(), /\bm[mv][0-9a-f]{12}/),
    );
  });
});
