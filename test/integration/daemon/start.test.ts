import assert from 'node:assert/strict';
import { chmod, mkdir, copyFile, readFile, rename, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { Agent, request } from 'undici';
import { clusters, members, storagePools } from '../../../src/api/generated/resources.ts';
import { DaemonCluster, runMusterd } from '../../support/members/daemon-cluster.ts';
import { waitUntilFound } from '../../support/wait-until.ts';

// mocha's limit for each test ends what hangs; a limit for the whole file would depend on the files before it.
const { signal } = new AbortController();

describe('daemon: startup failures', function () {
  this.timeout(30_000);
  let cluster: DaemonCluster;

  beforeEach(async () => {
    cluster = await DaemonCluster.create();
    assert.equal((await cluster.init('n1')).code, 0);
  });

  afterEach(async () => {
    await cluster[Symbol.asyncDispose]();
  });

  const fileOf = (name: string, file: string): string => path.join(cluster.dataDir(name), file);
  const run = (name: string) =>
    runMusterd(['run', '--data-dir', cluster.dataDir(name), '--log-level', 'silent']);

  async function waitUntilOnline(): Promise<void> {
    const clusterApi = cluster.api('n1');
    await waitUntilFound('n1 is online', async () => {
      const member = await clusterApi.get(members, { name: 'n1' }, signal);
      return member?.status?.state === 'Online' ? member : undefined;
    });
  }

  it('bootstraps the cluster only once, also if the first start was interrupted', async () => {
    await cluster.start('n1');
    await waitUntilOnline();
    const clusterApi = cluster.api('n1');
    await clusterApi.mergePatch(clusters, { name: 'cluster' }, { spec: { maxStandby: 1 } }, {}, signal);
    await cluster.stop('n1');

    const config = JSON.parse(await readFile(fileOf('n1', 'config.json'), 'utf8')) as object;
    await writeFile(fileOf('n1', 'config.json'), JSON.stringify({ ...config, isNewCluster: true }));
    await cluster.start('n1');
    await waitUntilOnline();
    const stored = await cluster.api('n1').get(clusters, { name: 'cluster' }, signal);
    assert.equal(stored?.spec?.maxStandby, 1);
  });

  it('creates the pool from the flags of init once, and refuses an invalid source', async () => {
    await chmod(cluster.root, 0o711); // containers have to pass
    assert.equal((await cluster.init('n2', ['--pool-source', 'here'])).code, 2);
    const source = path.join(cluster.root, 'wanted');
    assert.notEqual((await cluster.init('n2', ['--pool-source', source])).code, 0);
    await mkdir(source);
    assert.equal((await cluster.init('n2', ['--pool-source', source])).code, 0);
    await cluster.start('n2');
    const clusterApi = cluster.api('n2');
    const made = await waitUntilFound('the pool is made', async () => {
      const stored = await clusterApi.get(storagePools, { name: 'local' }, signal);
      return stored?.status?.members === undefined ? undefined : stored;
    });
    // Of the first generation: the member has seen no other wish.
    assert.deepEqual([made.metadata.generation, made.status?.members?.[0]?.source], [1, source]);
    assert.equal((await cluster.config('n2')).poolSource, undefined);
  });

  it('starts although the pool from the flags of init is refused', async () => {
    assert.equal((await cluster.init('n3', ['--pool-spec', '{"driver": "btrfs", "size": "big"}'])).code, 0);
    await cluster.start('n3');
    const clusterApi = cluster.api('n3');
    await waitUntilFound('n3 is online', async () =>
      (await clusterApi.get(members, { name: 'n3' }, signal))?.status?.state === 'Online' ? true : undefined,
    );
    assert.equal(await clusterApi.get(storagePools, { name: 'local' }, signal), undefined);
  });

  it('does not bootstrap a second cluster when its database is lost', async () => {
    await cluster.start('n1');
    await cluster.stop('n1');
    await rename(fileOf('n1', 'dqlite'), fileOf('n1', 'lost'));
    const { code, stderr } = await run('n1');
    assert.equal(code, 1);
    assert.match(stderr, /^musterd: the only member of the cluster cannot start: its database is gone/);
  });

  it('refuses keys of another cluster', async () => {
    assert.equal((await cluster.init('other')).code, 0);
    await copyFile(fileOf('other', 'cluster.crt'), fileOf('n1', 'cluster.crt'));
    const { code, stderr } = await run('n1');
    assert.equal(code, 1);
    assert.match(stderr, /^musterd: the keys in .* cannot be used: .*they belong to different clusters\n$/);
  });

  it('refuses an invalid config file', async () => {
    await writeFile(fileOf('n1', 'config.json'), '{"name": "n1"}');
    const { code, stderr } = await run('n1');
    assert.equal(code, 1);
    assert.match(stderr, /config\.json is invalid/);
  });

  it('serves its readiness to any client', async () => {
    await cluster.start('n1');
    await waitUntilOnline();
    const { address } = await cluster.config('n1');
    const dispatcher = new Agent({ connect: { rejectUnauthorized: false } });
    const { statusCode, body } = await request(`https://${address}/readyz`, { dispatcher });
    assert.deepEqual([statusCode, await body.text()], [200, 'ok']);
    await dispatcher.destroy();
  });

  it('reports in "musterd status" that it is not running', async () => {
    const { code, stdout } = await runMusterd(['status', '--data-dir', cluster.dataDir('n1'), '-o', 'json']);
    assert.equal(code, 1);
    assert.deepEqual((JSON.parse(stdout) as { isRunning: boolean }).isRunning, false);
  });
});
