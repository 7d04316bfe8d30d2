import assert from 'node:assert/strict';
import { existsSync, globSync, readFileSync } from 'node:fs';
import path from 'node:path';

import { root } from '../../../scripts/root.ts';

const read = (name: string): string => readFileSync(path.join(root, name), 'utf8');

describe('docs', () => {
  for (const page of globSync(['*.md', 'docs/**/*.md'], { cwd: root })) {
    it(`${page} mentions only files that exist`, () => {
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

  it('cites only existing tests on the page about maintenance', () => {
    const quoted = [
      ...read('docs/how-to/maintenance.md').matchAll(/\[([^\]]+)\]\(\.\.\/\.\.\/(test\/[^)]+)\)/g),
    ];
    const missing = quoted.filter(([, words = '', file = '']) => !read(file).includes(words));
    assert.notEqual(quoted.length, 0);
    assert.deepEqual(
      missing.map(([link]) => link),
      [],
    );
  });
});
