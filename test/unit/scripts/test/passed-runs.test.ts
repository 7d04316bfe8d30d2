import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { runCommand } from '../../../../scripts/lab/run-command.ts';
import { openPassedRuns } from '../../../../scripts/test/passed-runs.ts';

describe('the record of passed long test runs', () => {
  let checkout: string;
  const git = (...args: string[]) =>
    runCommand('git', ['-C', checkout, '-c', 'user.name=t', '-c', 'user.email=t@example.org', ...args]);
  const write = (name: string, text: string) => writeFile(path.join(checkout, name), text);
  const find = async (since?: string) =>
    (await openPassedRuns(checkout, since)).find('a', ['a.test.ts'])?.passed;

  async function commit(text: string): Promise<void> {
    await write('source', text);
    await git('add', '--all');
    await git('commit', '--message', text);
  }

  beforeEach(async () => {
    checkout = await mkdtemp(path.join(tmpdir(), 'muster-runs-'));
    await mkdir(path.join(checkout, 'build'));
    await git('init');
    await write('.gitignore', 'build');
    await commit('first');
    await (await openPassedRuns(checkout)).record('a', 3);
  });
  afterEach(() => rm(checkout, { recursive: true }));

  it('keeps a pass until the run fails', async () => {
    assert.equal(await find(), 3);
    await (await openPassedRuns(checkout)).record('a', undefined);
    assert.equal(await find(), undefined);
  });

  for (const name of ['source', 'new file'])
    it(`counts no pass from before a change of "${name}"`, async () => {
      await write(name, 'changed');
      assert.equal(await find(), undefined);
      await (await openPassedRuns(checkout)).record('a', 4);
      assert.equal(await find(), 4);
      await write(name, 'changed again');
      assert.equal(await find(), undefined);
    });

  it('counts a pass at an earlier commit only when asked to', async () => {
    await commit('second');
    await commit('third');
    assert.deepEqual([await find(), await find('HEAD~'), await find('HEAD~2')], [undefined, undefined, 3]);
    await assert.rejects(find('nowhere'));
  });

  it('counts a pass with a fix that was committed afterwards', async () => {
    await write('source', 'fixed');
    await (await openPassedRuns(checkout)).record('a', 4);
    await commit('fixed');
    assert.equal(await find('HEAD~'), 4);
  });

  it('counts no earlier pass of a test file that has changed', async () => {
    await write('a.test.ts', 'another test');
    await commit('second');
    assert.equal(await find('HEAD~'), undefined);
  });

  it('starts again if its file is damaged', async () => {
    await write('build/passed-runs.json', '[["a');
    assert.equal(await find(), undefined);
  });
});
