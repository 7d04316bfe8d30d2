import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { describeNetwork } from '../../scripts/lab/spec.ts';
import { findCondition, isTrue } from '../../src/api/conditions.ts';
import {
  instances,
  snapshots,
  trashItems,
  networks,
  storageVolumes,
} from '../../src/api/generated/resources.ts';
import { usePrompt } from '../support/clients/prompt.ts';
import { runMuster, tryMuster } from '../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { startGitServer } from '../support/servers/git-server.ts';
import { checkUndo, writeRandom } from '../support/workloads/check-undo.ts';
import { buildConfigMap, makeTenant } from '../support/workloads/git-objects.ts';
import { applyImage, buildInstance, waitUntilReady } from '../support/workloads/instances.ts';
import { addTenant } from '../support/workloads/tenants.ts';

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
    await muster('snapshot web early');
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
    await muster('restore web early');
    await untilReads('web', '/mark', 'early\n');
    await muster('trash restore --instance web --overwrite');
    await untilReads('web', '/mark', 'late\n');
    await shell('web', 'echo last >/mark');
    await muster('rebuild --force web');
    await muster('trash restore --instance web --as copy');
    await untilReads('copy', '/mark', 'last\n');
  });

  it('brings back an instance and its volume that Git has pruned, before or after the revert', async () => {
    await using server = await startGitServer({ host: `${describeNetwork(cluster().lab.spec)}.1` });
    await using api = cluster().openApi(1);
    const repository = await server.create('shop');
    const devices = { data: { type: 'disk', disk: { volume: 'rows', path: '/data' } } } as const;
    const files = {
      'a.json': { ...buildInstance('pruned'), spec: { image: 'busybox', rebuild: 'once', devices } },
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
    await muster(`git add shop ${repository.url} --service-account git --prune All`);
    await waitUntilReady(cluster(), ['pruned']);
    await shell('pruned', 'echo pruned | tee /mark >/data/mark');
    await muster('snapshot pruned whole --with-volumes');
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

  it('keeps the disk when a restore fails, and when a quota is full', async () => {
    await muster('profile create extra');
    await muster('launch busybox frail -p default -p extra');
    await shell('frail', 'echo frail >/mark');
    const hard = { 'count/trashitems.muster.dev': '0' };
    await cluster().apply({
      apiVersion: 'v1',
      kind: 'ResourceQuota',
      metadata: { name: 'full' },
      spec: { hard },
    });
    await muster('delete --force frail');
    await muster('profile device add extra gone disk source=/var/empty path=/gone');
    const { code, stderr } = await tryMuster(cluster(), ['trash', 'restore', '--instance', 'frail']);
    assert.equal(code, 1, stderr);
    await muster('profile device remove extra gone');
    await muster('trash restore --instance frail');
    await untilReads('frail', '/mark', 'frail\n');
  });

  it('swaps a btrfs disk with its version in the trash, and purges only enough trash to free the needed space', async () => {
    await muster('storage create small btrfs size=512MiB');
    await checkUndo(
      (words) => runMuster(cluster(), words),
      'small',
      async (name) => {
        const free = await shell(name, "sync; df -m / | awk 'END { print $4 }'");
        await shell(name, writeRandom(Number(free) - 20));
      },
    );
    const events = await cluster().kubectl(['get', 'events', '--field-selector', 'reason=Dropped']);
    assert.match(events, /junk cannot be restored any more: pool small is short of space/);
  });

  it('fails a restore whose root disk and volume exceed their sizes, and names the sizes that they need', async () => {
    const place = path.join(cluster().directory, 'backups');
    await mkdir(place);
    await muster('storage volume create small tight size=8MiB');
    await muster('launch busybox tight --storage small -d root,size=12MiB -v tight:/data');
    await cluster().kubectl(['label', 'instance', 'tight', 'app=tight']);
    // The copies share their data until a backup stores each of them.
    const fill = 'head -c 4000000 /dev/urandom >a; sync; for n in 1 2 3; do cp --reflink=always a $n; done';
    await shell('tight', `set -e; for d in / /data; do cd $d; ${fill}; done`);
    await muster(`backup create tight ${place} --member n1 --selector app=tight`);
    await muster('backup run tight');
    const words = ['backup', 'restore', place, '--instance', 'tight', '--as', 'over'];
    const { code, stderr } = await tryMuster(cluster(), words);
    const [, size = ''] = /instance default\/over: cannot write .*? at least (\d+MiB)/.exec(stderr) ?? [];
    assert(code === 1 && size !== '' && stderr.includes('volume default/over-tight: cannot write'), stderr);
    await eventually('its Events', 20_000, async () =>
      assert.match(
        await cluster().kubectl(['get', 'events', '--field-selector', 'reason=OverSize']),
        /instance\/over /,
      ),
    );
    await muster(`config device set over root size=${size}`);
    await eventually('a write', 60_000, async () => {
      assert.equal(findCondition((await cluster().get(instances, 'over')).status, 'OverSize'), undefined);
      await shell('over', 'echo more >/more; sync');
    });
    await muster('delete --force --purge tight over');
    for (const name of ['tight', 'over-tight']) await muster(`storage volume delete small ${name} --purge`);
  });

  it('gives an overwritten instance its address, although its MAC address changes', async () => {
    await cluster().apply({
      apiVersion: networks.apiVersion,
      kind: networks.kind,
      metadata: { name: 'wide' },
      spec: { type: 'bridge', bridge: { mode: 'vxlan' } },
    });
    const readMac = () => shell('lease', 'cat /sys/class/net/eth0/address');
    await muster('launch busybox lease --network wide');
    const mac = await readMac();
    await muster('delete --force lease');
    await muster('launch busybox lease --network wide');
    await muster('trash restore --instance lease --overwrite');
    assert.deepEqual(
      [isTrue((await cluster().get(instances, 'lease')).status, 'Serving'), await readMac()],
      [true, mac],
    );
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

  it('keeps the items of a member that is renamed', async () => {
    await muster('launch busybox moved');
    await shell('moved', 'echo kept >/mark');
    await muster('delete --force moved');
    await muster('cluster rename n1 oak');
    await muster('trash restore --instance moved');
    await untilReads('moved', '/mark', 'kept\n');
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
