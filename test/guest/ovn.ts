import assert from 'node:assert/strict';
import type { NetworkPort } from '../../src/api/generated/network-port.ts';
import { formatRemote, ovnDatabases, type OvnCredentials } from '../../src/api/network/ovn.ts';
import { systemClock as clock } from '../../src/base/clock.ts';
import { writeRows } from '../../src/controllers/ovn/northbound.ts';
import { connectToLeader } from '../../src/controllers/ovn/ovsdb-connection.ts';
import type { CommandRunner } from '../../src/hostagent/exec/command.ts';
import { buildNetworkSpec } from '../../src/hostagent/network/build-network-spec.ts';
import { createOvnDriver } from '../../src/hostagent/network/ovn/ovn-driver.ts';
import { ensureTlsFiles } from '../../src/hostagent/ovn/credentials.ts';
import { reconcileDatabases } from '../../src/hostagent/ovn/databases.ts';
import { OvnHost } from '../../src/hostagent/ovn/ovn-host.ts';
import { ovnSigner } from '../../src/membership/pki/ovn-signer.ts';
import { renderCluster } from '../../src/reconcilers/ovn/render-cluster.ts';
import { buildMember, buildNetwork, neverAborted as signal } from '../support/build-objects.ts';
import { eventually } from '../support/eventually.ts';
import { useGuestHost } from '../support/guest/guest-host.ts';

// Needs two CPUs: run it by its file in test/long/.
const guest = useGuestHost();
const uplink = { ipv4Gateway: '198.51.100.1/24', ovnRanges: ['198.51.100.9-198.51.100.9'] };
const fabric = buildNetwork('fabric', {
  uid: 'f',
  spec: { type: 'ovn', ovn: { uplink: 'world' } },
  status: { ipv4Address: '10.1.0.1/24' },
});
const networks = [fabric, buildNetwork('world', { spec: { type: 'physical', uplink } })];
const addresses = ['192.0.2.1', '192.0.2.2'];

/** Host 1 is the guest itself, with the Open vSwitch of its packages. Host 2 is a network namespace, and has the databases. */
function openHost(number: 1 | 2) {
  const enter = number === 1 ? ['env'] : ['nsenter', '--net=/run/netns/h2'];
  const [program = '', ...first] = enter;
  const commands: CommandRunner = {
    run: (command, until) =>
      guest.host.commands.run(
        { ...command, program, args: [...first, command.program, ...command.args] },
        until,
      ),
  };
  const ovn = new OvnHost({ commands, clock, directory: `/tmp/h${number}/ovn` });
  const driver = createOvnDriver({
    ovn,
    directory: `/tmp/h${number}/networks`,
    portsDirectory: `/tmp/h${number}/ports`,
  });
  const nic = { id: `mv00000000000${number}`, hwaddr: `02:00:00:00:00:0${number}`, isUnfiltered: false };
  return {
    number,
    ovn,
    driver,
    nic,
    name: `h${number}`,
    run: (script: string) => guest.run(`${enter.join(' ')} sh -ec '${script}'`),
  };
}

