import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { describeNetwork } from '../../scripts/lab/spec.ts';
import { instances, snapshots, trashItems, storageVolumes } from '../../src/api/generated/resources.ts';
import { usePrompt } from '../support/clients/prompt.ts';
import { runMuster, tryMuster } from '../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { startGitServer } from '../support/servers/git-server.ts';
import { buildConfigMap, makeTenant } from '../support/workloads/git-objects.ts';
import { applyImage, buildInstance, waitUntilReady } from '../support/workloads/instances.ts';
import { addTenant } from '../support/workloads/tenants.ts';

// `test/slow/trash.test.ts` has the variants and faults.
describe('smoke: the trash of a new cluster', function () {
  this.timeout(clusterTimeoutMs);
  this.bail(true); // each case continues from the previous one
  const cluster = useTestCluster({
    name: 'trash',
    members: 1,
    prepare: applyImage,
  });
  const { muster } = usePrompt(cluster);
  const shell = (name: string, script: string, namespace = 'default') =>
    runMuster(cluster(), ['exec', name, '-n', namespace, '--', 'sh', '-c', script]);
  const untilReads = (name: string, file: string, text: string, namespace = 'default') =>
    eventually(`${file} of ${name}`, 60_000, async () =>
      assert.equal(await shell(name, `cat ${file}`, namespace), text),
    );
  const listItems = (namespace = 'default') => cluster().list(trashItems, { namespace });
  const listDisks = () =>
    globSync('pools/local/instances/*_*', { cwd: cluster().lab.member(1).dataDirectory });

  it('brings back a deleted instance with its snapshot, and a deleted volume', async () => {
    await muster('launch busybox web -v data:/data');
    await shell('web', 'echo early >/mark; echo files >/data/mark');
    await muster('snapshot web early --without-volumes');
    await shell('web', 'echo late >/mark');
    const { stderr } = await tryMuster(cluster(), ['delete', '--force', 'web']);
    assert.match(
      stderr,
      /^Note: Instance web: "muster trash restore" can undo that for 24 hours, until \S+Z$/m,
    );
    await muster('storage volume delete local data');
    await eventually('both items', 30_000, async () =>
      assert.deepEqual(
        (await listItems()).map(({ spec }) => [spec.of.name, spec.reason, spec.erasedBy]),
        [
          ['data', 'Deleted', 'admin'],
          ['web', 'Deleted', 'admin'],
        ],
      ),
    );
    await muster('trash restore --instance web');
    await untilReads('web', '/mark /data/mark', 'late\nfiles\n');
    assert.deepEqual(
      (await cluster().list(snapshots)).map(({ metadata }) => metadata.name),
      ['web.early'],
    );
    assert.deepEqual(await listItems(), []);
  });

  it('undoes the restore of a snapshot, and a rebuild', async () => {
    await muster('restore web early --without-volumes');
    await untilReads('web', '/mark', 'early\n');
    await muster('trash restore --instance web --overwrite');
    await untilReads('web', '/mark', 'late\n');
    await shell('web', 'echo last >/mark');
    await muster('rebuild --force web');
    await muster('trash restore --instance web --as copy');
    await untilReads('copy', '/mark', 'last\n');
    await assert.rejects(shell('copy', 'rm /data/mark'), /Read-only/);
  });

  it('brings back an instance and its volume that Git has pruned, before or after the revert', async () => {
    await using server = await startGitServer({ host: `${describeNetwork(cluster().lab.spec)}.1` });
    await using api = cluster().openApi(1);
    const repository = await server.create('shop');
    const devices = { data: { type: 'disk', disk: { volume: 'rows', path: '/data' } } } as const;
    const files = {
      'a.json': { ...buildInstance('pruned'), spec: { image: 'busybox', devices } },
      'v.json': {
        apiVersion: storageVolumes.apiVersion,
        kind: storageVolumes.kind,
        metadata: { name: 'rows' },
        spec: { pool: 'local' },
      },
    };
    await repository.commit({ ...files, 'b.json': buildConfigMap('stays') });
    await makeTenant(api, 'default');
    await cluster().kubectl([
      'patch',
      'cluster',
      'cluster',
      '--type=merge',
      '-p',
      JSON.stringify({ spec: { gitServers: [server.url] } }),
    ]);
    await muster(`git add shop ${repository.url} --service-account git --prune All --hold None`);
    await waitUntilReady(cluster(), ['pruned']);
    await shell('pruned', 'echo pruned | tee /mark >/data/mark');
    await muster('snapshot pruned whole');
    const sync = async (change: Parameters<typeof repository.commit>[0]) => {
      await repository.commit(change);
      await muster('git sync shop');
    };
    for (const isRevertedFirst of [true, false]) {
      await sync({ 'a.json': undefined, 'v.json': undefined });
      await cluster().kubectl(['wait', '--for=delete', 'instance/pruned', 'storagevolume/rows']);
      assert.match(await muster('trash list'), /pruned +Deleted +system:serviceaccount:default:git/);
      if (isRevertedFirst) await sync(files);
      await muster('trash restore --instance pruned --overwrite');
      if (!isRevertedFirst) await sync(files);
      await waitUntilReady(cluster(), ['pruned']);
      assert.equal(await shell('pruned', 'cat /mark /data/mark; rm /mark /data/mark'), 'pruned\npruned\n');
      await muster('restore pruned whole');
      await untilReads('pruned', '/mark /data/mark', 'pruned\npruned\n');
    }
    await cluster().kubectl(['delete', 'gitrepository', 'shop']);
  });

  it('shows the items of a deleted namespace only to administrators, who can restore them', async () => {
    const red = await addTenant(cluster(), 'red');
    for (const name of ['old', 'app']) {
      await red.muster(`launch busybox ${name}`);
      await shell(name, `echo ${name} >/mark`, 'red');
    }
    await red.muster('snapshot app kept');
    await red.muster('delete --force old');
    await cluster().kubectl(['delete', 'namespace', 'red']);
    const [app, old] = await listItems('muster-system');
    assert.deepEqual(
      [app, old].map((item) => [item?.spec.of.name, item?.spec.reason, item?.spec.snapshots?.length]),
      [
        ['app', 'NamespaceDeleted', 1],
        ['old', 'Deleted', 0],
      ],
    );
    await cluster().kubectl(['create', 'namespace', 'red']);
    assert.deepEqual(await listItems('red'), []);
    await muster(`trash restore ${app?.metadata.name ?? ''}`);
    await untilReads('app', '/mark', 'app\n');
    await muster('restore app kept');
  });

  it('refuses a trash item that a user has created directly', async () => {
    const [item] = await listItems();
    const forged = {
      apiVersion: trashItems.apiVersion,
      kind: trashItems.kind,
      metadata: { name: 'forged' },
      spec: item?.spec,
    };
    await assert.rejects(cluster().apply(forged), /only members create trash items/);
  });

  it('leaves nothing in the pool after a purge', async () => {
    const names = (await cluster().list(instances)).map(({ metadata }) => metadata.name);
    const { code, stderr } = await tryMuster(cluster(), ['delete', '--force', '--purge', ...names]);
    assert.deepEqual([code, stderr.includes('can undo')], [0, false], stderr);
    for (const name of ['data', 'rows']) await muster(`storage volume delete local ${name} --purge`);
    for (const namespace of ['default', 'muster-system'])
      await muster(`trash purge --all --yes -n ${namespace}`);
    await eventually('an empty pool', 30_000, async () =>
      assert.deepEqual([await listItems(), listDisks()], [[], []]),
    );
    assert.doesNotMatch(await muster('stray list'), /_/);
  });
});
