import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';

import { musterProgram } from '../../scripts/lab/musterd-program.ts';
import { backupRestores, clusters, images, instances, members } from '../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../src/api/meta.ts';
import type { Resource } from '../../src/api/resource.ts';
import { runMuster } from '../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { restoreOnNewHosts, tryMuster } from '../support/clusters/restore-cluster.ts';
import { eventually } from '../support/eventually.ts';
import { findLeader, waitForRoles } from '../support/observers/member-roles.ts';
import { applyImage, waitUntilReady } from '../support/workloads/instances.ts';

describe('cluster: a restore and a removal whose client is killed, and then the leader', function () {
  this.timeout(clusterTimeoutMs);
  this.bail(true); // each continues where the previous one ended
  const environment: Record<string, string> = { MUSTER_ARTIFICIAL_FEATURE_LEVEL: '5' };
  const cluster = useTestCluster({
    name: 'cutoff',
    members: 3,
    runtime: () => ({ environment }),
    prepare: applyImage,
  });
  const place = (): string => path.join(cluster().directory, 'backups');
  const muster = (...words: readonly string[]) => runMuster(cluster(), words);
  const until = (what: string, check: () => Promise<void>) => eventually(what, 90_000, check);
  const readDb = async () => (await cluster().get(instances, 'db')).status ?? {};
  const listMembers = async () => (await cluster().list(members)).map(({ metadata }) => metadata.name);

  /** Runs the command until its write appears in a watch, and returns the written object's name. */
  async function killAfterWrite<T extends KubernetesObject>(
    words: readonly string[],
    resource: Resource<T>,
    isWritten: (object: T) => boolean,
  ): Promise<string> {
    await using api = cluster().openApi(1);
    const signal = AbortSignal.timeout(60_000);
    const { resourceVersion } = await eventually(resource.kind, 30_000, () => api.list(resource, {}, signal));
    const [program, ...first] = musterProgram();
    const child = spawn(program, [...first, ...words], { env: cluster().kubectlEnv, stdio: 'ignore' });
    const exit = once(child, 'exit');
    for await (const event of api.watch(resource, { resourceVersion }, signal)) {
      if (event.type === 'BOOKMARK' || !isWritten(event.object)) continue;
      child.kill('SIGKILL');
      assert.deepEqual(await exit, [null, 'SIGKILL']);
      return event.object.metadata.name;
    }
    return assert.fail('the command wrote nothing');
  }

  async function crashLeader(): Promise<void> {
    const { leader } = await findLeader(cluster());
    await cluster().kill(leader);
    await cluster().lab.start(leader);
  }

  it('restores a backup of feature level 5 on two of three hosts', async () => {
    await muster('launch', 'busybox', 'db', '--target', 'n3');
    await muster('exec', 'db', '--', 'sh', '-c', 'echo kept >/kept');
    await mkdir(place());
    await muster('backup', 'create', 'nightly', place(), '--member', 'n1', '--encryption', 'none');
    await muster('backup', 'run', 'nightly');
    assert.equal((await cluster().get(clusters, 'cluster')).status?.featureLevel, 5);
    delete environment['MUSTER_ARTIFICIAL_FEATURE_LEVEL'];
    await restoreOnNewHosts(cluster(), [place()], 2);
    await cluster().kubectl(['wait', '--for=condition=Online', 'member/n2']);
  });

  it("restores the lost member's instance, and raises its epoch once", async () => {
    const { epoch = 0 } = await readDb();
    const words = ['backup', 'restore', place(), '--replace', 'n3=n2'];
    const name = await killAfterWrite(words, backupRestores, () => true);
    await crashLeader();
    await until('the request for content', async () => {
      const { status } = await cluster().get(backupRestores, name);
      assert.equal(status?.items?.at(-1)?.state, 'AwaitingUpload', JSON.stringify(status));
    });
    // Only a client can read the backup, so a rerun supplies the content. It is killed too, once the instance has moved.
    await killAfterWrite(words, instances, ({ status }) => status?.member === 'n2');
    await crashLeader();
    await eventually('an answer', 90_000, () => cluster().get(backupRestores, name));
    assert.match(await muster(...words), /^2 restored, 0 unchanged/);

    await cluster().kubectl(['wait', '--for=condition=Complete', `backuprestore/${name}`]);
    assert.equal((await cluster().list(backupRestores)).length, 1);
    await waitUntilReady(cluster(), ['db']);
    assert.equal(await muster('exec', 'db', '--', 'cat', '/kept'), 'kept\n');
    assert.partialDeepStrictEqual(await readDb(), { member: 'n2', epoch: epoch + 1 });
    await until('the end of the temporary Images', async () =>
      assert.deepEqual(await cluster().list(images, { namespace: 'muster-system' }), []),
    );
  });

  it('removes the lost member, which a new host then replaces', async () => {
    await muster('cloud', 'remove', 'n3', '--yes');
    assert.deepEqual(await listMembers(), ['n1', 'n2']);
    await cluster().lab.up(3);
    await waitForRoles(cluster(), { 'database-leader': 1, 'database-voter': 2 });
  });

  it('keeps a member that has a volume, until the removal is cancelled', async () => {
    const metadata = { name: 'data' };
    const spec = { pool: 'local', member: 'n3' };
    await cluster().apply({ apiVersion: 'muster.dev/v1alpha1', kind: 'StorageVolume', metadata, spec });
    await cluster().kubectl(['wait', '--for=condition=Ready', 'storagevolume/data']);
    const { code, stderr } = await tryMuster(cluster(), ['cloud', 'remove', 'n3', '--yes']);
    assert.match(stderr, /n3 stays: .*default\/data/);
    assert.equal(code, 2);
    await muster('cluster', 'restore', 'n3', '--yes');
    await cluster().kubectl(['delete', 'storagevolume/data']);
    await waitForRoles(cluster(), { 'database-leader': 1, 'database-voter': 2 });
  });

  it('removes a member, and moves its instance once', async () => {
    const { epoch = 0 } = await readDb();
    await killAfterWrite(['cloud', 'remove', 'n2', '--yes'], members, ({ spec }) => spec.evacuated === true);
    await crashLeader();
    await until('the removal', async () => assert.deepEqual(await listMembers(), ['n1', 'n3']));
    await waitUntilReady(cluster(), ['db']);
    assert.equal(await muster('exec', 'db', '--', 'cat', '/kept'), 'kept\n');
    assert.equal((await readDb()).epoch, epoch + 1);
  });
});