describe('OVN with the datapath of the kernel', function () {
  this.bail(true);
  const hosts = [openHost(2), openHost(1)] as const;
  const spec = buildNetworkSpec(fabric, '');
  const members = new Map<string, ReturnType<typeof buildMember>>();
  let credentials: OvnCredentials;

  async function keep({ name, number, ovn }: (typeof hosts)[number]) {
    await ovn.prepare();
    const tls = await ensureTlsFiles(ovn.tools.directory, credentials);
    const southbound = [formatRemote('192.0.2.2', ovnDatabases.southbound.port)];
    const uplinks = number === 2 ? [{ name: 'world', parent: 'eth1' }] : [];
    const desired = {
      memberName: name,
      id: 'one',
      southbound,
      tls,
      uplinks,
      tunnelAddress: `192.0.2.${number}`,
      tunnelAddresses: addresses,
    };
    const report = await ovn.keep(desired, signal);
    members.set(name, buildMember(name, { status: { ovn: report } }));
    return { report, tls };
  }

  before(async () => {
    guest.run(`for name in h2 c1 c2 world; do ip netns add $name; ip -n $name link set lo up; done
      ip link add under up type veth peer name under netns h2; ip addr add 192.0.2.1/24 dev under
      ip -n world link add eth1 up type veth peer name eth1 netns h2; ip -n world addr add 198.51.100.1/24 dev eth1`);
    hosts[0].run('ip link set lo up; ip link set under up; ip addr add 192.0.2.2/24 dev under');
    const authority = await ovnSigner.createAuthority(Date.now());
    const { keyPem, publicKeyPem } = ovnSigner.createKey();
    credentials = {
      keyPem,
      caPem: authority.certPem,
      certPem: await ovnSigner.sign(authority, 'all', publicKeyPem, Date.now()),
    };
  });

  afterEach(function () {
    if (this.currentTest?.state !== 'failed') return;
    const script = `set +e; ip netns exec c1 ping -c2 -W1 10.1.0.12; ip -n c1 neigh; ovs-dpctl show; ovs-dpctl dump-flows; ovs-ofctl dump-aggregate br-int; ovs-vsctl show
      ovs-vsctl --db=unix:/tmp/h2/ovn/db.sock show; ovn-sbctl --db=unix:/tmp/h2/ovn/southbound.sock show
      grep -hE 'WARN|ERR' /var/log/ovn/*.log /var/log/openvswitch/*.log /tmp/h2/ovn/*.log | tail -40`;
    console.log(guest.run(script));
  });

  it('starts its own Open vSwitch if none runs', async () => {
    const { report, tls } = await keep(hosts[0]);
    assert.equal(report.datapath, 'Kernel');
    const own = { member: 'h2', address: '192.0.2.2', since: 'now', isFounder: true };
    const desired = { id: 'one', own, tls, addresses: [own.address], retired: [] };
    await eventually('databases', 60_000, async () =>
      assert(await reconcileDatabases(hosts[0].ovn.tools, desired, signal)),
    );
    assert.deepEqual((await keep(hosts[0])).report.uplinks, ['world']);
  });

  it("uses the host's Open vSwitch and ovn-controller if they run", async () => {
    guest.run(
      '(/usr/share/openvswitch/scripts/ovs-ctl --system-id=theirs start; ovs-vsctl add-br theirs; /usr/share/ovn/scripts/ovn-ctl start_controller) >/tmp/started 2>&1',
    );
    assert.equal((await keep(hosts[1])).report.chassis, 'theirs');
    assert.doesNotMatch(guest.run('ls /tmp/h1/ovn'), /\.pid/);
  });

  it('carries TCP between instances, and to the outside', async () => {
    const ports = hosts.map(({ name, number, nic: { id, hwaddr } }): NetworkPort => ({
      apiVersion: '',
      kind: '',
      metadata: { name: id, namespace: 'default' },
      spec: { network: 'fabric', instance: `c${number}`, device: 'eth0', member: name, hwaddr },
      status: { hwaddr, ipv4Address: `10.1.0.1${number}` },
    }));
    const { rows } = renderCluster({
      clusterId: 'c',
      networks,
      ports,
      members: [...members.values()],
      listenAddresses: new Set(),
      findLiveTarget: () => undefined,
      compileRules: () => ({ policy: { groups: [], sets: new Map(), problems: [] }, forwards: [] }),
    });
    const { schema, port } = ovnDatabases.northbound;
    using connection = await connectToLeader([formatRemote('192.0.2.2', port)], schema, credentials, signal);
    assert.deepEqual([...(await writeRows(connection, 'c', rows))], []);
    for (const { nic, driver, number, run } of hosts) {
      for (const piece of driver.render(spec))
        await driver.apply(spec, { action: 'putPiece', piece, network: spec }, signal);
      await driver.apply(spec, { action: 'putHost', host: nic, network: spec }, signal);
      const file = `/tmp/h${number}/ports/${nic.id}`;
      run(
        `ip link add ${nic.id} mtu 1442 type veth peer name eth0 address ${nic.hwaddr} mtu 1442 netns c${number}; nft -f ${file}; sh ${file}.up`,
      );
      guest.run(
        `ip -n c${number} link set eth0 up; ip -n c${number} addr add 10.1.0.1${number}/24 dev eth0; ip -n c${number} route add default via 10.1.0.1`,
      );
    }
    guest.run(
      'mkdir /tmp/www; head -c 2000000 /dev/urandom >/tmp/www/noise; for name in c2 world; do ip netns exec $name busybox httpd -h /tmp/www; done',
    );
    for (const target of ['10.1.0.12', '198.51.100.1']) {
      const fetch = `ip netns exec c1 timeout 5 busybox wget -qO- ${target}/noise | cmp - /tmp/www/noise`;
      await eventually(`the file of ${target}`, 25_000, () => Promise.resolve(guest.run(fetch)));
    }
  });

  it("leaves only the host's own switch after the cleanup", async () => {
    for (const { nic, driver, ovn, run } of hosts.toReversed()) {
      run(`ip link delete ${nic.id}`);
      await driver.apply(spec, { action: 'deleteNetwork' }, signal);
      await ovn.remove(signal);
      assert.doesNotMatch(run('ip link; nft list ruleset'), /muster|genev| m[ou]\w{12}:|PROMISC/);
    }
    assert.equal(guest.run('ovs-vsctl list-br; ovs-vsctl get-ssl'), 'br-int\ntheirs\n');
    assert.equal(guest.run('ip netns pids h2'), '');
  });
});
