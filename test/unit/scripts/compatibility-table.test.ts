import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';

import { root } from '../../../scripts/root.ts';

describe('docs/reference/kubernetes-compatibility.md', () => {
  it('names only tests that exist', () => {
    const text = readFileSync(path.join(root, 'docs/reference/kubernetes-compatibility.md'), 'utf8');
    const files = [...text.matchAll(/`(test\/[^`]+\.ts)`/gu)].map(([, file = '']) => file);
    assert.notEqual(files.length, 0);
    assert.deepEqual(
      files.filter((file) => !existsSync(path.join(root, file))),
      [],
    );
  });
});
