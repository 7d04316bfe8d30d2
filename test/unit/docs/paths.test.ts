import assert from 'node:assert/strict';
import { existsSync, globSync, readFileSync } from 'node:fs';
import path from 'node:path';

import { root } from '../../../scripts/root.ts';

const read = (name: string): string => readFileSync(path.join(root, name), 'utf8');

describe('docs', () => {
  for (const page of globSync(['*.md', 'docs/**/*.md', 'test/cases/*.md'], { cwd: root })) {
    it(`${page} names files that are there`, () => {
      const text = readFileSync(path.join(root, page), 'utf8');
      const named = [
        ...text.matchAll(/`((?:src|native|test|docs|crds|manifests|scripts|bench|web)\/[\w./-]+)`/g),
      ].map(([, name = '']) => name);
      const linked = [...text.matchAll(/\]\((?!\w+:|#)([^)#]+)/g)].map(([, target = '']) =>
        path.join(path.dirname(page), target),
      );
      const missing = [...named, ...linked].filter((name) => !existsSync(path.join(root, name)));
      assert.deepEqual(missing, []);
    });
  }

  for (const page of [
    'test/cases/instances.md',
    'docs/how-to/maintenance.md',
    'test/cases/networks.md',
    'test/cases/storage.md',
    'test/cases/web.md',
  ]) {
    it(`${page} quotes tests that are there`, () => {
      const quoted = [...read(page).matchAll(/\[([^\]]+)\]\(\.\.\/\.\.\/(test\/(?!cases\/)[^)]+)\)/g)];
      const missing = quoted.filter(([, words = '', file = '']) => !read(file).includes(words));
      assert.notEqual(quoted.length, 0);
      assert.deepEqual(
        missing.map(([link]) => link),
        [],
      );
    });
  }

  it('test/cases/machines.md quotes tests that are there', () => {
    const rows = [...read('test/cases/machines.md').matchAll(/`(\S+\.ts)` +\| (.+?) +\|$/gm)];
    assert.notEqual(rows.length, 0);
    assert.deepEqual(
      rows.filter(([, file = '', words = '']) => !read(`test/${file}`).includes(words)).map(([row]) => row),
      [],
    );
  });
});
