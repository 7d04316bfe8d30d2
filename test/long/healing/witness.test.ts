import assert from 'node:assert/strict';
import { ensureMemberNetwork } from '../../../scripts/lab/host-network.ts';
import { runMusterd } from '../../../scripts/lab/member-process.ts';
import { waitUntilServing } from '../../../scripts/lab/wait-until-serving.ts';
import { isTrue } from '../../../src/api/conditions.ts';
import { clusters, instances, members } from '../../../src/api/generated/resources.ts';
import { delayPackets } from '../../proof/cluster/slow-link.ts';
import { runMuster, tryMuster } from '../../support/clients/run-muster.ts';
import { useTestCluster, writeContexts } from '../../support/cluster.ts';
import { elapse } from '../../support/elapse.ts';
import { eventually } from '../../support/eventually.ts';
import { Database, execIn, importDatabaseImage } from '../../support/workloads/database.ts';
import { killHost, runningOn, runsOf, untilHeld } from '../../support/workloads/healing.ts';

// Longer than the healing threshold and a run lease together.
const outageMs = 70_000;
const hideScript = `
for directory in /usr/share/lxc /usr/share/qemu; do mount -t tmpfs none $directory; done
for file in /usr/lib/*/liblxc.so.1 /usr/bin/qemu-system-* /usr/bin/qemu-img; do mount --bind /dev/null $file; done
exec "$@"`;

describe('long: PostgreSQL on two hosts, with a witness that is 50 ms away and has neither LXC nor QEMU', function () {
  this.timeout(900_000);
  this.bail(true); // each case continues from the previous one
  const database = new Database({ scale: 2, files: 100 });
  const delays = new AsyncDisposableStack();
  after(() => Promise.all([database.endLoad(), delays.disposeAsync()]));
  const cluster = useTestCluster({
    name: 'witness',
    members: 2,
    runtime: ({ name }) =>
      name === 'n3' ? { launcher: ['unshare', '--mount', 'sh', '-ec', hideScript, 'sh'] } : undefined,
  });
  const muster = (line: string) => runMuster(cluster(), line.split(' '), { timeoutMs: 600_000 });
  const member = (index: number) => cluster().lab.member(index);
  const patch = (spec: object) =>
    cluster().kubectl(['patch', 'instance', 'db', '--type=merge', '-p', JSON.stringify({ spec })]);

  const untilHealthy = () =>
    eventually('three voters, and a host as the leader', 180_000, async () => {
      const all = await cluster().list(members);
      for (const { status } of all)
        assert.deepEqual([status?.state, status?.databaseRole], ['Online', 'voter']);
      assert.match((await cluster().get(clusters, 'cluster')).status?.leader ?? '', /n[12]/);
      assert(all.every(({ status }) => status?.follows !== 'n3'));
    });

  async function restart(index: number): Promise<void> {
    await cluster().lab.start(member(index));
    await waitUntilServing(member(index));
    await untilHealthy();
  }

  async function assertUndisturbed(): Promise<void> {
    const count = runsOf(cluster(), 'db').length;
    await elapse(outageMs, 'absence');
    await database.mark();
    assert.deepEqual([runsOf(cluster(), 'db').length, runningOn(cluster(), 'db').length], [count, 1]);
    await cluster().kubectl(['annotate', 'instance', 'db', `written=${Date.now()}`, '--overwrite']);
  }

  async function loseHost(lost: number, other: number): Promise<void> {
    const expected = await database.mark();
    const markedMs = Date.now();
    await eventually('a predicted healing from a copy with these commits', 400_000, async () => {
      const { status } = await cluster().get(instances, 'db');
      assert(
        isTrue(status, 'Healable') && Date.parse(status?.standby?.copy?.at ?? '') > markedMs,
        JSON.stringify(status),
      );
      const { stdout } = await tryMuster(cluster(), ['explain', 'loss', `n${lost}`, '-o', 'json']);
      const { losses } = JSON.parse(stdout) as { losses: [{ instances: [Record<string, string>] }] };
      const [{ action, copiedAt, to }] = losses[0].instances;
      assert.deepEqual([action, to, Date.parse(copiedAt) > markedMs], ['Heal', `n${other}`, true]);
    });
    await killHost(member(lost));
    await eventually('the healing', 300_000, async () => {
      const { status } = await cluster().get(instances, 'db', { member: other });
      assert.deepEqual([status?.member, status?.state], [`n${other}`, 'Running']);
    });
    await database.resume(execIn(cluster(), 'db', `n${other}`), expected);
    await restart(lost);
  }

  it('suggests a witness, and admits one by its token', async () => {
    assert.match((await tryMuster(cluster(), ['doctor'])).stdout, /muster cluster add NAME --witness/);
    const { address, dataDirectory } = member(3);
    await ensureMemberNetwork(cluster().lab.spec, member(3));
    for (const [from, to] of [
      [3, [1, 2]],
      [1, [3]],
      [2, [3]],
    ] as const)
      delays.use(
        await delayPackets(cluster().lab.spec, {
          from: member(from),
          to: to.map(member),
          delayMs: 50,
          jitterMs: 0,
        }),
      );
    const token = (await tryMuster(cluster(), ['cluster', 'add', 'n3', '--witness'])).stdout.trim();
    await runMusterd(member(3), [
      'join',
      '--data-dir',
      dataDirectory,
      '--address',
      address,
      '--token',
      token,
      '--no-run',
    ]);
    await restart(3);
    await writeContexts(cluster());
    assert.match((await tryMuster(cluster(), ['doctor'])).stdout, /n3 votes, and runs nothing/);
  });

  it('runs the database with a standby copy', async () => {
    await Promise.all([muster('cluster set cluster.healing_threshold=20'), importDatabaseImage(cluster())]);
    await muster('storage create fast btrfs size=6GiB');
    // n1 leads, so the lease of an instance on n2 depends on the links.
    await muster('launch postgres db --target n2 --storage fast');
    await database.create(execIn(cluster(), 'db', 'n2'));
    await patch({ placement: null, standby: { everySeconds: 20, maxAgeSeconds: 3_600 } });
    await untilHeld(cluster(), 'db', (on) => on === 'n2');
  });

  for (const [from, to] of [
    [1, 2],
    [1, 3],
    [2, 3],
  ] as const)
    it(`keeps running exactly once while the link between n${from} and n${to} is cut`, async () => {
      const nft = async (index: number, rules: string) =>
        assert.equal((await cluster().onHost(member(index), ['nft', rules])).code, 0);
      for (const [one, other] of [
        [from, to],
        [to, from],
      ] as const)
        await nft(
          one,
          `table ip cut { chain in { type filter hook input priority -10; ip saddr ${member(other).ipAddress} drop; }; }`,
        );
      await assertUndisturbed();
      for (const one of [from, to]) await nft(one, 'delete table ip cut');
      await untilHealthy();
    });

  it('is not disturbed by the loss of the witness', async () => {
    await untilHeld(cluster(), 'db', () => true);
    await killHost(member(3));
    await assertUndisturbed();
    await restart(3);
  });

  it('serves again after the loss of its host, with all that was predicted', () => loseHost(2, 1));
  it('serves again after the loss of the other host, with all that was predicted', () => loseHost(1, 2));
});
