import assert from 'node:assert/strict';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { clusters, instances, networks } from '../../../src/api/generated/resources.ts';
import {
  applyOvnNetwork,
  buildGuest,
  buildNetworkObject,
  launchGuests,
  ovnFile,
  useOvnCluster,
  waitForDatabases,
} from '../../support/clusters/ovn-cluster.ts';
import { elapse } from '../../support/elapse.ts';
import { eventually } from '../../support/eventually.ts';
import { readHostState, type HostState } from '../../support/observers/host-state.ts';
import { waitUntilStable } from '../../support/wait-until.ts';
import { buildList } from '../../support/workloads/instances.ts';

const rounds = 10;
const atOnce = 10;

describe('long: cleanup of OVN resources', function () {
  this.timeout(900_000);
  const cluster = useOvnCluster({ name: 'ovnkill', members: 3 });
  const members = () => [1, 2, 3].map((index) => cluster().lab.member(index));
  /** Processes by their programs: arguments name the servers, of which there were fewer at first. */
  const readHosts = async () =>
    (await Promise.all(members().map(readHostState))).map(
      ({ processes, links, firewall, files }: HostState) => ({
        links,
        firewall: firewall.split(/^(?=table)/m).toSorted(),
        // A musterd starts that one with its first container.
        programs: processes
          .map((line) => line.split(' ')[0])
          .filter((program) => !program?.endsWith('muster-watch')),
        files: files.filter((file) => /^(networks|ovn$|ports|records\/networks)/.test(file)),
      }),
    );
  const untilAsBefore = <T>(read: () => Promise<T>, before: T) =>
    eventually('all as before', 90_000, async () => assert.deepEqual(await read(), before));
  const remove = (...words: string[]) =>
    eventually('a deletion', 60_000, () =>
      cluster().kubectl(['delete', '--ignore-not-found', '--wait=false', ...words]),
    );
  const untilLeft = (names: readonly string[]) =>
    eventually('the rest gone', 120_000, async () => {
      const left = [...(await cluster().list(instances)), ...(await cluster().list(networks))];
      assert.deepEqual(left.map(({ metadata }) => metadata.name).toSorted(), names);
    });
  let bare: Awaited<ReturnType<typeof readHosts>>;

  async function restart(round: number): Promise<void> {
    const member = cluster().lab.member((round % 3) + 1);
    await cluster().kill(member);
    await cluster().lab.start(member);
  }

  it('runs no OVN process before an OVN network exists', async () => {
    // What the first instance of a host leaves for later ones is not OVN's.
    await launchGuests(
      cluster(),
      [1, 2, 3].map((member) => ({ key: `first${member}`, member, nic: { network: 'musterbr0' } })),
    );
    await remove('instances', '--all');
    await untilLeft(['musterbr0', 'world']);
    bare = await readHosts();
    assert.doesNotMatch(JSON.stringify(bare), /ovn|ovs/);
  });

  it(`leaves no extra rows, ports or processes after ${rounds * atOnce} networks under kills of musterd`, async () => {
    await applyOvnNetwork(cluster(), 'stays', { ovn: { uplink: 'world' } });
    await waitForDatabases(cluster(), 3);
    const dump = (socket: string, ...words: string[]) =>
      runCommand('ovsdb-client', ['--no-leader-only', '--format=csv', 'dump', `unix:${socket}`, ...words]);
    const read = async () => ({
      hosts: await readHosts(),
      rows: (await dump(ovnFile(cluster().lab.member(1), 'northbound.sock'), 'OVN_Northbound'))
        .match(/^[\da-f-]{36}/gm)
        ?.toSorted(),
      ports: await Promise.all(
        members().map((member) => dump(ovnFile(member, 'db.sock'), 'Open_vSwitch', 'Interface', 'name')),
      ),
    });
    const before = await waitUntilStable(read, 5_000);
    for (let round = 0; round < rounds; round += 1) {
      const names = Array.from({ length: atOnce }, (_, index) => `net${index}`);
      const objects = [
        ...names.map((name, index) =>
          buildNetworkObject(name, {
            ovn: { uplink: 'world' },
            ipv6: { address: 'auto' },
            peers: [`net${index ^ 1}`],
          }),
        ),
        ...[1, 2, 3].map((member) =>
          buildGuest({ key: `c${member}`, member, nic: { network: `net${member}` } }),
        ),
      ];
      await eventually('the objects', 60_000, () => cluster().apply(buildList(objects)));
      await elapse(round * 200, 'fault');
      await restart(round);
      // Every other round is cut short wherever it is.
      if (round % 2 === 0)
        await eventually('all ready', 120_000, () =>
          cluster().kubectl([
            'wait',
            '--for=condition=Ready',
            'instances,networks',
            '--all',
            '--timeout=20s',
          ]),
        );
      await remove('instances', '--all');
      await remove('networks', ...names);
      await elapse(round * 200, 'fault');
      await restart(round + 1);
      await untilLeft(['musterbr0', 'stays', 'world']);
    }
    await untilAsBefore(read, before);
  });

  it('removes all of OVN with the last network, even if musterd is killed during the removal', async () => {
    await remove('network/stays');
    await eventually('the end of OVN', 60_000, async () =>
      assert.equal((await cluster().get(clusters, 'cluster')).status?.ovn, undefined),
    );
    await restart(1);
    await untilAsBefore(readHosts, bare);
  });
});
