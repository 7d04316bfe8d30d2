import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { images, instances, networks } from '../../src/api/generated/resources.ts';
import { runMuster } from '../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import {
  findTraces,
  launchDiarist,
  prepareMoves,
  runInside,
  waitUntilVolumeSettled,
} from '../support/workloads/moves.ts';

describe('cluster: other pools, members and namespaces', function () {
  this.timeout(clusterTimeoutMs);
  const cluster = useTestCluster({ name: 'relocating', subnet: 179, members: 2, prepare: prepareMoves });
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
    const traces = await findTraces(cluster(), 'web');
    assert(!traces.some((trace) => trace.includes('/local/')), traces.join());
    assert.equal(traces.filter((trace) => trace.includes('/ids/')).length, 1);
    await muster('restore web before');
    assert.equal(await inside('web', 'cat /diary'), 'start\nstart\n');
  });

  it('moves an unused volume with its snapshot to another member, and refuses one in use', async () => {
    await muster('volume create local data --target n1');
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
    await muster('volume attach fast renamed web /data');
    assert.equal(await inside('web', 'cat /data/file'), 'kept\n');
  });

  it('copies with other settings, and leaves nothing of a copy that fails', async () => {
    await muster('copy web twin -c user.role=twin -d root,pool=local');
    const { spec } = await cluster().get(instances, 'twin');
    assert.deepEqual([spec.config, spec.devices?.['root']?.disk?.pool], [{ 'user.role': 'twin' }, 'local']);
    await assert.rejects(muster('copy web broken -d root,pool=missing'), /nothing of it is left/);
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
});
