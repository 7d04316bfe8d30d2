import assert from 'node:assert/strict';
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';

import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { tryCommand } from '../../../scripts/lab/run-command.ts';
import { secrets } from '../../../src/api/builtin.ts';
import { backupSchedules } from '../../../src/api/generated/resources.ts';
import { listBackups } from '../../../src/backup/catalog.ts';
import { parseKey } from '../../../src/backup/encryption.ts';
import { openBackupAtDestination } from '../../../src/backup/open-backup-destination.ts';
import { openBackupStore } from '../../../src/backup/open-backup-store.ts';
import { neverAborted } from '../../support/build-objects.ts';
import { eventually } from '../../support/eventually.ts';
import { DaemonCluster, runMusterd } from '../../support/members/daemon-cluster.ts';

describe('daemon: the keys of backups', function () {
  this.timeout(120_000);
  let cluster: DaemonCluster;
  const at = (name: string): string => path.join(cluster.root, name);
  const modeOf = (name: string): number => statSync(at(name)).mode & 0o777;
  const getSchedule = (name: string) => cluster.api('a').get(backupSchedules, { name }, neverAborted);
  const openStore = (name: string) => openBackupStore(at(name), () => assert.fail());

  /** `~` in the line stands for the test's directory. */
  async function muster(line: string, { code = 0, cwd = 'work' } = {}): Promise<string> {
    const [program, ...first] = musterProgram();
    const env = { ...process.env, HOME: at('home'), KUBECONFIG: at('a/admin.kubeconfig') };
    const words = line.replaceAll('~', cluster.root).split(' ');
    const result = await tryCommand(program, [...first, ...words], { env, cwd: at(cwd) });
    assert.equal(result.code, code, result.stderr);
    return result.stdout + result.stderr;
  }

  async function opensWithoutKey(repository: string): Promise<boolean> {
    const env = { ...process.env, RESTIC_PASSWORD: 'muster', RESTIC_REPOSITORY: at(repository) };
    const { code, stderr } = await tryCommand('restic', ['cat', 'config', '--no-lock', '--no-cache'], {
      env,
    });
    if (code !== 0) assert.match(stderr, /wrong password/);
    return code === 0;
  }

  before(async () => {
    cluster = await DaemonCluster.create();
    for (const name of ['work', 'home', 'first', 'inside', 'late']) mkdirSync(at(name));
    await cluster.init('a');
    await cluster.start('a', [], 'sim');
    await eventually('the member', 30_000, async () => assert.match(await muster('cluster list'), /Online/i));
  });
  after(() => cluster[Symbol.asyncDispose]());

  it('refuses a schedule that has made no choice, or both', async () => {
    const { apiVersion, kind } = backupSchedules;
    const create = (choice: object) => {
      const spec = { to: at('first'), member: 'a', ...choice };
      return cluster
        .api('a')
        .create(backupSchedules, { apiVersion, kind, metadata: { name: 'x' }, spec }, neverAborted);
    };
    await assert.rejects(create({}), /spec\.keySecretName: Required/);
    await assert.rejects(create({ encryption: 'None', keySecretName: 'key' }), /remove one of the two/);
  });

  it('generates a private key file, without which the backup cannot be read', async () => {
    assert.match(
      await muster('backup create first ~/first'),
      /work\/backup-first\.key\. Keep a copy outside/,
    );
    assert.equal(modeOf('work/backup-first.key'), 0o600);
    await muster('backup run first');
    const [{ repository = '' } = assert.fail()] = await listBackups(await openStore('first'), neverAborted);
    assert.equal(await opensWithoutKey(`first/${repository}`), false);
    assert.match(await muster('backup items ~/first', { code: 1 }), /is encrypted: pass --key-file/);
    await muster('backup items ~/first --key-file backup-first.key');
  });

  it('puts no key into the destination', async () => {
    const refusal = await muster('backup create inside ~/inside --key-file ~/inside/key', { code: 2 });
    assert.match(refusal, /would be in the destination/);
    await muster('backup create inside ~/inside', { cwd: 'inside' });
    assert.deepEqual(readdirSync(at('inside')), ['.muster-backups']);
    assert.equal(modeOf('home/.config/muster/backup-inside.key'), 0o600);
  });

  it('takes no key that another user may have left under the default name', async () => {
    writeFileSync(at('work/backup-shared.key'), readFileSync(at('work/backup-first.key')), { mode: 0o644 });
    symlinkSync('backup-first.key', at('work/backup-linked.key'));
    for (const name of ['shared', 'linked']) {
      assert.match(await muster(`backup create ${name} ~/first`, { code: 2 }), /not a private file of yours/);
      assert.equal(await getSchedule(name), undefined);
    }
  });

  it('does not replace the key of a schedule', async () => {
    assert.match(await muster('backup set first --key-file other.key', { code: 2 }), /has another key/);
  });

  it('protects the later backups of a schedule that gets a key, and keeps the earlier ones until they expire', async () => {
    await muster('backup create late ~/late --encryption none --keep 2');
    await muster('backup run late');
    const place = { namespace: 'muster-system', name: 'backup-late' };
    const secret = { apiVersion: 'v1', kind: 'Secret', metadata: place, stringData: { accessKeyId: 'kept' } };
    await cluster.api('a').create(secrets, secret, neverAborted);
    await muster('backup set late --key-file late.key');
    const { data = {} } = (await cluster.api('a').get(secrets, place, neverAborted)) ?? {};
    assert.deepEqual(Object.keys(data).toSorted(), ['accessKeyId', 'key']);
    await muster('backup run late');

    const backupStore = await openStore('late');
    const [later = assert.fail(), earlier = assert.fail()] = await listBackups(backupStore, neverAborted);
    assert.equal(await opensWithoutKey(`late/${later.repository}`), false);
    assert.equal(await opensWithoutKey(`late/${earlier.repository}`), true);
    const key = await parseKey(readFileSync(at('work/late.key'), 'utf8'), 'late.key');
    const open = (unencryptedUntil: string | undefined) =>
      openBackupAtDestination({ backupStore, key, unencryptedUntil }, earlier.id, neverAborted);
    await open((await getSchedule('late'))?.status?.unencryptedUntil);
    // An unencrypted backup from a time at which the schedule had a key is forged.
    for (const time of [undefined, '2020-01-01T00:00:00Z'])
      await assert.rejects(open(time), /was not written with the schedule's current key/);

    await muster('backup run late');
    assert.equal(existsSync(at(`late/${earlier.repository}`)), false);
    await eventually('the end of the exception', 30_000, async () =>
      assert.equal((await getSchedule('late'))?.status?.unencryptedUntil, undefined),
    );
  });

  it('encrypts a backup of the store, with a key in another directory', async () => {
    await muster('backup store store.backup');
    const keyFile = 'home/.config/muster/store-backup.key';
    assert.deepEqual([modeOf('work/store.backup'), modeOf(keyFile)], [0o600, 0o600]);
    assert.doesNotMatch(readFileSync(at('work/store.backup'), 'latin1'), /PRIVATE KEY|store\.jsonl/);
    const flags = ['--data-dir', at('new'), '--name', 'a', '--address', '127.0.0.1:8443'];
    const restore = (...more: string[]) =>
      runMusterd(['cluster', 'restore', at('work/store.backup'), ...flags, ...more]);
    assert.match((await restore()).stderr, /is encrypted: pass --key-file/);
    assert.notEqual((await restore('--key-file', at('work/late.key'))).code, 0);
    const { code, stderr } = await restore('--key-file', at(keyFile));
    assert.equal(code, 0, stderr);
  });

  it('does not replace a key with the backup of the store', async () => {
    assert.match(
      await muster('backup store late.key --key-file late.key', { code: 2 }),
      /would replace its key/,
    );
  });
});
