import assert from 'node:assert/strict';
import { mkdir, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { systemClock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { clearDataDir, findForeignEntry } from '../../../src/daemon/data-dir-entries.ts';
import { migrateDataDir } from '../../../src/daemon/data-dir-version.ts';
import { openImportFile } from '../../../src/hostagent/image/import-file.ts';
import { createDnsmasqProcess } from '../../../src/hostagent/network/bridge/dnsmasq-process.ts';
import { describeDataDir } from '../../../src/membership/files/data-dir.ts';
import { DaemonCluster, runMusterd } from '../../support/members/daemon-cluster.ts';

describe('daemon: the version of the data directory', function () {
  this.timeout(120_000);
  let cluster: DaemonCluster;
  const at = (name = ''): string => path.join(cluster.dataDir('n1'), name);
  const read = (name: string): Promise<string> => readFile(at(name), 'utf8');
  const list = async (name: string) => (await readdir(at(name), { recursive: true })).toSorted();
  const migrate = () => migrateDataDir(describeDataDir(at()), silentLogger);

  async function write(files: Readonly<Record<string, string>>): Promise<void> {
    for (const [name, content] of Object.entries(files)) {
      await mkdir(path.dirname(at(name)), { recursive: true });
      await writeFile(at(name), content);
    }
  }

  beforeEach(async () => {
    cluster = await DaemonCluster.create();
    await mkdir(at());
  });
  afterEach(() => cluster[Symbol.asyncDispose]());

  it('moves import/FILE to the default namespace, and leaves the files of other namespaces', async () => {
    await write({ 'import/a.tar': 'a', 'import/default': 'named default', 'import/shop/own.tar': 'own' });
    await symlink('shop/own.tar', at('import/link.tar'));
    await migrate();
    const moved = ['.shared', 'default', 'default/a.tar', 'default/default'];
    assert.deepEqual(await list('import'), [...moved, 'link.tar', 'shop', 'shop/own.tar']);
    assert.equal(await read('import/default/default'), 'named default');
  });

  const importInShop = async (file: string) =>
    text(await openImportFile(at('import'), { namespace: 'shop', file }));

  it('lets every namespace import the files that it could before, until they are replaced', async () => {
    await write({ 'import/a.tar': 'a', 'import/b.tar': 'b', 'import/c.tar': 'c' });
    await migrate();
    await write({
      'import/default/b.tar': 'private',
      'import/default/d.tar': 'd',
      'import/shop/c.tar': 'own',
    });
    assert.deepEqual([await importInShop('a.tar'), await importInShop('c.tar')], ['a', 'own']);
    for (const file of ['b.tar', 'd.tar']) await assert.rejects(importInShop(file), /no such file/);
  });

  it('does not share the import files of a release that already separated them by namespace', async () => {
    await write({ 'import/a.tar': 'a', 'import/default/b.tar': 'b' });
    await migrate();
    for (const file of ['a.tar', 'b.tar']) await assert.rejects(importInShop(file), /no such file/);
  });

  it('overwrites no import file during the migration', async () => {
    await write({ 'import/a.tar': 'old', 'import/default/a.tar': 'new' });
    await migrate();
    assert.deepEqual([await read('import/a.tar'), await read('import/default/a.tar')], ['old', 'new']);
  });

  it('keeps the leased address of each NIC, unless another NIC has reserved it', async () => {
    // As the first release wrote them: MAC address, reserved addresses, name.
    await write({
      'networks/br0/hosts/leased': '00:16:3e:00:00:01,hello\n',
      'networks/br0/hosts/leased6': '00:16:3e:00:00:02,[fd42::2],six\n',
      'networks/br0/hosts/reserved': '00:16:3e:00:00:03,10.0.0.40,fixed\n',
      'networks/br0/hosts/squatter': '00:16:3e:00:00:04,late\n',
      'networks/br0/hosts/unleased': '00:16:3e:00:00:05,idle\n',
      'networks/br0/dnsmasq.leases': [1, 2, 3, 4]
        .map((n) => `1800000000 00:16:3e:00:00:0${n} 10.0.0.${n}0 * 01:00:16:3e:00:00:0${n}\n`)
        .join(''),
      'networks/notes.txt': 'not a network',
    });
    await migrate();
    const commands = { run: () => assert.fail('no command is needed') };
    const seats = await createDnsmasqProcess(commands, systemClock, at('networks/br0')).readSeats();
    assert.deepEqual(
      Object.fromEntries(seats.map(([id, seat]) => [id, [seat.ipv4Address, ...seat.ipv6Addresses]])),
      {
        leased: ['10.0.0.10'],
        leased6: ['10.0.0.20', 'fd42::2'],
        reserved: ['10.0.0.40'],
        squatter: [undefined],
        unleased: [undefined],
      },
    );
  });

  it('migrates only once', async () => {
    await migrate();
    await write({ 'import/later.tar': 'for no namespace yet' });
    await migrate();
    assert.deepEqual(await list('import'), ['later.tar']);
  });

  it('is no obstacle to init or join, and is removed by a reset', async () => {
    await migrate();
    const dataDir = describeDataDir(at());
    for (const mayHoldInstances of [true, false])
      assert.equal(await findForeignEntry(dataDir, { mayHoldInstances }), undefined);
    assert.deepEqual(await clearDataDir(dataDir), []);
    assert.deepEqual(await list(''), []);
  });

  it('is migrated by "musterd run" before the member starts', async () => {
    assert.equal((await cluster.init('n1')).code, 0);
    await write({ 'import/a.tar': 'a' });
    // Without its key, the member's start ends right after the migration.
    await rm(at('member.key'));
    assert.equal((await runMusterd(['run', '--data-dir', at(), '--drivers', 'sim'])).code, 1);
    assert.deepEqual([await read('data-version'), await read('import/default/a.tar')], ['1\n', 'a']);
  });

  it('is refused if it is newer, and nothing is changed', async () => {
    await write({ 'data-version': '999\n', 'config.json': 'a newer format' });
    const outcomes = [
      await runMusterd(['run', '--data-dir', at(), '--drivers', 'sim']),
      await runMusterd(['reset', '--yes', '--data-dir', at(), '--drivers', 'sim']),
      await cluster.init('n1'),
    ];
    for (const { code, stderr } of outcomes) {
      assert.match(stderr, /a newer release migrated it to version 999.*install the newer release/);
      assert.equal(code, 1);
    }
    assert.deepEqual([await read('data-version'), await read('config.json')], ['999\n', 'a newer format']);
  });

  it('is refused if it is not a number', async () => {
    await write({ 'data-version': '' });
    await assert.rejects(migrate(), /does not contain a version number/);
  });
});
