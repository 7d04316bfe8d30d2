import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdir, mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { tryCommand, type CommandResult } from '../../../scripts/lab/run-command.ts';
import { BackupDirectory, nameDiskFile, storeArchiveName } from '../../../src/backup/backup-directory.ts';
import type { BackupItem, BackupHeader } from '../../../src/backup/backup-index.ts';
import { openDirectoryStore } from '../../../src/backup/directory-store.ts';
import { extractTree } from '../../../src/backup/files/extract-tree.ts';
import { describeFile, type Entry } from '../../../src/base/tar/entry.ts';
import {
  encodeFileListTarEntry,
  fileFlagsHeaderKey,
} from '../../../src/hostagent/storage/content/flags-entry.ts';

const id = 'nightly-20260101-000000-abcdef';
const uidOf = (index: number): string => `00000000-0000-0000-0000-00000000000${index}`;
const fill = String.raw`
  mkdir -p a etc/sub usr/bin var zz; echo first >a/first; echo hosts >etc/hosts; chmod 4750 etc/hosts
  ln a/first etc/second; ln a/first etc/sub/third; ln etc/hosts etc/sub/twin
  truncate -s 20M etc/sparse; echo middle | dd of=etc/sparse bs=1M seek=9 conv=notrunc status=none
  echo odd >"$(printf 'etc/e\033[2J\n\377')"; echo long >etc/$(printf 'n%.0s' $(seq 200)); mkfifo etc/pipe
  echo tool >usr/bin/tool; ln -s usr/bin bin; ln -s ../../../bin/tool var/up; ln -s /etc/passwd etc/out; ln -s loop loop
  head -c 300000 /dev/urandom >zz/last; touch -d 2020-02-02T02:02:02Z etc/hosts etc/sub`;
const partitioned = String.raw`
  mkdir vm boot; echo kernel >boot/vmlinuz; truncate -s 64M vm/root.img
  printf 'label: gpt\n,8M\n,40M\n,8M\n' | sfdisk -q vm/root.img
  mkfs.ext4 -qF -d boot -E offset=$((1 << 20)) vm/root.img 8M >&2; mkfs.ext4 -qF -d tree -E offset=$((9 << 20)) vm/root.img 40M >&2
  tar -c --sparse -C vm .`;

