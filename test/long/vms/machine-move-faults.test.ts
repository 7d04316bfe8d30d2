import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { readFile } from 'node:fs/promises';

import { sendSignal } from '../../../scripts/lab/processes.ts';
import { tryCommand } from '../../../scripts/lab/run-command.ts';
import { waitUntilServing } from '../../../scripts/lab/wait-until-serving.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { kubectlPath, useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { launchBusyMachine } from '../../support/workloads/busy-machine.ts';
import { runningOn } from '../../support/workloads/healing.ts';
import { driveLiveMoves, moments, pause } from '../../support/workloads/live-moves.ts';
import { bootMs, driveMachine, importMachineImage } from '../../support/workloads/machines.ts';
import { prepareMoves, waitUntilSettled } from '../../support/workloads/moves.ts';

const waitMs = 90_000;

describe('long: live moves between btrfs pools', function () {
  this.timeout(2 * bootMs);
  const cluster = useTestCluster({ name: 'vmfault', members: 3, prepare: prepareMoves });
  const { sh, until } = driveMachine(cluster, 'vm');
  const { findSides, keepWhereItRuns, moveUntil, untilItRuns } = driveLiveMoves(cluster);
  const merge = (object: string, spec: object) =>
    cluster().kubectl(['patch', object, '--type=merge', '-p', JSON.stringify({ spec })]);
  let assertWhole: () => Promise<void>;

  before(async () => {
    await importMachineImage(cluster());
    await merge('member/n1', { scheduling: 'manual' });
    await merge('cluster/cluster', { cpuBaselines: [{ clusterGroup: 'default', model: 'Nehalem' }] });
    assertWhole = await launchBusyMachine(cluster(), { member: 'n2', pool: 'fast', restSeconds: 0.5 });
  });

  async function assertAloneOn(member: string): Promise<void> {
    const { metadata, status } = await waitUntilSettled(cluster(), 'vm', member);
    const { stdout } = await tryCommand('pgrep', ['-f', `uuid ${metadata.uid ?? ''}`]);
    assert.equal(stdout.trim().split('\n').length, 2, 'one QEMU and its supervisor');
    assert.match(await readFile(`/proc/${status?.pid ?? 0}/cmdline`, 'utf8'), /Nehalem/);
    await assertWhole();
    assert.deepEqual(runningOn(cluster(), 'vm'), [member]);
  }

  it('show in kubectl get -w during an evacuation, and keep the snapshots and the CPU that it booted with', async () => {
    const { source, target } = await findSides();
    await runMuster(cluster(), ['snapshot', 'vm', 'before']);
    await merge('cluster/cluster', { cpuBaselines: null });
    const watch = spawn(kubectlPath, ['get', 'instances', '-w', '-o', 'wide'], { env: cluster().kubectlEnv });
    using _ = { [Symbol.dispose]: () => void watch.kill() };
    let seen = '';
    watch.stdout.on('data', (chunk: Buffer) => (seen += chunk.toString()));
    const untilSeen = (text: string) =>
      eventually(text, waitMs, () => {
        assert.match(seen, new RegExp(text));
        return Promise.resolve();
      });
    await untilSeen(`Running +${source.name}`);
    await runMuster(cluster(), ['cluster', 'evacuate', source.name, '-y']);
    await untilSeen(
      `Running +${source.name} .*moving live to member ${target.name}[^]*Running +${target.name} .* True`,
    );
    assert.doesNotMatch(seen, /Stopp|Starting|Frozen/);
    await assertAloneOn(target.name);
    await runMuster(cluster(), ['cluster', 'restore', source.name, '-y']);
    await assertAloneOn(source.name);
    assert.match(await sh('cat /proc/cpuinfo'), /Nehalem/);
    await runMuster(cluster(), ['delete', 'vm/before']);
  });

  it('fail when the pause is too long', async () => {
    const { source, target } = await findSides();
    const daemon = await cluster().pidOf(target);
    await moveUntil(target, pause, { maxPauseMilliseconds: 2_000 });
    await sendSignal(daemon, 'SIGSTOP');
    assert.equal(await untilItRuns().finally(() => sendSignal(daemon, 'SIGCONT')), source.name);
    const { status } = await until('has given up', ({ move }) => move === undefined);
    assert.match(status?.lastMove?.message ?? '', /maxPauseMilliseconds/);
    await assertAloneOn(await keepWhereItRuns());
  });

  for (const moment of moments) {
    it(`leave the VM on exactly one member if the network is cut in ${moment.name}`, async () => {
      const { source, target } = await findSides();
      const route = (verb: string) =>
        Promise.all(
          (
            [
              [source, target],
              [target, source],
            ] as const
          ).map(async ([from, to]) => {
            const { code, stderr } = await cluster().onHost(from, [
              'ip',
              'route',
              verb,
              'blackhole',
              to.ipAddress,
            ]);
            assert.equal(code, 0, stderr);
          }),
        );
      await moveUntil(target, moment);
      await route('add');
      const member = await keepWhereItRuns();
      await assertAloneOn(member).finally(() => route('del'));
    });

    for (const victim of ['source', 'target'] as const) {
      it(`leave the VM on exactly one member if the ${victim} is killed in ${moment.name}`, async () => {
        const sides = await findSides();
        await moveUntil(sides.target, moment);
        await cluster().kill(sides[victim]);
        await cluster().lab.start(sides[victim]);
        await waitUntilServing(sides[victim]);
        await assertAloneOn(await keepWhereItRuns());
      });
    }
  }
});
