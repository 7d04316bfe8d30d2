import assert from 'node:assert/strict';

import { configMaps } from '../../../src/api/builtin.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import {
  backupSchedules,
  clusters,
  gitRepositories,
  replicators,
} from '../../../src/api/generated/resources.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import { tryMuster } from '../../support/clients/run-muster.ts';
import { eventually } from '../../support/eventually.ts';
import { DaemonCluster, runMusterd } from '../../support/members/daemon-cluster.ts';
import { startGitServer } from '../../support/servers/git-server.ts';
import { buildConfigMap, buildRepository, makeTenant, syncNow } from '../../support/workloads/git-objects.ts';

const { signal } = new AbortController();
const at = (name: string) => ({ name, namespace: 'shop' });

/** Applies a BackupSchedule and a Replicator as another tool would, and returns what the restore holds back. */
async function applyCopies(api: ClusterApi) {
  const { apiVersion } = replicators;
  const options = { fieldManager: 'pipeline', isForced: true };
  const nightly = {
    schedule: '0 3 1 1 *',
    suspend: false,
    member: 'n1',
    to: '/nonexistent',
    encryption: 'None' as const,
  };
  const schedule = { apiVersion, kind: 'BackupSchedule', metadata: { name: 'nightly' }, spec: nightly };
  const replicator = {
    apiVersion,
    kind: 'Replicator',
    metadata: at('safe'),
    spec: { cluster: 'rome', schedule: '0 3 1 1 *' },
  };
  return {
    suspend: (await api.apply(backupSchedules, schedule, options, signal)).spec.suspend,
    schedule: (await api.apply(replicators, replicator, options, signal)).spec.schedule,
  };
}

describe('daemon: the Git repositories of a restored store', function () {
  this.timeout(90_000);

  it('are suspended and reported until they are resumed, and no manifest resumes backups or replication', async () => {
    await using server = await startGitServer();
    await using cluster = await DaemonCluster.create();
    const muster = (directory: string, line: string) =>
      tryMuster(
        { kubectlEnv: { ...process.env, KUBECONFIG: `${cluster.dataDir(directory)}/admin.kubeconfig` } },
        line.split(' '),
      );
    assert.equal((await cluster.init('n1')).code, 0);
    await cluster.start('n1', [], 'sim');
    const before = cluster.api('n1');
    await eventually('settings', 30_000, () =>
      before.mergePatch(clusters, { name: 'cluster' }, { spec: { gitServers: [server.url] } }, {}, signal),
    );
    const [repository] = await Promise.all([server.create('shop'), makeTenant(before, 'shop')]);
    await repository.commit({ 'a.yaml': buildConfigMap('a') });
    await before.create(gitRepositories, buildRepository(at('main'), { url: repository.url }), signal);
    assert.match(await syncNow(before, at('main')), /^Applied/);
    await applyCopies(before);
    const backup = cluster.dataDir('store.tar');
    assert.equal((await muster('n1', `backup store ${backup} --encryption none`)).code, 0);
    const { address } = await cluster.config('n1');
    await cluster.stop('n1');
    await repository.commit({ 'a.yaml': buildConfigMap('a', '2') });

    const flags = ['--data-dir', cluster.dataDir('new'), '--name', 'n1', '--address', address];
    const { stdout, stderr } = await runMusterd(['cluster', 'restore', backup, ...flags]);
    assert.match(stdout + stderr, /Git repositories are suspended.*muster git resume/);
    await cluster.start('new', [], 'sim');
    const api = cluster.api('new');
    const readStatus = async () => (await api.get(gitRepositories, at('main'), signal))?.status;
    const readValue = async () => (await api.get(configMaps, at('a'), signal))?.data?.['value'];
    await eventually('the first pass', 30_000, async () =>
      assert.equal(findCondition(await readStatus(), 'Ready')?.reason, 'Suspended'),
    );
    assert.match(
      (await muster('new', 'doctor')).stdout,
      /WARN +GitRepository shop\/main .*muster git resume main -n shop/,
    );
    assert.equal(await readValue(), '1');
    assert.deepEqual(await applyCopies(api), { suspend: true, schedule: undefined });

    assert.equal((await muster('new', 'git resume main -n shop')).code, 0);
    assert.match(await syncNow(api, at('main')), /^Applied/);
    assert.deepEqual(
      [await readValue(), findCondition(await readStatus(), 'SuspendedByRestore')],
      ['2', undefined],
    );
  });
});