describe('backup: single files', function () {
  this.timeout(60_000);
  let directory = '';
  const at = (...parts: string[]): string => path.join(directory, ...parts);
  const shell = (script: string): Buffer =>
    execFileSync('sh', ['-ec', script], { cwd: directory, maxBuffer: 2 ** 26 });

  function muster(...args: string[]): Promise<CommandResult> {
    const [program, ...first] = musterProgram();
    return tryCommand(program, [...first, 'backup', ...args], { timeoutMs: 60_000 });
  }
  const pull = (source: string, target: string, ...flags: string[]) =>
    muster('file', 'pull', at('place'), source, target, ...flags);

  before(async () => {
    directory = await mkdtemp(path.join(tmpdir(), 'muster-files-'));
    const tar = shell(`mkdir place tree out; cd tree; ${fill}; tar -c --sort=name --sparse --xattrs .`);
    const metadata = gzipSync('metadata');
    const gzipped = Buffer.concat([
      gzipSync(encodeFileListTarEntry(fileFlagsHeaderKey, Buffer.alloc(2 ** 21))),
      gzipSync(tar),
    ]);
    const disks = [
      ['Instance', 'blue', 'web', gzipped],
      ['StorageVolume', 'blue', 'data', tar],
      ['StorageVolume', 'red', 'data', tar],
      ['Instance', 'blue', 'vm', shell(partitioned)],
    ] as const;
    const { signal } = new AbortController();
    const backup = new BackupDirectory(openDirectoryStore(at('place')), id);
    const label: BackupHeader = {
      format: 'muster-cluster-backup/1',
      id,
      clusterId: 'c',
      schedule: 'nightly',
      startedAt: '2026-01-01T00:00:00Z',
      state: 'Complete',
      isEncrypted: false,
    };
    await backup.writeLabel(label, signal);
    const items: BackupItem[] = [];
    for (const [index, [kind, namespace, name, content]] of disks.entries()) {
      const stored = await backup.write(
        nameDiskFile(uidOf(index)),
        Readable.from([metadata, content]),
        signal,
      );
      items.push({
        ...(name === 'vm' && { type: 'virtual-machine' }),
        kind,
        namespace,
        name,
        uid: uidOf(index),
        metadataBytes: metadata.length,
        ...stored,
      });
    }
    const store = await backup.write(storeArchiveName, Readable.from([]), signal);
    await backup.writeIndex({ store, items, missing: [] }, signal);
  });
  after(() => rm(directory, { recursive: true }));

  it('lists the items, and a directory with odd names as text', async () => {
    assert.match(
      (await muster('items', at('place'), '-n', 'red')).stdout,
      /^KIND.*\nStorageVolume +red +data .*\n$/,
    );
    const { stdout } = await muster('file', 'list', at('place'), 'web/etc');
    assert.match(stdout, /file +4750 +\d+:\d+ +6 +2020-02-02 02:02 +hosts\n/);
    assert.match(stdout, /hardlink .* second -> \/a\/first\n/);
    assert.ok(stdout.includes(String.raw`e\u001b[2J\u000a`), stdout);
    assert.doesNotMatch(stdout, /third/);
    const json = await muster('file', 'list', at('place'), 'data', '--volume', '-n', 'red', '-o', 'json');
    const { items } = JSON.parse(json.stdout) as { items: { name: string }[] };
    assert.equal(items.map(({ name }) => name).join(), 'a,bin,etc,loop,usr,var,zz');
  });

  it('pulls a file through symbolic and hard links, and keeps its holes', async () => {
    assert.equal((await pull('web/var/up', '-')).stdout, 'tool\n');
    assert.equal((await pull('web/etc/second', '-')).stdout, 'first\n');
    assert.equal((await pull('web/etc/sparse', at('out'))).code, 0);
    assert.ok((await stat(at('out/sparse'))).blocks < 1_000);
    shell(`cmp out/sparse tree/etc/sparse
      ${musterProgram().join(' ')} backup file pull place web/etc/sparse - 2>/dev/null | cmp - out/sparse`);
  });

  it('pulls a directory with hard links to files outside it', async () => {
    const { code, stderr } = await pull('web/etc', at('new'), '-rp');
    assert.equal(code, 0, stderr);
    assert.match(stderr, /skipped \/etc\/pipe: it is a device or a FIFO/);
    shell('diff -r --no-dereference -x pipe new/etc tree/etc');
    const look = (name: string) => stat(at('new/etc', name));
    assert.equal((await look('second')).ino, (await look('sub/third')).ino);
    assert.equal((await look('hosts')).ino, (await look('sub/twin')).ino);
    assert.equal((await look('hosts')).mode & 0o7777, 0o750);
    assert.equal((await look('sub')).mtime.toISOString(), '2020-02-02T02:02:02.000Z');
    assert.match((await pull('web/etc', at('new'), '-r')).stderr, /new\/etc already exists/);
  });

  it('reads the largest ext4 partition of a VM, another one, or the raw disk', async () => {
    const { code, stderr } = await pull('vm/etc', at('of-vm'), '-rp');
    assert.equal(code, 0, stderr);
    assert.match(stderr, /reading partition 2/);
    shell('diff -r --no-dereference -x pipe of-vm/etc tree/etc');
    assert.equal((await pull('vm/vmlinuz', '-', '--partition', '1')).stdout, 'kernel\n');
    await pull('vm/root.img', at('out'), '--raw');
    shell('cmp out/root.img vm/root.img');
  });

  for (const [source, flags, want] of [
    [
      'vm/etc/hosts',
      ['--partition', '3'],
      /partition 3 has no ext2, ext3 or ext4 file system; these have one: 1 .*, 2 /,
    ],
    ['web/etc/out', [], /\/etc\/passwd, to which \/etc\/out links, not found/],
    ['web/loop', [], /more than 16 links/],
    ['web/etc', [], /is a directory; pass --recursive/],
    ['data/a/first', ['--volume'], /several namespaces \(blue, red\); pass --namespace/],
    ['data/a/first', [], /has no instance data; pass --volume/],
    ['dta/a/first', [], /has no instance dta; "muster backup items/],
  ] as const)
    it(`refuses ${[source, ...flags].join(' ')}`, async () => {
      assert.match((await pull(source, at('refused'), ...flags)).stderr, want);
      await assert.rejects(stat(at('refused')));
    });

  it('refuses an empty target', async () => {
    assert.match((await pull('web/etc/hosts', '')).stderr, /^muster: the target is empty/);
  });

  it('keeps the existing file if the checksum at the end does not match', async () => {
    const file = at('place', id, nameDiskFile(uidOf(1)));
    const content = await readFile(file);
    content.write('F', content.indexOf('first\n'));
    await writeFile(file, content);
    shell('mkdir kept; echo old >kept/first');
    assert.match(
      (await pull('data/a/first', at('kept'), '--volume', '-n', 'blue')).stderr,
      /checksum mismatch/,
    );
    assert.equal(shell('ls kept; cat kept/first').toString(), 'first\nold\n');
  });

  describe('of a malformed disk', () => {
    const entry = (name: string, type: Entry['type'], target = ''): Entry => ({
      ...describeFile(name, 0, []),
      type,
      target,
    });
    const cases: Readonly<Record<string, (outside: string) => Entry[]>> = {
      'a file below a symbolic link': (outside) => [entry('l', 'symlink', outside), entry('l/new', 'file')],
      'a file over a symbolic link': (outside) => [
        entry('l', 'symlink', `${outside}/new`),
        entry('l', 'file'),
      ],
      'a directory over a symbolic link': (outside) => [
        entry('l', 'symlink', outside),
        entry('l', 'directory'),
        entry('l/new', 'file'),
      ],
      'a hard link through a symbolic link': (outside) => [
        entry('l', 'symlink', outside),
        entry('h', 'link', 'l/own'),
      ],
    };
    for (const [name, build] of Object.entries(cases))
      it(`refuses ${name}`, async () => {
        const base = await mkdtemp(at('case-'));
        await mkdir(`${base}/outside`);
        await writeFile(`${base}/outside/own`, '');
        const disk = { read: () => Readable.from(build(`${base}/outside`)), isVerifiedAtEnd: false };
        await assert.rejects(extractTree(disk, '', `${base}/root`, () => undefined));
        assert.deepEqual(await readdir(`${base}/outside`), ['own']);
        assert.equal((await stat(`${base}/outside/own`)).nlink, 1);
      });
  });
});
