import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { Readable } from 'node:stream';
import { extractTree } from '../../../src/backup/files/extract-tree.ts';
import { openRawDisk } from '../../../src/backup/files/open-raw-disk.ts';
import { openNamelessFile } from '../../../src/base/nameless-file.ts';
import { describeFile } from '../../../src/base/tar/entry.ts';

const fill = String.raw`
  mkdir -p tree/many tree/a/b; cd tree; head -c 1500000 /dev/urandom >a/b/large; ln a/b/large twin; : >empty
  for n in $(seq 300); do echo $n >many/file-with-a-long-name-$n; done
  for n in $(seq 20); do echo $n | dd of=holes bs=64k seek=$((n * n * 3)) conv=notrunc status=none; done
  ln -s a/b short; ln -s $(printf 'x%.0s' $(seq 90)) long; echo odd >"$(printf 'e\n\377')"
  chmod 640 empty; touch -d 2021-01-01T00:00:00Z empty`;
const describeTree = String.raw`find . -mindepth 1 ! -name lost+found -printf '%p %y %m %n %Ts %l\n' | sort`;

describe('backup: files in an ext4 file system', function () {
  this.timeout(60_000);
  let directory = '';
  const shell = (script: string): string =>
    execFileSync('sh', ['-ec', script], { cwd: directory, encoding: 'latin1', stdio: 'pipe' });
  before(async () => {
    directory = await mkdtemp(path.join(tmpdir(), 'muster-ext4-'));
    shell(fill);
  });
  after(() => rm(directory, { recursive: true }));

  /** Returns what was reported. */
  async function extract(format: string): Promise<readonly string[]> {
    shell(`umask 022; rm -rf disk out; truncate -s 32M disk; ${format}`);
    const bytes = await readFile(path.join(directory, 'disk'));
    const packed = {
      read: () => Readable.from([describeFile('root.img', bytes.length, [{ at: 0, bytes }])]),
      isVerifiedAtEnd: false,
    };
    await using spool = await openNamelessFile(directory);
    const lines: string[] = [];
    const options = {
      spool,
      partition: undefined,
      report: (line: string) => lines.push(line),
      onRead: () => undefined,
    };
    const disk = await openRawDisk(packed, options, new AbortController().signal);
    await extractTree(disk, '', path.join(directory, 'out'), (name) => lines.push(name));
    return lines;
  }

  const formats = {
    'ext4 with hashed directories': 'mkfs.ext4 -q -b 4096 -d tree disk; e2fsck -fyD disk || [ $? = 1 ]',
    'ext4 with meta_bg':
      'mkfs.ext4 -q -b 1024 -g 256 -N 1024 -O meta_bg,^resize_inode,^has_journal -d tree disk',
    'ext2 in an MBR partition':
      'echo , | sfdisk -q disk; mkfs.ext2 -qF -b 1024 -E offset=1048576 -d tree disk 30M',
  };
  for (const [name, format] of Object.entries(formats))
    it(`reads ${name}`, async () => {
      await extract(format);
      shell('diff -r --no-dereference -x lost+found tree out');
      assert.equal(shell(`cd out; ${describeTree}`), shell(`cd tree; ${describeTree}`));
    });

  const change = (request: string): string => `mkfs.ext4 -q -d tree disk; debugfs -w -R '${request}' disk`;

  it('names a larger partition that it cannot read', async () => {
    const lines = await extract(
      `printf ',8M\\n,\\n' | sfdisk -q disk; mkfs.ext4 -qF -E offset=1048576 -d tree disk 8M`,
    );
    assert.match(
      lines.join('\n'),
      /^reading partition 1 .*\npartition 2 \(23.*\) is larger, but has no ext2/,
    );
  });

  for (const [name, format, want] of [
    ['another file system', 'true', /has no ext2, ext3 or ext4 file system; pass --raw/],
    ['a cycle of directories', change('link /a /a/b/again'), /has two names/],
    ['a broken extent tree', change('set_inode_field /twin block[0] 0'), /an extent tree is invalid/],
    ['an extent beyond the end', change('set_inode_field /twin block[5] 99999999'), /beyond its end/],
    ['inline data', 'mkfs.ext4 -q -I 256 -O inline_data -d tree disk', /inline_data are not supported/],
  ] as const)
    it(`refuses ${name}`, () => assert.rejects(extract(format), want));
});
