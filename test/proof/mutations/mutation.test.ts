import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';

import { findFault } from '../faults/catalog.ts';
import { mutations } from './mutation.ts';
import { rewrite } from './rewrite.ts';

const root = path.join(import.meta.dirname, '..', '..', '..');

describe('mutations', () => {
  for (const { name, edits, library, faults } of mutations) {
    it(`finds the code for the mutation "${name}" exactly once`, () => {
      for (const edit of edits) {
        const source = readFileSync(path.join(root, edit.file), 'utf8');
        assert.notEqual(rewrite(source, edit), source);
      }
      if (library !== undefined) assert(existsSync(path.join(import.meta.dirname, library)), library);
      for (const fault of faults) findFault(fault);
    });
  }

  it('refuses a mutation whose code is not found', () => {
    const edit = { file: 'a.ts', find: 'something', replacement: '' };
    assert.throws(() => rewrite('nothing of it', edit), /a\.ts has 0 times, not once/);
  });
});
