import assert from 'node:assert/strict';
import { mkdir, readFile, rename, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { buildBusyboxImage } from '../../../scripts/build-image.ts';
import { tryCommand } from '../../../scripts/lab/run-command.ts';
import { instances, restorePoints, snapshots, storageVolumes } from '../../../src/api/generated/resources.ts';
import { runMuster, tryMuster } from '../../support/clients/run-muster.ts';
import { clusterTimeoutMs, kubectlPath, useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { applyImage, applyInstances } from '../../support/workloads/instances.ts';

describe('long: the backups of a tenant', function () {
  this.timeout(clusterTimeoutMs);
  this.bail(true); // each continues where the previous one ended
  const cluster = useTestCluster({ name: 'points', members: 1, prepare: applyImage });
  const at = (name: string): string => path.join(cluster().directory, name);
  const ann = () => ({ kubectlEnv: { ...cluster().kubectlEnv, KUBECONFIG: at('ann.kubeconfig') } });
  const admin = (...words: string[]) => runMuster(cluster(), words);
  const tenant = (...words: string[]) => runMuster(ann(), words);
  const refused = async (...words: string[]): Promise<string> => {
    const { code, stderr } = await tryMuster(ann(), words);
    assert.notEqual(code, 0, stderr);
    return stderr;
  };
  const kubectl = (words: readonly string[], input = '') =>
    tryCommand(kubectlPath, words, { env: ann().kubectlEnv, input, timeoutMs: 60_000 });
  const operate = async (spec: object): Promise<string> => {
    const head = { apiVersion: 'muster.dev/v1alpha1', kind: 'Operation', metadata: { generateName: 'op-' } };
    const whole = {
      action: 'RestoreBackup',
      restorePoint: id,
      of: { kind: 'Instance', name: 'web' },
      ...spec,
    };
    return (await kubectl(['create', '-f', '-'], JSON.stringify({ ...head, spec: whole }))).stderr;
  };
  const listIds = async (namespace = 'blue') =>
    (await cluster().list(restorePoints, { namespace })).map(({ metadata }) => metadata.name);
  const untilIds = (want: readonly string[], namespace?: string) =>
    eventually('the restore points', 60_000, async () => assert.deepEqual(await listIds(namespace), want));
  const read = (name: string, ...files: string[]) =>
    eventually(`${name} runs`, 60_000, () => tenant('exec', name, '--', 'cat', ...files));
  let id = '';

  async function backUp(): Promise<void> {
    await admin('backup', 'run', 'nightly');
    id = await cluster().kubectl(['get', 'backupschedule/nightly', '-o', 'jsonpath={.status.lastRun.id}']);
    await untilIds([id], 'default');
  }

  before(async () => {
    await applyInstances(cluster(), ['payroll']);
    await admin('volume', 'create', 'local', 'disk', 'size=16MiB', '--type', 'block', '--target', 'n1');
    await cluster().kubectl(['wait', '--for=condition=Ready', 'storagevolume/disk']);
    const disk = `${(await cluster().get(storageVolumes, 'disk')).status?.path ?? ''}/root.img`;
    await mkdir(at('files'));
    await writeFile(at('files/inside'), 'ext4\n');
    const formatted = await cluster().onHost(cluster().lab.member(1), [
      'mkfs.ext4',
      '-qF',
      '-d',
      at('files'),
      disk,
    ]);
    assert.equal(formatted.code, 0, formatted.stderr);
    await admin('project', 'create', 'blue');
    await writeFile(at('ann.kubeconfig'), await admin('auth', 'add', 'ann'), { mode: 0o600 });
    await admin('auth', 'grant', 'ann', 'operator', '-n', 'blue');
    await kubectl(['config', 'set-context', '--current', '--namespace=blue']);
    await buildBusyboxImage(at('own.tar.xz'));
    await tenant('image', 'import', at('own.tar.xz'), '--alias', 'own');
    await tenant('volume', 'create', 'local', 'data');
    await tenant('create', 'own', 'web');
    await tenant('volume', 'attach', 'local', 'data', 'web', '/data');
    await tenant('start', 'web');
    await tenant('exec', 'web', '--', 'sh', '-c', 'echo root >/kept; echo volume >/data/kept');
    await mkdir(at('vault'));
    await admin(
      'backup',
      'create',
      'nightly',
      at('vault'),
      '--member',
      'n1',
      '--keep',
      '1',
      '--key-file',
      at('key'),
    );
    await backUp();
    await untilIds([id]);
  });

  it('lets an administrator pull single files', async () => {
    const key = ['--key-file', at('key')];
    assert.match(
      await admin('backup', 'file', 'list', at('vault'), 'web', ...key),
      /file +0644 +0:0 +5 .* kept\n/,
    );
    assert.equal(await admin('backup', 'file', 'pull', at('vault'), 'web/kept', '-', ...key), 'root\n');
    await admin('backup', 'file', 'pull', at('vault'), 'data/', at('out'), '-rp', '--volume', ...key);
    assert.equal(await readFile(at('out/data/kept'), 'utf8'), 'volume\n');
    assert.equal(
      await admin('backup', 'file', 'pull', at('vault'), 'disk/inside', '-', '--volume', ...key),
      'ext4\n',
    );
  });

  it('shows the tenant their own items, and nothing else', async () => {
    assert.match(
      await tenant('backup', 'list'),
      new RegExp(`\n${id} .* 1 instance, 1 volume +one instant\n$`),
    );
    assert.doesNotMatch(
      await tenant('backup', 'points', '-o', 'json'),
      /payroll|vault|backup-nightly|default/,
    );
    for (const words of [
      ['restorepoints', '-n', 'default'],
      ['restorepoints', '-A'],
      ['backupschedules'],
      ['backuprestores'],
    ])
      assert.match((await kubectl(['get', ...words])).stderr, /Forbidden/);
  });

  it('lets not even an administrator write a restore point', async () => {
    const point = ['restorepoint', id, '-n', 'blue'];
    const forged = await cluster().get(restorePoints, id, { namespace: 'blue' });
    await assert.rejects(
      cluster().apply({ ...forged, metadata: { name: 'forged', namespace: 'blue' } }),
      /read-only/,
    );
    await assert.rejects(
      cluster().kubectl(['patch', ...point, '--type=merge', '-p', '{"spec":{"items":[]}}']),
      /read-only/,
    );
    await assert.rejects(cluster().kubectl(['delete', ...point]), /read-only/);
  });

  it("refuses another namespace's data, and an overwrite that is not explicit", async () => {
    assert.match(
      await refused('backup', 'restore', '--instance', 'payroll'),
      /no backup of namespace blue has/,
    );
    assert.match(
      await refused('backup', 'restore', '--instance', 'payroll', '-n', 'default'),
      /cannot list|forbidden/i,
    );
    assert.match(
      await operate({ of: { kind: 'Instance', name: 'payroll' } }),
      /"payroll" is not in this backup/,
    );
    assert.match(
      await refused('backup', 'restore', '--instance', 'web', '--target-project', 'default'),
      /needs a place/,
    );
    assert.match(await operate({ restorePoint: 'other' }), /restore point not found/);
    assert.match(await operate({}), /already exists/);
    assert.match(await operate({ overwrite: true }), /spec\.diskID: Required/);
    assert.match(await operate({ overwrite: true, diskID: 'former' }), /not the current disk/);
  });

  it('restores a deleted instance with its volume', async () => {
    await tenant('delete', '--force', 'web');
    await tenant('volume', 'delete', 'local', 'data');
    await tenant('backup', 'restore', '--instance', 'web');
    assert.equal(await read('web', '/kept', '/data/kept'), 'root\nvolume\n');
  });

  it('overwrites an instance, and keeps a snapshot', async () => {
    await tenant('exec', 'web', '--', 'sh', '-c', 'echo later >/kept');
    await tenant('backup', 'restore', '--instance', 'web', '--overwrite');
    assert.equal(await read('web', '/kept'), 'root\n');
    assert.ok(
      (await cluster().list(snapshots, { namespace: 'blue' })).some(({ spec }) => spec.of.name === 'web'),
    );
  });

  it("applies the tenant's quota", async () => {
    await cluster().kubectl(['create', 'quota', 'few', '-n', 'blue', '--hard=count/instances.muster.dev=1']);
    assert.match(await refused('backup', 'restore', '--instance', 'web', '--as', 'second'), /exceeded quota/);
    assert.equal((await cluster().list(instances, { namespace: 'blue' })).length, 1);
    await cluster().kubectl(['delete', 'quota', 'few', '-n', 'blue']);
  });

  it("enforces the tenant's Restriction on a restore, and rolls back the partial restore", async () => {
    const metadata = { name: 'default', namespace: 'blue' };
    await cluster().apply({ apiVersion: 'muster.dev/v1alpha1', kind: 'Restriction', metadata, spec: {} });
    await tenant('exec', 'web', '--', 'sh', '-c', 'echo later >/kept');
    assert.match(
      await refused('backup', 'restore', '--instance', 'web', '--overwrite'),
      /Restriction of namespace blue/,
    );
    assert.equal(await read('web', '/kept'), 'later\n');
    await tenant('backup', 'restore', '--instance', 'web', '--as', 'twin');
    assert.equal(await read('twin', '/kept', '/data/kept'), 'root\nvolume\n');
    await cluster().kubectl(['delete', 'restriction', 'default', '-n', 'blue']);
  });

  it('does not name the destination when it cannot be read', async () => {
    await rename(at('vault'), at('away'));
    const stderr = await refused('backup', 'restore', '--volume', 'data', '--as', 'second');
    await rename(at('away'), at('vault'));
    assert.match(stderr, /an administrator can read the cause in BackupRestore operation-/);
    assert.doesNotMatch((await kubectl(['get', 'operations,events', '-o', 'yaml'])).stdout, /vault/);
  });

  it('shows a recreated namespace the former backups only while an administrator allows it', async () => {
    await cluster().kubectl(['delete', 'namespace', 'blue'], { timeoutMs: 120_000 });
    await admin('project', 'create', 'blue');
    const uid = await cluster().kubectl(['get', 'namespace/blue', '-o', 'jsonpath={.metadata.uid}']);
    const inherit = (value: string) =>
      cluster().kubectl([
        'annotate',
        '--overwrite',
        'backupschedule/nightly',
        `muster.dev/inherit-backups=${value}`,
      ]);
    await inherit(uid);
    await untilIds([id]);
    await inherit('');
    await untilIds([]);
  });

  it('removes the restore points of a pruned backup and of a deleted schedule', async () => {
    await backUp();
    assert.deepEqual(await listIds(), []);
    await admin('backup', 'delete', 'nightly');
    await untilIds([], 'default');
  });
});
