import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';

import { runCommand } from '../../scripts/lab/run-command.ts';
import { secrets } from '../../src/api/builtin.ts';
import { backupSchedules, snapshots } from '../../src/api/generated/resources.ts';
import type { BackupHeader } from '../../src/backup/backup-index.ts';
import { runMuster, tryMuster } from '../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { applyImage, buildInstance, waitUntilReady } from '../support/workloads/instances.ts';

const mebibyte = 1024 ** 2;

describe('cluster: incremental backups', function () {
  this.timeout(clusterTimeoutMs);
  this.bail(true); // each test continues from the previous one
  const cluster = useTestCluster({
    name: 'increm',
    members: 2,
    prepare: applyImage,
    // Gives each member its own mounts, as if they were separate hosts.
    runtime: () => ({ launcher: ['unshare', '--mount', '--propagation=slave'] }),
  });
  const muster = (...words: readonly string[]) => runMuster(cluster(), words);
  const place = (): string => path.join(cluster().directory, 'backups');
  const key = (): readonly string[] => ['--key-file', path.join(cluster().directory, 'backup.key')];
  const list = async (from = place()) =>
    (JSON.parse(await muster('backup', 'list', from, '-o', 'json')) as { items: BackupHeader[] }).items;
  const hasRelayed = (): boolean =>
    readFileSync(cluster().lab.member(2).logFile, 'utf8').includes('relays this member');

  it('adds only what has changed, sent by the member that has the disk', async () => {
    await cluster().apply(buildInstance('web', { placement: { member: 'n2' } }));
    await waitUntilReady(cluster(), ['web']);
    // tar names its process in the header of each sparse file.
    const fill = 'for n in $(seq 40); do head -c 1000000 /dev/urandom >/f$n; truncate -s 2M /f$n; done';
    await muster('exec', 'web', '--', 'sh', '-ec', fill);
    mkdirSync(place());
    await muster('backup', 'create', 'nightly', place(), '--member', 'n1', '--keep', '1', ...key());
    await muster('backup', 'run', 'nightly');
    const [first] = await list();
    await muster('exec', 'web', '--', 'sh', '-ec', 'cat /f* >/dev/null; echo second >/zz');
    await muster('backup', 'run', 'nightly');
    const [second, ...older] = await list();
    assert.deepEqual(
      [second?.format, second?.repository, older],
      ['muster-cluster-backup/2', first?.repository, []],
    );
    assert.ok((first?.addedBytes ?? 0) > 38 * mebibyte);
    assert.ok((second?.addedBytes ?? Infinity) < 20 * mebibyte, JSON.stringify(second));
    assert.equal(hasRelayed(), false);
    await eventually('no snapshots', 30_000, async () =>
      assert.deepEqual(await cluster().list(snapshots), []),
    );
  });

  it('can be read with restic alone, and only with the key', async () => {
    const [{ id, repository = '' } = assert.fail()] = await list();
    const script = `export RESTIC_PASSWORD=$(grep ^AGE-SECRET-KEY "$0")
      restic --no-cache dump --tag ${id} --path /instance.default.web.tar latest instance.default.web.tar | tar -xO ./zz
      restic --no-cache list snapshots | wc -l
      RESTIC_PASSWORD=muster restic --no-cache snapshots 2>/dev/null || echo refused`;
    const words = [`RESTIC_REPOSITORY=${path.join(place(), repository)}`, 'sh', '-c', script, key()[1] ?? ''];
    assert.equal(await runCommand('env', words), 'second\n3\nrefused\n');
  });

  it('reports a flipped byte with the disk that it affects', async () => {
    assert.match(await muster('backup', 'verify', place(), ...key()), /all 3 files .* are intact/);
    const [largest = ''] = readdirSync(place(), { recursive: true, encoding: 'utf8' })
      .map((file) => path.join(place(), file))
      .toSorted((a, b) => statSync(b).size - statSync(a).size);
    const bytes = readFileSync(largest);
    // Some chunks of a pack may be unused by now.
    for (let at = 1_000; at < bytes.length / 2; at += mebibyte) bytes[at] = (bytes[at] ?? 0) ^ 1;
    writeFileSync(largest, bytes);
    const { code, stderr } = await tryMuster(cluster(), ['backup', 'verify', place(), ...key()]);
    assert.equal(code, 1);
    assert.match(
      stderr,
      /1 of the 3 files .* cannot be restored\ninstance default\/web: \S+\.restic\/data\/\S+ is damaged/,
    );
  });

  it('relays the disks of a member that does not see the directory, and follows a selector', async () => {
    const own = path.join(cluster().directory, 'own');
    const seen = path.join(cluster().directory, 'seen');
    for (const directory of [own, seen]) mkdirSync(directory);
    // Only in the mount namespace of n1, with which the mount ends.
    const { pid } = await cluster().pidOf(cluster().lab.member(1));
    execFileSync('nsenter', ['--target', `${pid}`, '--mount', 'mount', '--bind', own, seen]);
    await muster('launch', 'busybox', 'other');
    await muster('backup', 'create', 'db', seen, '--member', 'n1', '-l', 'tier=db', '--encryption', 'none');
    await cluster().kubectl(['label', 'instance', 'web', 'tier=db']);
    assert.match(await muster('backup', 'run', 'db'), /is complete: the store and 2 disks and images/);
    assert.equal(hasRelayed(), true);
    assert.equal(await muster('backup', 'file', 'pull', own, 'web/zz', '-'), 'second\n');

    await muster('backup', 'set', 'db', '--backup-format', 'full', '--keep-daily', '2', '-l', 'role=none');
    assert.deepEqual((await cluster().get(backupSchedules, 'db')).spec.selector, {
      matchLabels: { role: 'none' },
    });
    assert.match((await tryMuster(cluster(), ['backup', 'run', 'db'])).stderr, /match no instance/);
    await muster('backup', 'set', 'db', '-l', '', '--drill-sample', '');
    await muster('backup', 'run', 'db');
    const [{ id, format } = assert.fail()] = await list(own);
    assert.deepEqual([format, readdirSync(own)], ['muster-cluster-backup/1', ['.muster-backups', id]]);
  });

  it("keeps a deleted schedule's Secret if another schedule uses it", async () => {
    await cluster().kubectl([
      'patch',
      'backup/db',
      '--type=merge',
      '-p',
      '{"spec":{"keySecretName":"backup-nightly","encryption":null}}',
    ]);
    await muster('backup', 'delete', 'nightly');
    const { metadata } = await cluster().get(secrets, 'backup-nightly', { namespace: 'muster-system' });
    assert.equal(metadata.ownerReferences, undefined);
  });
});
