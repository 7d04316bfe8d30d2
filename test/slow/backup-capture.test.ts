import assert from 'node:assert/strict';
import { glob, readFile } from 'node:fs/promises';

import { waitUntilServing } from '../../scripts/lab/wait-until-serving.ts';
import type { InstanceBackup } from '../../src/api/generated/instance.ts';
import type { Snapshot } from '../../src/api/generated/snapshot.ts';
import { locateSnapshot } from '../../src/hostagent/storage/locate-snapshot.ts';
import { runMuster } from '../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { assertTaken, captureInstance } from '../support/workloads/capture.ts';
import { applyImage, buildInstance, waitUntilReady } from '../support/workloads/instances.ts';

const writer = 'while :; do echo >>/root/log; echo >>/data/log; done';

describe('cluster: a backup captures an instance with its volumes', function () {
  this.timeout(clusterTimeoutMs);
  this.bail(true); // the later tests use the instance of the first
  const cluster = useTestCluster({ name: 'capture', members: 1, prepare: applyImage });
  const muster = (...args: readonly string[]) => runMuster(cluster(), args);
  const sh = (name: string, script: string) => cluster().kubectl(['exec', name, '--', 'sh', '-c', script]);
  const script = (text: string): string[] => ['sh', '-c', text];
  const listWarnings = () =>
    cluster().kubectl([
      'get',
      'events',
      '--field-selector=reason=BackupCommandFailed',
      '-o=jsonpath={..message}',
    ]);

  async function readCaptured(result: Error | Snapshot | undefined, file: string): Promise<string> {
    const { pid } = await cluster().pidOf(cluster().lab.member(1));
    const pools = `/proc/${pid}/root${cluster().lab.member(1).dataDirectory}/pools`;
    const { snapshot = '' } = locateSnapshot(assertTaken(result)) ?? {};
    const [found] = await Array.fromAsync(
      glob(`*/{,*/}instances/*@${snapshot}/rootfs/${file}`, { cwd: pools }),
    );
    assert(found !== undefined, `${snapshot} has no ${file}`);
    return readFile(`${pools}/${found}`, 'utf8');
  }

  async function setCommands(backup: InstanceBackup): Promise<void> {
    const patch = JSON.stringify([{ op: 'add', path: '/spec/backup', value: backup }]);
    await cluster().kubectl(['patch', 'instance', 'on-dir', '--type=json', '-p', patch]);
    await eventually('the member has seen the commands', 30_000, async () => {
      const template = '-o=jsonpath={.metadata.generation} {.status.observedGeneration}';
      const [generation, observed] = (await cluster().kubectl(['get', 'instance', 'on-dir', template])).split(
        ' ',
      );
      assert.equal(observed, generation);
    });
    await sh('on-dir', ': >/root/steps');
  }

  for (const driver of ['dir', 'btrfs']) {
    it(`snapshots all disks at the same point in time, in a ${driver} pool`, async () => {
      const name = `on-${driver}`;
      const volume = `data-${driver}`;
      const spec = { driver, ...(driver === 'btrfs' && { size: '256MiB' }) };
      await cluster().apply({
        apiVersion: 'muster.dev/v1alpha1',
        kind: 'StoragePool',
        metadata: { name: driver },
        spec,
      });
      await muster('volume', 'create', driver, volume);
      const root = { type: 'disk', disk: { path: '/', pool: driver } } as const;
      const data = { type: 'disk', disk: { path: '/data', volume } } as const;
      await cluster().apply(buildInstance(name, { devices: { root, data } }));
      await waitUntilReady(cluster(), [name]);
      await sh(
        name,
        `setsid sh -c 'echo $$ >/root/pid; ${writer}' </dev/null >/dev/null 2>&1 & until [ -s /data/log ]; do :; done`,
      );
      const counts: number[] = [];
      for (let round = 0; round < 4; round += 1) {
        const results = await captureInstance(cluster(), name);
        const onRoot = (await readCaptured(results[name], 'root/log')).length;
        const onVolume = (await readCaptured(results[volume], 'log')).length;
        assert([0, 1].includes(onRoot - onVolume), `the root disk has ${onRoot}, and the volume ${onVolume}`);
        counts.push(onRoot);
      }
      assert(new Set(counts).size > 1, 'the writer did not go on');
      await sh(name, 'kill $(cat /root/pid)');
    });
  }

  it('omits a volume whose snapshot is refused', async () => {
    const results = await captureInstance(cluster(), 'on-dir', (real) => ({
      create: (resource, object, signal) =>
        object.metadata.name.startsWith('volume-')
          ? Promise.reject(new Error('exceeded quota'))
          : real.create(resource, object, signal),
    }));
    assert.deepEqual(results['data-dir'], new Error('exceeded quota'));
    assert.equal(assertTaken(results['on-dir']).spec.group?.length, 1);
  });

  it('takes the snapshots between the pre-backup and post-backup commands', async () => {
    await setCommands({
      before: script('echo before >>/root/steps'),
      after: script('echo after >>/root/steps'),
    });
    const results = await captureInstance(cluster(), 'on-dir');
    assert.equal(await readCaptured(results['on-dir'], 'root/steps'), 'before\n');
    assert.equal(await sh('on-dir', 'cat /root/steps'), 'before\nafter\n');
  });

  for (const [what, before, reason] of [
    ['fails', 'echo no such table >&2; exit 3', /backup\.before of instance on-dir exited with 3$/],
    ['hangs', 'echo locking; sleep 600', /backup\.before of instance on-dir timed out after 2 s$/],
  ] as const) {
    it(`takes no snapshot if the pre-backup command ${what}, and still runs the post-backup command`, async () => {
      await setCommands({
        before: script(before),
        after: script('echo after >>/root/steps'),
        timeoutSeconds: 2,
      });
      const results = Object.values(await captureInstance(cluster(), 'on-dir'));
      assert.equal(results.length, 2);
      for (const result of results) assert.match(result instanceof Error ? result.message : 'taken', reason);
      await eventually('its output', 30_000, async () =>
        assert.match(await listWarnings(), /with 3: .*no such table/),
      );
      assert.equal(await sh('on-dir', 'cat /root/steps'), 'after\n');
    });
  }

  it('continues despite failing hook commands if so configured, and warns of the failures', async () => {
    await setCommands({ before: script('exit 4'), after: script('exit 5'), continueOnError: true });
    for (const result of Object.values(await captureInstance(cluster(), 'on-dir'))) assertTaken(result);
    await eventually('both warnings', 30_000, async () => {
      assert.match(await listWarnings(), /backup\.before of instance on-dir exited with 4/);
      assert.match(await listWarnings(), /backup\.after of instance on-dir exited with 5/);
    });
  });

  it('runs the post-backup command even if musterd was killed after the pre-backup command', async () => {
    const before = script(
      'echo before >>/root/steps; [ -e /root/again ] || { touch /root/again; sleep 600; }',
    );
    await setCommands({ before, after: script('echo after >>/root/steps') });
    const interrupted = captureInstance(cluster(), 'on-dir');
    await sh('on-dir', 'until [ -e /root/again ]; do sleep 0.1; done');
    await cluster().kill(cluster().lab.member(1));
    await interrupted;
    await cluster().lab.start(cluster().lab.member(1));
    await waitUntilServing(cluster().lab.member(1));
    await eventually('the command after', 60_000, async () => {
      assert.match(await sh('on-dir', 'cat /root/steps'), /^before\nafter\n/);
    });
  });
});
