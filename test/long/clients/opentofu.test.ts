import assert from 'node:assert/strict';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { runCommand } from '../../../scripts/lab/run-command.ts';
import { root } from '../../../scripts/root.ts';
import { findCondaTool } from '../../support/clients/conda-tools.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../../support/cluster.ts';
import { applyImage, listInstances, readContainers } from '../../support/workloads/instances.ts';

describe('long: OpenTofu with the kubernetes provider', function () {
  this.timeout(clusterTimeoutMs);
  this.bail(true); // each test continues where the previous one ended
  const cluster = useTestCluster({ name: 'tofu', members: 1, prepare: applyImage });

  function tofu(command: string, ...args: string[]): Promise<string> {
    const { directory, kubectlEnv } = cluster();
    const env = { HOME: directory, KUBE_CONFIG_PATH: kubectlEnv['KUBECONFIG'], CHECKPOINT_DISABLE: '1' };
    const words = [`-chdir=${directory}`, command, '-no-color', ...args];
    return runCommand(findCondaTool('bin/tofu'), words, { env, timeoutMs: 150_000 });
  }
  const apply = (...args: string[]) => tofu('apply', '-auto-approve', ...args);
  const readInstances = async () =>
    (await listInstances(cluster())).map(
      ({ metadata, spec, status }) => `${metadata.name} ${spec.resources?.memory} ${status?.state}`,
    );
  const describeRunning = (memory: string) =>
    ['db-0', 'db-1', 'web'].map((name) => `${name} ${memory} Running`);

  before(async () => {
    // conda-forge files the provider under another origin than OpenTofu's default.
    const [origin = ''] = await readdir(findCondaTool('plugins'));
    const text = await readFile(path.join(root, 'test/fixtures/deployers/main.tf'), 'utf8');
    await writeFile(
      path.join(cluster().directory, 'main.tf'),
      text.replace('hashicorp/kubernetes', `${origin}/$&`),
    );
    // With this flag it asks no registry.
    await tofu('init', `-plugin-dir=${findCondaTool('plugins')}`);
  });

  it('creates, waits for Ready, and reads the status through a data source', async () => {
    assert.match(await apply(), /5 added, 0 changed, 0 destroyed[^]*member = "n1"/);
    assert.deepEqual(await readInstances(), describeRunning('64Mi'));
    assert.equal(await runMuster(cluster(), ['exec', 'web', '--', 'sh', '-c', 'echo $GREETING']), 'hello\n');
  });

  it('plans no change afterwards', async () => {
    assert.match(await tofu('plan', '-detailed-exitcode'), /No changes/);
  });

  it('changes in place, and waits for the rollout', async () => {
    const before = await readContainers(cluster().lab.member(1));
    assert.match(await apply('-var=memory=80Mi'), /0 added, 2 changed, 0 destroyed/);
    assert.deepEqual(await readInstances(), describeRunning('80Mi'));
    assert.deepEqual(await readContainers(cluster().lab.member(1)), before);
    assert.match(await tofu('plan', '-detailed-exitcode', '-var=memory=80Mi'), /No changes/);
  });

  it('takes back a field that the command line changed only with force_conflicts', async () => {
    await runMuster(cluster(), ['config', 'set', 'web', 'limits.memory=96MiB']);
    await assert.rejects(apply('-var=memory=80Mi'), /field manager conflict/);
    await apply('-var=memory=80Mi', '-var=force=true');
    assert.deepEqual(await readInstances(), describeRunning('80Mi'));
  });

  it('deletes the managed objects on destroy', async () => {
    assert.match(await tofu('destroy', '-auto-approve'), /5 destroyed/);
    await cluster().kubectl(['wait', '--for=delete', 'instance/db-0', 'instance/db-1', '--timeout=50s']);
    assert.deepEqual([await readInstances(), await readContainers(cluster().lab.member(1))], [[], {}]);
  });
});
