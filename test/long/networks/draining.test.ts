import assert from 'node:assert/strict';
import { instances } from '../../../src/api/generated/resources.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { useTestCluster, type TestCluster } from '../../support/cluster.ts';
import {
  applyOvnNetwork,
  enterGuest,
  enterWorld,
  runIn,
  useOvnCluster,
} from '../../support/clusters/ovn-cluster.ts';
import { applyImage } from '../../support/workloads/instances.ts';
import { applyNetwork } from '../../support/workloads/networks.ts';
import {
  applyWebSet,
  expectNoLoss,
  rollWebSet,
  waitForAnswer,
  waitForWebSet,
} from '../../support/workloads/web-set.ts';

const listenAddress = '198.51.100.80';
const grants = [{ instances: ['default/*'], listenAddresses: [`${listenAddress}/32`] }];
const set = { network: 'shop', listenAddress, replicas: 3 };
const timeoutMs = 900_000;

/** `enterOthers` returns the clients besides the container "client". */
function describeDraining(
  cluster: () => TestCluster,
  enterOthers: () => readonly (readonly string[])[],
): void {
  const muster = (words: string) => runMuster(cluster(), words.split(' '));
  async function underLoad(work: () => Promise<unknown>): Promise<void> {
    const clients = [await enterGuest(cluster(), 'client'), ...enterOthers()];
    for (const client of clients) await waitForAnswer(client, listenAddress);
    console.log(`      ${await expectNoLoss(clients, listenAddress, work)} requests`);
    assert.equal(
      await cluster().kubectl(['get', 'events', '--field-selector=reason=DrainTimedOut', '-o=name']),
      '',
    );
  }

  it('loses no request in ten rollouts', () =>
    underLoad(async () => {
      for (let round = 1; round <= 10; round += 1) await rollWebSet(cluster(), round);
    }));

  it('loses no request in a restart, a restore, a rebuild, a stop and a move', () =>
    underLoad(async () => {
      for (const words of [
        'restart web-0',
        'snapshot web-2 good',
        'restore web-2 good',
        'rebuild web web-0 --force',
        'stop web-1',
        'start web-1',
      ])
        await muster(words);
      for (const { metadata, status } of await cluster().list(instances)) {
        if (metadata.name === 'client' || status?.member === 'n2') continue;
        await waitForWebSet(cluster());
        await muster(`move ${metadata.name} --target n2`);
      }
      await waitForWebSet(cluster());
    }));

  it('loses no request when the member with all replicas is evacuated and restored', () =>
    underLoad(async () => {
      const listMembers = async () => (await cluster().list(instances)).map(({ status }) => status?.member);
      assert.deepEqual(await listMembers(), ['n1', 'n2', 'n2', 'n2']);
      await muster('cluster evacuate n2 --yes');
      await waitForWebSet(cluster());
      assert(!(await listMembers()).includes('n2'));
      await muster('cluster restore n2 --yes');
      await waitForWebSet(cluster());
    }));
}

describe('long: draining on a VXLAN bridge', function () {
  this.timeout(timeoutMs);
  // With the container on n1, connections enter through every member.
  const enterHosts = ({ lab }: TestCluster) =>
    [2, 3].map((member) => ['nsenter', `--net=/run/netns/${lab.member(member).namespace}`]);
  const cluster = useTestCluster({
    name: 'drainvx',
    members: 3,
    async prepare(started) {
      await applyImage(started);
      await applyNetwork(started, 'shop', { type: 'bridge', bridge: { mode: 'vxlan' }, grants });
      for (const host of enterHosts(started)) await runIn(host, `ip route add ${listenAddress} dev shop`);
      await applyWebSet(started, set);
    },
  });
  describeDraining(cluster, () => enterHosts(cluster()));
});

describe('long: draining on OVN', function () {
  this.timeout(timeoutMs);
  const cluster = useOvnCluster({
    name: 'drainov',
    members: 3,
    async prepare(started) {
      // OVN keeps the state of a forward's connections on the gateway, so the evacuated member must not be one.
      await started.kubectl([
        'patch',
        'member/n3',
        '--type=merge',
        '-p',
        '{"spec":{"roles":["ovn-chassis"]}}',
      ]);
      // With NAT, some versions of OVN would translate the replies of a removed target by accident.
      const ipv4 = { address: '10.78.0.1/24', nat: false };
      await applyOvnNetwork(started, 'shop', { ovn: { uplink: 'world' }, ipv4, grants });
      await applyWebSet(started, set);
    },
  });
  describeDraining(cluster, () => [enterWorld(cluster())]);
});
