import assert from 'node:assert/strict';
import { existsSync, globSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { root } from '../../../scripts/root.ts';
import { embeddedLoops, leaderLoops, memberLoops } from '../../../src/controllers/loops.ts';

const listed = [leaderLoops, memberLoops, embeddedLoops].flatMap((loops) => Object.values<string>(loops));
const read = (file: string): string => readFileSync(path.join(root, file), 'utf8');

describe('controllers/loops', () => {
  it('lists only source files that exist', () => {
    assert.deepEqual(
      listed.filter((file) => !existsSync(path.join(root, file))),
      [],
    );
  });

  it('leads to every reconcile-*.ts outside the controllers and the host agent, directly or by one import', () => {
    const loops = globSync('src/**/reconcile-*.ts', { cwd: root }).filter(
      (file) => !/^src\/(controllers|hostagent)\//.test(file),
    );
    const sources = listed.map(read).join('');
    assert.notEqual(loops.length, 0);
    assert.deepEqual(
      loops.filter((file) => !listed.includes(file) && !sources.includes(`/${path.basename(file)}'`)),
      [],
    );
  });
});
