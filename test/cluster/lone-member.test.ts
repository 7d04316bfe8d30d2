import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { imageFile } from '../../scripts/demo/demo-lab.ts';
import { musterProgram } from '../../scripts/lab/musterd-program.ts';
import { tryCommand } from '../../scripts/lab/run-command.ts';
import { instances } from '../../src/api/generated/resources.ts';
import { runMuster } from '../support/clients/run-muster.ts';
import { clusterTimeoutMs, kubectlPath, useTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';

describe('cluster: a member that restarts or dies', function () {
  this.timeout(clusterTimeoutMs);
  const cluster = useTestCluster({ name: 'lone', members: 1 });
  const muster = (line: string) => runMuster(cluster(), line.split(' '));
  const readStartMs = async (name: string) =>
    Date.parse((await cluster().get(instances, name)).status?.startedAt ?? '');

  before(async () => {
    await muster(`image import ${imageFile} --alias busybox`);
    await muster('launch busybox app -c boot.autostart.priority=10');
    await muster('launch busybox db -c boot.autostart.priority=100 -c boot.autostart.delay=4');
  });

  it('asks at a terminal before "muster backup WORD" writes the keys to a file', async () => {
    const { directory, kubectlEnv: env } = cluster();
    const type = (words: string, input: string) => {
      const command = `cd ${directory} && ${musterProgram().join(' ')} backup ${words} --key-file store.key`;
      return tryCommand('script', ['-qec', command, '/dev/null'], { env, input });
    };
    assert.match((await type('lsit', 'no\n')).stdout, /no backup was written/);
    await type('wanted', 'yes\n');
    await type('store named', '');
    assert.deepEqual(
      ['lsit', 'wanted', 'named'].filter((name) => existsSync(path.join(directory, name))),
      ['wanted', 'named'],
    );
  });

  it('starts instances by their boot priority and delay after a cold start', async () => {
    const { lab } = cluster();
    await lab.down();
    const downMs = Math.floor(Date.now() / 1_000) * 1_000;
    await lab.up(1);
    const gapMs = await eventually('both instances', 120_000, async () => {
      const db = await readStartMs('db');
      const app = await readStartMs('app');
      assert(db >= downMs && app >= downMs);
      return app - db;
    });
    // The status has whole seconds.
    assert(gapMs >= 3_000, `app started ${gapMs} ms after db`);
  });

  it('makes "kubectl exec" over SPDY fail when the member dies during the command', async () => {
    const env = { ...cluster().kubectlEnv, KUBECTL_REMOTE_COMMAND_WEBSOCKETS: 'false' };
    const exec = (script: string) => spawn(kubectlPath, ['exec', 'db', '--', 'sh', '-c', script], { env });
    assert.deepEqual(await Promise.all(['exit 0', 'exit 7'].map((script) => once(exec(script), 'exit'))), [
      [0, null],
      [7, null],
    ]);
    const running = exec('echo begun; sleep 600');
    const ended = once(running, 'exit');
    await once(running.stdout, 'data');
    await cluster().kill(cluster().lab.member(1));
    assert.deepEqual(await ended, [1, null]);
  });
});
