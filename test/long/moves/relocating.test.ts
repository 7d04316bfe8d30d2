import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { images, instances, networks, storageVolumes } from '../../../src/api/generated/resources.ts';
import { identityOf } from '../../../src/api/identity.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import {
  findTraces,
  launchDiarist,
  prepareMoves,
  runInside,
  waitUntilVolumeSettled,
} from '../../support/workloads/moves.ts';

describe('cluster: other pools, members and namespaces', function () {
  this.timeout(clusterTimeoutMs);
  const cluster = useTestCluster({ name: 'relocating', members: 2, prepare: prepareMoves });
  const muster = (words: string) => runMuster(cluster(), words.split(' '));
  const inside = (name: string, script: string) => runInside(cluster(), name, script);
  const listNames = (kind: string, namespace = 'default') =>
    cluster().kubectl(['get', kind, '-n', namespace, '-o', 'name']);
  let directory: string;

  before(async () => {
    directory = mkdtempSync(join(tmpdir(), 'muster-relocating-'));
    await launchDiarist(cluster(), 'web', 'n1', 'local');
    await muster('snapshot web before');
  });
  after(() => {
    rmSync(directory, { recursive: true, force: true });
  });

  it('moves a running instance with its snapshot into another pool of its member', async () => {
    await muster('move web --storage fast');
    assert.equal(await inside('web', 'cat /diary'), 'start\nstop\nstart\n');
    // The former copy is removed in the background.
    await eventually('change', 30_000, async () =>
      assert.doesNotMatch((await findTraces(cluster(), 'web')).join(), /\/local\//),
    );
    const traces = await findTraces(cluster(), 'web');
    assert.equal(traces.filter((trace) => trace.includes('/ids/')).length, 1);
    await muster('restore web before');
    assert.equal(await inside('web', 'cat /diary'), 'start\nstart\n');
  });

  it('reports a spec.moveToPool that the root device does not name', async () => {
    const request = (moveToPool: string | null) =>
      cluster().kubectl([
        'patch',
        'instance',
        'web',
        '--type=merge',
        '-p',
        JSON.stringify({ spec: { moveToPool } }),
      ]);
    await request('local');
    await eventually('change', 30_000, async () =>
      assert.match(
        await cluster().kubectl(['get', 'instance', 'web', '-o', 'json']),
        /spec.moveToPool has no effect/,
      ),
    );
    await request(null);
  });

  it('imports an exported disk that uses a larger UID/GID range than its spec requests', async () => {
    const file = join(directory, 'wide.tar');
    await muster('launch busybox wide --target n2 -c security.idmap.size=300000');
    await inside('wide', 'touch /high; chown 200000 /high');
    await muster('config unset wide security.idmap.size');
    await muster(`export wide ${file}`);
    await muster(`import ${file} wide2`);
    await muster('start wide2');
    assert.match(await inside('wide2', 'ls -ln /high'), / 200000 /);
    await muster('delete --force wide wide2');
  });

  it('renames a volume on its member, in a namespace that may not choose members', async () => {
    const file = join(directory, 'restriction.json');
    const metadata = { name: 'default', namespace: 'narrow' };
    const spec = { snapshots: true, backups: true };
    writeFileSync(
      file,
      JSON.stringify({ apiVersion: 'muster.dev/v1alpha1', kind: 'Restriction', metadata, spec }),
    );
    await cluster().kubectl(['create', 'namespace', 'narrow']);
    for (const member of ['n1', 'n2'])
      await muster(`volume create -n narrow local on-${member} --target ${member}`);
    await cluster().kubectl(['create', '-f', file]);
    for (const member of ['n1', 'n2']) {
      await muster(`volume move -n narrow local/on-${member} local/new-${member}`);
      const words = `get storagevolume -n narrow new-${member} -o jsonpath={.status.member}`;
      assert.equal(await cluster().kubectl(words.split(' ')), member);
    }
  });

  it('moves an unused volume with its snapshot to another member, and refuses one in use', async () => {
    await muster('volume create local data --target n1');
    const original = await cluster().get(storageVolumes, 'data');
    await muster('volume attach local data web /data');
    await inside('web', 'echo kept >/data/file');
    await muster('volume snapshot local data old');
    const move = (member: string) =>
      muster(`volume move local/data local/data --destination-target ${member}`);
    await assert.rejects(move('n2'), /instance web uses it/);
    await muster('volume detach local data web');
    await move('n2');
    await waitUntilVolumeSettled(cluster(), 'data', 'n2');
    await muster('volume restore local data old');
    await muster('volume move local/data fast/renamed --destination-target n1');
    const renamed = await cluster().get(storageVolumes, 'renamed');
    assert.equal(identityOf(renamed.metadata), original.metadata.uid);
    await muster('volume attach fast renamed web /data');
    assert.equal(await inside('web', 'cat /data/file'), 'kept\n');
  });

  it('copies with other settings, and leaves nothing of a copy that fails', async () => {
    await muster('copy web twin -c user.role=twin -d root,pool=local');
    const { spec } = await cluster().get(instances, 'twin');
    assert.deepEqual([spec.config, spec.devices?.['root']?.disk?.pool], [{ 'user.role': 'twin' }, 'local']);
    await assert.rejects(
      muster('copy web broken -d root,pool=missing'),
      /everything that was created has been removed/,
    );
    assert.doesNotMatch(await listNames('instances,snapshots'), /broken|copy-/);
  });

  it('replaces a published image, and imports its export', async () => {
    const digestOf = async (name: string) => (await cluster().get(images, name)).status?.digest;
    await muster('publish web --alias golden');
    const first = await digestOf('golden');
    await inside('web', 'echo newer >/version');
    await muster('publish web --alias golden --reuse');
    assert.notEqual(await digestOf('golden'), first);
    const file = join(directory, 'golden');
    await muster(`image export golden ${file}`);
    await muster(`image import ${file}.meta ${file} --alias again`);
    assert.equal(await digestOf('again'), await digestOf('golden'));
    writeFileSync(`${file}.meta`, 'what an export by 0.5.0 has left');
    await muster(`image import ${file}.meta ${file} --alias once-more`);
    assert.equal(await digestOf('once-more'), await digestOf('golden'));
  });

  it('does not keep waiting for an instance whose reserved address is outside the changed subnet', async () => {
    await muster('network create narrow ipv4.address=10.65.0.1/24');
    await muster('launch busybox lost --network narrow -d eth0,ipv4.address=10.65.0.9');
    await muster('network set narrow ipv4.address=10.66.0.1/24');
    await assert.rejects(muster('restart -f lost'), /muster: lost: .*10\.65\.0\.9 is outside/);
  });

  it('moves an instance with its snapshot and volume to another namespace, without its reserved address', async () => {
    const { status } = await cluster().get(networks, 'musterbr0');
    const address = (status?.ipv4Address ?? '').replace(/\d+\/\d+$/, '77');
    await muster(`launch busybox till --target n1 -d eth0,ipv4.address=${address} -v cash:/data`);
    await inside('till', 'echo root >/file; echo volume >/data/file');
    await muster('snapshot till before');
    await cluster().kubectl(['create', 'namespace', 'shop']);
    await muster('move till --target-project shop --target n1');
    assert.equal(await muster('exec -n shop till -- cat /file /data/file'), 'root\nvolume\n');
    assert.match(await listNames('snapshots', 'shop'), /till\.before/);
    assert(!(await muster('list -n shop -o json')).includes(`"${address}"`));
  });

  it('fails a move to another namespace whose pool cannot limit the size, and keeps the original', async () => {
    await cluster().kubectl(['create', 'namespace', 'plain']);
    await muster('launch busybox sized --storage fast -d root,size=200MiB');
    await assert.rejects(
      muster('move sized --target-project plain --storage local'),
      /cannot be created in namespace plain: .*size/,
    );
    assert.equal(await inside('sized', 'echo here'), 'here\n');
    assert.equal(await listNames('instances', 'plain'), '');
    await assert.rejects(
      muster('copy sized unsized -d root,pool=local'),
      /size.*everything that was created has been removed/s,
    );
  });

  it('copies and moves the files of a privileged container to another namespace', async () => {
    await cluster().kubectl(['create', 'namespace', 'trusted']);
    const spec = { hostAccess: [{ instances: ['default/odd', 'trusted/*'], privileged: true }] };
    await cluster().kubectl(['patch', 'cluster/cluster', '--type=merge', '-p', JSON.stringify({ spec })]);
    await muster('launch busybox odd -c security.privileged=true');
    await inside('odd', 'mknod /null c 1 3; touch /high; chown 200000 /high');
    await muster('copy odd twin --target-project trusted');
    await muster('start -n trusted twin');
    await muster('move odd --target-project trusted');
    for (const name of ['twin', 'odd'])
      assert.match(await muster(`exec -n trusted ${name} -- ls -ln /high /null`), / 200000 .*\nc/);
  });
});
