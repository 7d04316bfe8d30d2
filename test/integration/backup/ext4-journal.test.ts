import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { Readable } from 'node:stream';
import { mock } from 'node:test';
import { extractTree } from '../../../src/backup/files/extract-tree.ts';
import { openRawDisk } from '../../../src/backup/files/open-raw-disk.ts';
import { openNamelessFile } from '../../../src/base/nameless-file.ts';
import { describeFile } from '../../../src/base/tar/entry.ts';

// The copy is taken while the file system is mounted. On its disk, the old inode of "settings" points to blocks that the logs
// have reused, and a deleted file is still open.
const capture = `
  fill() { yes "$1" | head -c 3000000 >"m/$1"; sync "m/$1"; }
  mkdir m; truncate -s 24M live; mkfs.ext4 -q -b 4096 live
  mount -o loop live m; fill settings; umount m; mount -o loop live m
  fill update; mv m/update m/settings; sync m
  for n in 1 2 3 4; do fill log$n; done
  exec 3>m/orphan; echo 1 >&3; rm m/orphan; sync m
  cp --sparse=always live busy; cp -a m want; exec 3>&-; umount m`;

describe('backup: files in an ext4 file system that was not frozen', function () {
  this.timeout(60_000);
  let directory = '';
  const shell = (script: string): string =>
    execFileSync('unshare', ['--mount', 'sh', '-ec', script], {
      cwd: directory,
      encoding: 'utf8',
      stdio: 'pipe',
      timeout: 50_000,
    });
  before(async () => {
    directory = await mkdtemp(path.join(tmpdir(), 'muster-journal-'));
    shell(capture);
  });
  afterEach(() => mock.restoreAll());
  after(() => rm(directory, { recursive: true }));

  /** Extracts the file that `create` writes. Its empty parts are holes, as in a backup. */
  async function extract(create: string): Promise<void> {
    shell(`rm -rf disk out; ${create}`);
    const bytes = await readFile(path.join(directory, 'disk'));
    const pieces = Array.from({ length: bytes.length / 65_536 }, (_, index) => ({
      at: index * 65_536,
      bytes: bytes.subarray(index * 65_536, (index + 1) * 65_536),
    }));
    const packed = {
      read: () => Readable.from([describeFile('root.img', bytes.length, pieces)]),
      isVerifiedAtEnd: false,
    };
    await using spool = await openNamelessFile(directory);
    const options = { spool, partition: undefined, report: () => undefined, onRead: () => undefined };
    const disk = await openRawDisk(packed, options, AbortSignal.timeout(50_000));
    await extractTree(disk, '', path.join(directory, 'out'), () => undefined);
  }

  const change = (request: string): string => `cp busy disk; debugfs -w -R '${request}' disk`;
  const partition = (sector: number): string =>
    `truncate -s 40M disk; echo ${sector},49152 | sfdisk -q disk; dd if=busy of=disk bs=1M seek=${sector * 512}B conv=notrunc`;

  for (const [name, create] of [
    ['a whole disk', 'cp busy disk'],
    ['a partition', partition(2_048)],
    ['a partition that is not aligned', partition(20_543)],
    ['a guest whose clock is ahead', change('set_super_value mtime 20371231')],
  ] as const)
    it(`reads every synced file of ${name}`, async () => {
      await extract(create);
      shell('diff -r want out');
    });

  const overwriteJournal = (block: string): string =>
    `cp busy disk; yes | dd of=disk bs=4k count=1 iflag=fullblock conv=notrunc seek=$(debugfs -R "bmap <8> ${block}" disk)`;
  const firstLoggedBlock = `$(($(dumpe2fs -h disk | sed -n 's/^Journal start://p') + 1))`;

  for (const [name, create, want] of [
    ['a journal without a superblock', overwriteJournal('0'), /could not be replayed \(e2fsck ended with/],
    [
      'a damaged transaction',
      overwriteJournal(firstLoggedBlock),
      /could not be replayed|errors after the replay/,
    ],
    [
      'recorded errors',
      `mkfs.ext4 -q disk 8M; printf 'feature needs_recovery\\nssv state 3' | debugfs -w -f - disk`,
      /errors after the replay/,
    ],
    ['an external journal', change('set_super_value journal_inum 0'), /on another device/],
    ['unordered data', change('set_super_value default_mount_opts 0x60'), /data=writeback/],
    [
      'a mounted file system without a journal',
      'mkfs.ext4 -q -O ^has_journal plain 8M; mount -o loop plain m; sync -f m; cp plain disk; umount m',
      /it has no journal/,
    ],
  ] as const)
    it(`refuses ${name}`, () => assert.rejects(extract(create), want));

  it('refuses a user who cannot start the jail', async () => {
    mock.method(process as { getuid: () => number }, 'getuid', () => 1_000);
    await assert.rejects(extract('cp busy disk'), /not frozen.*run this as root/);
  });
});
