import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, readdir, readFile, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { readDemoObjects } from '../../../scripts/demo/demo-objects.ts';
import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { root } from '../../../scripts/root.ts';
import {
  backupRestores,
  backupSchedules,
  images,
  instances,
  members,
  snapshots,
} from '../../../src/api/generated/resources.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { restoreOnNewHosts, tryMuster } from '../../support/clusters/restore-cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { assertAnswers, buildInstance, waitUntilReady } from '../../support/workloads/instances.ts';

const demo = path.join(root, 'manifests/demo');

describe('long: a backup of the demo is restored on new hosts', function () {
  this.timeout(600_000);
  this.bail(true); // each goes on where the one before it ended
  const cluster = useTestCluster({
    name: 'restore',
    members: 3,
    // As in "npm start", also after the restore: the manifests must find nothing to undo.
    runArguments: ({ name }, directory) =>
      name === 'n1' ? ['--manifests', path.join(directory, 'manifests')] : [],
  });
  const place = (): string => path.join(cluster().directory, 'backups');
  const key = (): readonly string[] => ['--key-file', path.join(cluster().directory, 'backup.key')];
  const muster = (...words: readonly string[]) => runMuster(cluster(), words);
  const shell = (name: string, script: string) => muster('exec', name, '--', 'sh', '-c', script);
  const listStates = async () =>
    (await muster('backup', 'list', place(), '-o', 'csv')).match(/Complete|Partial|Unfinished/g);
  const listUids = async () => (await cluster().list(instances)).map(({ metadata }) => metadata.uid);
  let names: readonly string[] = [];
  let uids: readonly (string | undefined)[] = [];
  let sum = '';
  let complete = '';
  const chosen = (): readonly string[] => [...key(), '--id', complete];

  it('runs the demo, with data in its instances and in a volume', async () => {
    await symlink(demo, path.join(cluster().directory, 'manifests'));
    names = [...(await readDemoObjects(demo)).instances, 'db'];
    const metadata = { name: 'data', namespace: 'default' };
    await cluster().apply({
      apiVersion: 'muster.dev/v1alpha1',
      kind: 'StorageVolume',
      metadata,
      spec: { pool: 'local', member: 'n3' },
    });
    const data = { type: 'disk', disk: { path: '/data', volume: 'data' } } as const;
    await cluster().apply(buildInstance('db', { placement: { member: 'n3' }, devices: { data } }));
    await eventually('the instances', 60_000, async () =>
      assert.equal((await listUids()).length, names.length),
    );
    await waitUntilReady(cluster(), names);
    for (const name of names) await shell(name, `echo of ${name} >/kept`);
    sum = await shell('db', 'head -c 3000000 /dev/urandom >/data/rows; md5sum /data/rows');
    uids = await listUids();
  });

  it('reports that a directory is missing, and does not make it', async () => {
    await muster(
      'backup',
      'create',
      'nightly',
      place(),
      '--member',
      'n2',
      '--keep',
      '1',
      '--schedule',
      '0 0 1 1 *',
      ...key(),
    );
    const { code, stderr } = await tryMuster(cluster(), ['backup', 'run', 'nightly']);
    assert.equal(code, 1);
    assert.match(stderr, /has failed: directory .*backups does not exist: create or mount it/);
  });

  it('writes and verifies a backup that is unreadable without its key, and leaves no snapshot', async () => {
    await mkdir(place());
    assert.match(await muster('backup', 'run', 'nightly'), /is complete: the store and 7 disks and images/);
    const { status } = await cluster().get(backupSchedules, 'nightly');
    const directory = path.join(place(), status?.lastComplete?.id ?? '');
    for (const file of (await readdir(directory)).filter((name) => name !== 'backup.json'))
      assert.match(await readFile(path.join(directory, file), 'latin1'), /^age-encryption\.org\/v1\n/);
    assert.match(await muster('backup', 'verify', place(), ...key()), /all 8 files/);
    await eventually('end of the snapshots', 30_000, async () =>
      assert.deepEqual(await cluster().list(snapshots), []),
    );
  });

  it('prunes the older backup, and leaves unrelated data untouched', async () => {
    const older = (await cluster().get(backupSchedules, 'nightly')).status?.lastComplete?.id ?? '';
    await writeFile(path.join(place(), older, 'notes'), 'mine');
    await muster('backup', 'run', 'nightly');
    assert.deepEqual(
      [await listStates(), await readdir(path.join(place(), older))],
      [['Complete'], ['notes']],
    );
  });

  it('makes a partial backup while a member is offline, and keeps the complete one', async () => {
    await cluster().kill(cluster().lab.member(3));
    await eventually('n3 offline', 60_000, async () =>
      assert.equal((await cluster().get(members, 'n3')).status?.state, 'Offline'),
    );
    const { stderr } = await tryMuster(cluster(), ['backup', 'run', 'nightly']);
    assert.match(stderr, /is partial: \d+ missing/);
    assert.match(stderr, /volume default\/data: member n3 is offline/);
    assert.deepEqual(await listStates(), ['Partial', 'Complete']);
    const unchosen = await tryMuster(cluster(), ['backup', 'verify', place(), ...key()]);
    complete =
      /and (\S+) is the newest complete one; choose/.exec(unchosen.stderr)?.[1] ??
      assert.fail(unchosen.stderr);
    assert.match(await cluster().kubectl(['events', '-A', '--types=Warning']), /BackupPartial/);
    assert.match((await tryMuster(cluster(), ['doctor'])).stdout, /WARN +backup nightly +.*\d+ missing/);
  });

  it('restores the store on new hosts, with one host fewer', async () => {
    await restoreOnNewHosts(cluster(), [place(), ...chosen()], 2);
    assert.equal((await cluster().get(backupSchedules, 'nightly')).spec.suspend, true);
    await eventually('a disk that is missed', 60_000, async () => {
      assert.match(await cluster().kubectl(['get', 'instances', '-o', 'yaml']), /RootDiskGone/);
    });
  });

  it('continues after an interruption, and names what it cannot bring back', async () => {
    const [program, ...first] = musterProgram();
    const child = spawn(program, [...first, 'backup', 'restore', place(), ...chosen()], {
      env: cluster().kubectlEnv,
    });
    const exit = once(child, 'exit');
    await eventually('the restore', 60_000, async () =>
      assert.equal((await cluster().list(backupRestores)).length, 1),
    );
    child.kill('SIGKILL');
    assert.deepEqual(await exit, [null, 'SIGKILL']);
    const { code, stderr } = await tryMuster(cluster(), ['backup', 'restore', place(), ...chosen()]);
    assert.equal(code, 1);
    assert.match(
      stderr,
      /instance default\/db was not restored: its member n3 does not exist.*--replace n3=MEMBER/,
    );
    // The members read the backup themselves, so the first restore may have ended by now.
    assert.match(stderr, /instance default\/web-\d (is restored|already has its data)/);
  });

  it('restores every instance with its data, and those of the lost member on another member', async () => {
    const refused = await tryMuster(cluster(), [
      'backup',
      'restore',
      place(),
      ...chosen(),
      '--replace',
      'n2=n1',
    ]);
    assert.match(refused.stderr, /n2 is online, so its instances are not lost/);
    await muster('backup', 'restore', place(), ...chosen(), '--replace', 'n3=n2');
    await waitUntilReady(cluster(), names);
    for (const name of names) assert.equal(await shell(name, 'cat /kept'), `of ${name}\n`);
    assert.equal(await shell('db', 'md5sum /data/rows'), sum);
    assert.deepEqual(await listUids(), uids);
    await assertAnswers(cluster(), await cluster().list(instances));
  });

  it('leaves existing disks untouched, and no temporary objects behind', async () => {
    await shell('db', 'echo later >/kept; echo later >/data/rows');
    assert.match(await muster('backup', 'restore', place(), ...chosen()), /^0 restored, 7 unchanged/);
    assert.equal(await shell('db', 'cat /kept /data/rows'), 'later\nlater\n');
    await eventually('end of the images that brought the disks', 60_000, async () => {
      assert.deepEqual(await cluster().list(images, { namespace: 'muster-system' }), []);
    });
  });

  it('places new instances and makes complete backups once the lost member is removed', async () => {
    await assert.rejects(muster('launch', 'busybox', 'new'), /has not reported since: n3/);
    await muster('cluster', 'remove', 'n3', '--yes');
    await waitUntilReady(cluster(), ['new']);
    assert.match(await muster('backup', 'run', 'nightly'), /is complete: the store and 8 disks and images/);
  });
});
