import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { describeError } from '../../../src/base/describe-error.ts';
import { describeOddFiles, writeOddFiles } from '../../support/disks/odd-files.ts';
import { repack } from '../../support/disks/repack.ts';

describe('importing archives written by tar', () => {
  let directory = '';
  const at = (...names: readonly string[]): string => path.join(directory, ...names);
  const sh = (script: string): Promise<string> => runCommand('sh', ['-ec', `cd "$0"; ${script}`, directory]);
  const attempt = () => repack(at('archive'), at('out'));
  beforeEach(async () => {
    directory = await mkdtemp(path.join(tmpdir(), 'import-'));
    await mkdir(at('in'));
  });
  afterEach(() => rm(directory, { recursive: true, force: true }));

  for (const flags of [
    '--sparse --xattrs --xattrs-include=*',
    '--sparse --acls --xattrs --xattrs-include=user.* --xattrs-include=security.capability --gzip',
    '--xattrs --xattrs-include=*',
  ]) {
    it(`preserves all attributes of files that were packed with ${flags}`, async () => {
      await writeOddFiles(at('in'));
      await sh(`set -f; tar -cf archive --numeric-owner ${flags} -C in .`);
      assert.deepEqual(await attempt(), []);
      assert.equal(await describeOddFiles(at('out/now')), await describeOddFiles(at('in')));
    });
  }

  it("reads the long names and the holes of GNU tar's own format", async () => {
    await writeOddFiles(at('in'));
    await sh('tar -cf archive --format=gnu --sparse -C in .; mkdir plain; tar -xpf archive -C plain');
    await attempt();
    assert.equal(await describeOddFiles(at('out/now')), await describeOddFiles(at('plain')));
  });

  it('keeps a sparse file of a terabyte small', async () => {
    await sh('echo end | dd of=in/vast bs=1G seek=1024 status=none; tar -cSf archive --format=pax -C in .');
    await attempt();
    assert.equal(await sh('stat -c %s out/now/vast; tail -c 4 out/now/vast'), `${2 ** 40 + 4}\nend\n`);
  });

  it('names the files that a member could not create', async () => {
    await sh(`cd in; mkdir dev; mknod dev/null c 1 3; mknod disk b 8 0; mknod gone c 0 0; setfattr -n trusted.x -v 1 dev
      tar -cf ../archive --sort=name --xattrs --xattrs-include='*' .`);
    assert.deepEqual(await attempt(), ['attributes trusted.*: of /dev', 'device nodes: /disk']);
    assert.deepEqual(await readdir(at('out/now'), { recursive: true }), ['dev', 'gone']);
  });

  const pack = 'seq 99999 >in/a; seq 9 >in/b; tar -cf archive -C in a b';
  const overwrite = 'dd of=archive bs=1 conv=notrunc status=none';
  for (const [what, script, why] of [
    ['a way up', 'touch in/a; tar -cPf archive -C in ../in/a', /\.\.\/in\/a points outside the archive/],
    ['a file twice', `${pack}; tar -rf archive -C in ./a`, /has a twice/],
    ['a way through a link', 'ln -s /etc in/a; tar -cf archive -C in a a/passwd', /a\/passwd is below a/],
    [
      'a link to nothing',
      'touch in/a; ln in/a in/b; tar -cf archive -C in a b; tar --delete -f archive a',
      /hard link to a/,
    ],
    ['a cut in a file', `${pack}; truncate -s 100000 archive`, /truncated/],
    ['a cut between files', 'touch in/a; tar -cf archive -C in a; truncate -s 512 archive', /truncated/],
    [
      'a wrong header',
      `touch in/0; tar -cf archive -C in 0 .; echo x | ${overwrite} seek=515`,
      /wrong checksum/,
    ],
    [
      'a header of zeros',
      `touch in/0; tar -cf archive -C in 0 .; head -c 512 /dev/zero | ${overwrite} seek=512`,
      /after its end/,
    ],
    [
      'a wrong checksum at its very end',
      `${pack}; gzip archive; mv archive.gz archive; printf xxxx | ${overwrite} seek=$(($(stat -c %s archive) - 8))`,
      /crc error/,
    ],
    ['a dump of a machine', "printf 'VMA\\0' | gzip >archive", /vma extract/],
    [
      'a descriptor of a disk',
      'qemu-img create -q -f vmdk -o subformat=monolithicFlat archive 1M',
      /not followed/,
    ],
    ['nothing', 'touch archive', /neither a tar archive nor a disk/],
  ] as const) {
    it(`refuses ${what}`, async () => {
      await sh(script);
      await assert.rejects(
        attempt(),
        (error) => why.test(describeError(error)) || assert.fail(describeError(error)),
      );
    });
  }
});
