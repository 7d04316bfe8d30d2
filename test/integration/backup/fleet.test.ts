import assert from 'node:assert/strict';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { BackupDirectory } from '../../../src/backup/backup-directory.ts';
import { backupHeaderFormats, listRepositories } from '../../../src/backup/backup-index.ts';
import { openDirectoryStore } from '../../../src/backup/directory-store.ts';
import { runBackup } from '../../../src/backup/run-backup.ts';
import type { CompletedBackup } from '../../../src/backup/take-backup.ts';
import { createFakeFleet } from '../../support/workloads/fake-fleet.ts';

describe('backup: more disks than one repository takes', function () {
  this.timeout(180_000);
  this.bail(true); // each case continues from the previous one
  const { signal } = new AbortController();
  const members = { a: 'n1', b: 'n1', c: 'n2' };
  const warnings: string[] = [];
  let directory = '';
  let first: CompletedBackup;
  before(async () => (directory = await mkdtemp(path.join(tmpdir(), 'muster-fleet-'))));
  after(() => rm(directory, { recursive: true }));

  async function backUp(
    day: number,
    read?: (name: string) => Promise<string> | string,
    backupStore = openDirectoryStore(directory),
  ) {
    const label = {
      id: `nightly-2026010${day}-000000-abcdef`,
      startedAt: `2026-01-0${day}T00:00:00Z`,
      clusterId: 'c',
      schedule: 'nightly',
      ...({ isEncrypted: false, format: backupHeaderFormats.Incremental, state: 'Unfinished' } as const),
    };
    const { deps, listSnapshots } = createFakeFleet(members, read);
    const place = { backupStore, key: undefined };
    const hooks = { report: () => Promise.resolve(), warn: (reason: string) => void warnings.push(reason) };
    const run = { place, label, spec: { keep: 1 }, disksPerRepository: 2, ...hooks };
    const taken = await runBackup(deps, run, signal);
    assert.deepEqual(listSnapshots(), []);
    return taken;
  }
  const readAll = ({ index, label }: CompletedBackup) => {
    const backup = new BackupDirectory(openDirectoryStore(directory), label.id);
    return Promise.all(index.items.map((item) => text(backup.read(item, signal))));
  };
  const listHomes = ({ index }: CompletedBackup) => index.items.map(({ restic }) => restic?.repository);
  const listStored = async () =>
    (await readdir(directory)).filter((one) => one.endsWith('.restic')).toSorted();

  it('saves the others while one disk stalls, and reports a failed one as missing', async () => {
    const asked = { b: Promise.withResolvers<undefined>(), c: Promise.withResolvers<undefined>() };
    first = await backUp(1, async (name) => {
      if (name === 'a') await Promise.all([asked.b.promise, asked.c.promise]);
      else asked[name as 'b' | 'c'].resolve(undefined);
      return name === 'b' ? assert.fail('a broken disk') : `disk of ${name}`;
    });
    assert.deepEqual([first.label.format, first.label.state], ['muster-cluster-backup/4', 'Partial']);
    assert.deepEqual(await readAll(first), ['disk of a', 'disk of c']);
    assert.deepEqual(listHomes(first), listRepositories(first.label));
    assert.partialDeepStrictEqual(first.index.missing, [{ name: 'b', repository: first.label.repository }]);
  });

  it('keeps each disk in its repository, and removes the expired backup from all of them', async () => {
    const second = await backUp(2);
    const [main = '', other = ''] = listRepositories(first.label);
    assert.deepEqual(listHomes(second), [main, main, other]);
    assert.deepEqual(await readAll(second), ['disk of a', 'disk of b', 'disk of c']);
    const counts = [main, other].map(
      async (name) => (await readdir(`${directory}/${name}/snapshots`)).length,
    );
    assert.deepEqual([await Promise.all(counts), warnings], [[3, 1], []]);
    const dump = [
      `--repo=${directory}/${other}`,
      '--no-cache',
      '--no-lock',
      'dump',
      'latest',
      '/instance.default.c.tar',
    ];
    assert.equal(await runCommand('env', ['RESTIC_PASSWORD=muster', 'restic', ...dump]), 'disk of c');
  });

  it('misses only the disks of a repository that cannot be reached', async () => {
    const [, other = ''] = listRepositories(first.label);
    const store = openDirectoryStore(directory);
    const listTree: typeof store.listTree = (name, until) =>
      name.startsWith(other) ? Promise.reject(new Error('an I/O error')) : store.listTree(name, until);
    const { index, label } = await backUp(3, undefined, { ...store, listTree });
    assert.deepEqual(listRepositories(label), listRepositories(first.label));
    assert.deepEqual(
      index.missing.map(({ name, reason }) => `${name}: ${reason}`),
      [`c: ${other} cannot be checked: an I/O error`],
    );
  });

  it('replaces only the repository that is damaged', async () => {
    const [main = '', other = ''] = listRepositories(first.label);
    await rm(`${directory}/${other}/config`);
    const third = await backUp(4);
    assert.deepEqual(
      [third.label.state, third.label.repository, warnings],
      ['Complete', main, ['RepositoryDamaged']],
    );
    assert(!listHomes(third).includes(other));
    assert.deepEqual(await listStored(), listRepositories(third.label).toSorted());
  });
});
