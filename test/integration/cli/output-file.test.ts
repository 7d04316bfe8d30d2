import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { takeBackup } from '../../../src/cli/backup/store-backup.ts';
import { chooseOutputFile, openDraft, resolveOutputFile } from '../../../src/cli/shared/output-file.ts';

describe('cli/shared/output-file', () => {
  let directory = '';
  const at = (name: string): string => join(directory, name);
  before(() => {
    directory = realpathSync(mkdtempSync(join(tmpdir(), 'muster-output-')));
    writeFileSync(at('file'), 'old');
    symlinkSync('file', at('link'));
    symlinkSync('missing', at('dangling'));
    mkdirSync(at('directory'));
    execFileSync('mkfifo', [at('pipe')]);
    symlinkSync('pipe', at('link-to-pipe'));
  });
  after(() => rmSync(directory, { recursive: true }));

  it('accepts a new or existing file, and follows a link to one', async () => {
    const resolved = await Promise.all(['new', 'file', 'link'].map((name) => resolveOutputFile(at(name))));
    assert.deepEqual(resolved, [at('new'), at('file'), at('file')]);
  });

  for (const [name, message] of [
    ['pipe', /pipe is not a regular file/],
    ['link-to-pipe', /link-to-pipe is not a regular file/],
    ['directory', /directory is a directory/],
    ['dangling', /dangling is a symbolic link that cannot be followed/],
    ['missing/file', /directory .*missing not found/],
    ['missing/', /directory .*missing\/ not found/],
  ] as const) {
    it(`refuses ${name}`, () => assert.rejects(resolveOutputFile(at(name)), message));
  }

  it('follows a link only if the user has typed its name', async () => {
    assert.equal(await chooseOutputFile(at('link'), at('new')), at('file'));
    assert.equal(await chooseOutputFile(undefined, at('new')), at('new'));
    await assert.rejects(chooseOutputFile(undefined, at('link')), /link is a symbolic link; remove it/);
  });

  it('writes a private file through no link, not even one that appears meanwhile', async () => {
    symlinkSync('file', at('late.part'));
    await using draft = await openDraft(at('late'));
    symlinkSync('file', at('late'));
    await draft.handle.writeFile('new');
    await draft.commit();
    assert.deepEqual([readFileSync(at('file'), 'utf8'), readFileSync(at('late'), 'utf8')], ['old', 'new']);
    assert.equal(lstatSync(at('late')).mode & 0o777, 0o600);
  });

  it('removes a draft that was not committed', async () => {
    await (await openDraft(at('directory/new')))[Symbol.asyncDispose]();
    assert.deepEqual(readdirSync(at('directory')), []);
  });

  it('refuses standard output', () => assert.rejects(resolveOutputFile('-'), /standard output/));

  it('stops a backup to a pipe before it connects, and keeps the pipe', async () => {
    await assert.rejects(takeBackup(at('pipe'), { kubeconfig: at('none') }), /not a regular file/);
    assert(lstatSync(at('pipe')).isFIFO());
  });
});
