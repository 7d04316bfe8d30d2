import assert from 'node:assert/strict';
import { formatRemote, ovnDatabases, type OvnCredentials } from '../../src/api/ovn.ts';
import { systemClock as clock } from '../../src/base/clock.ts';
import type { CommandRunner } from '../../src/hostagent/exec/command.ts';
import { keepTlsFiles } from '../../src/hostagent/ovn/credentials.ts';
import { keepDatabases } from '../../src/hostagent/ovn/databases.ts';
import { OvnHost } from '../../src/hostagent/ovn/ovn-host.ts';
import { ovnSigner } from '../../src/membership/pki/ovn-signer.ts';
import { neverAborted as signal } from '../support/build-objects.ts';
import { eventually } from '../support/eventually.ts';
import { useGuestHost } from '../support/guest/guest-host.ts';

const guest = useGuestHost();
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
  return {
    number,
    ovn,
    name: `h${number}`,
    run: (script: string) => guest.run(`${enter.join(' ')} sh -ec '${script}'`),
  };
}

// No traffic: on this emulated host the kernel loses every packet that it hands up to Open vSwitch.
describe('OVN with the datapath of the kernel', function () {
  this.bail(true);
  const hosts = [openHost(2), openHost(1)] as const;
  let credentials: OvnCredentials;

  async function keep({ name, number, ovn }: (typeof hosts)[number]) {
    await ovn.prepare();
    const tls = await keepTlsFiles(ovn.tools.directory, credentials);
    const southbound = [formatRemote('192.0.2.2', ovnDatabases.southbound.port)];
    const uplinks = number === 2 ? [{ name: 'world', parent: 'eth1' }] : [];
    const wish = {
      memberName: name,
      id: 'one',
      southbound,
      tls,
      uplinks,
      tunnelAddress: `192.0.2.${number}`,
      tunnelAddresses: addresses,
    };
    const report = await ovn.keep(wish, signal);
    return { report, tls };
  }

  before(async () => {
    guest.run(`for name in h2 world; do ip netns add $name; ip -n $name link set lo up; done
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

  it('starts a switch of its own where none runs', async () => {
    const { report, tls } = await keep(hosts[0]);
    assert.equal(report.datapath, 'Kernel');
    const own = { member: 'h2', address: '192.0.2.2', since: 'now', isFounder: true };
    const wish = { id: 'one', own, tls, addresses: [own.address], retired: [] };
    await eventually('databases', 60_000, async () =>
      assert(await keepDatabases(hosts[0].ovn.tools, wish, signal)),
    );
    assert.deepEqual((await keep(hosts[0])).report.uplinks, ['world']);
  });

  it('takes the switch and the controller of the host where they run', async () => {
    guest.run(
      '(/usr/share/openvswitch/scripts/ovs-ctl --system-id=theirs start; ovs-vsctl add-br theirs; /usr/share/ovn/scripts/ovn-ctl start_controller) >/tmp/started 2>&1',
    );
    assert.equal((await keep(hosts[1])).report.chassis, 'theirs');
    assert.doesNotMatch(guest.run('ls /tmp/h1/ovn'), /\.pid/);
  });
});
