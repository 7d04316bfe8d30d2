import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import { isTrue } from '../../../src/api/conditions.ts';
import { instances } from '../../../src/api/generated/resources.ts';
import { runMuster } from '../clients/run-muster.ts';
import type { TestCluster } from '../cluster.ts';
import { eventually } from '../eventually.ts';
import { Database, type DatabaseSize, execIn, importDatabaseImage } from './database.ts';
import { turnHealingOn, untilHeld, killHost } from './healing.ts';

const busyboxImage = `${import.meta.dirname}/../../../build/images/busybox.tar.xz`;
const neighbourScript =
  'while :; do dd if=/dev/urandom of=/root/busy bs=1M count=8 conv=fsync; sleep 0.5; done';

/** Starts the instance `db` on n2 under load, with its data on the volume `data`, beside a busy instance of another namespace. */
export function useDatabase(
  cluster: () => TestCluster,
  size: DatabaseSize,
  pools: { readonly root: string; readonly data: string },
) {
  const database = new Database(size);
  const muster = (line: string, ...rest: readonly string[]) =>
    runMuster(cluster(), [...line.replaceAll('~', cluster().directory).split(' '), ...rest], {
      timeoutMs: 1_800_000,
    });
  const exec = (name = 'db') => execIn(cluster(), name);
  const patch = (spec: object) =>
    cluster().kubectl(['patch', 'instance', 'db', '--type=merge', '-p', JSON.stringify({ spec })]);

  before(async () => {
    await Promise.all([turnHealingOn(cluster()), importDatabaseImage(cluster())]);
    await muster(`volume create ${pools.data} data --target n2`);
    await muster(`launch postgres db --target n2 --storage ${pools.root}`);
    await muster(`volume attach ${pools.data} data db /srv/data`);
    await database.create(exec());
    await muster('project create other');
    await muster(`image import ${busyboxImage} --alias busybox -n other`);
    await muster(`launch busybox busy --target n2 --storage ${pools.root} -n other`);
    await muster(
      'exec busy -n other -- sh -c',
      `setsid sh -c '${neighbourScript}' </dev/null >/dev/null 2>&1 &`,
    );
  });
  after(() => database.endLoad());

  /** Runs commands that create the instance `result`, checks it, and deletes it. */
  async function checkCopy(...lines: readonly string[]): Promise<void> {
    const expected = await database.mark();
    for (const line of lines) await muster(line);
    await database.check(exec('result'), expected);
    await muster('delete result --force');
    await cluster().kubectl(['delete', 'storagevolume', 'result-data']);
    await muster('trash purge --all --yes');
  }

  async function checkBackup(): Promise<void> {
    await mkdir(`${cluster().directory}/backups`);
    await muster('backup create nightly ~/backups --member n1 --encryption none');
    await checkCopy('backup run nightly', 'backup restore ~/backups --instance db --as result');
    assert.match(await muster('backup points --instance db'), /one instant/);
  }

  /** n2 stays off. */
  async function checkHealing(): Promise<void> {
    const expected = await database.mark();
    await patch({ standby: { everySeconds: 3_600, member: 'n3' } });
    await eventually('a standby copy', 900_000, async () => {
      const { status } = await cluster().get(instances, 'db');
      assert(isTrue(status, 'Healable'), JSON.stringify(status));
      assert.deepEqual(status?.standby?.copy?.capture, { consistency: 'Instant' });
    });
    await untilHeld(cluster(), 'db', (member) => member === 'n2');
    await killHost(cluster().lab.member(2));
    await eventually('the healing', 300_000, async () => {
      const { status } = await cluster().get(instances, 'db');
      assert.deepEqual([status?.member, status?.state], ['n3', 'Running']);
    });
    await patch({ standby: null });
    await database.resume(exec(), expected);
  }

  async function checkMove(): Promise<void> {
    await muster('move db --target n1');
    await database.resume(exec());
  }

  return { database, muster, exec, checkCopy, checkBackup, checkHealing, checkMove };
}
