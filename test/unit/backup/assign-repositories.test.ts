import assert from 'node:assert/strict';
import type { BackupItem } from '../../../src/backup/backup-index.ts';
import { assignRepositories } from '../../../src/backup/restic/assign-repositories.ts';

describe('backup: the repository of each disk', () => {
  /** Each letter is a disk. `last` has the disks of each repository, and so has the result. */
  function assign(disks: string, last: Readonly<Record<string, string>>, names = Object.keys(last)) {
    const items = Object.entries(last).flatMap(([repository, own]) =>
      own.split('').map((uid) => ({ uid, restic: { repository } }) as BackupItem),
    );
    let count = 0;
    const facts = { names, last: { items, missing: [] }, maxDisks: 2, nameNew: () => `new${(count += 1)}` };
    const found = assignRepositories(disks.split(''), facts);
    const listOwn = (name: string) => disks.split('').filter((uid) => found.repositories.get(uid) === name);
    return Object.fromEntries(found.names.map((name) => [name, listOwn(name).join('')]));
  }

  it('fills one repository after the other', () =>
    assert.deepEqual(assign('abcde', { r: '' }), { r: 'ab', new1: 'cd', new2: 'e' }));

  it('gives a new disk the place of a deleted one, and moves no other', () =>
    assert.deepEqual(assign('xbcd', { r: 'ab', s: 'cd' }), { r: 'xb', s: 'cd' }));

  it('moves the disks of a repository that is no longer usable', () =>
    assert.deepEqual(assign('abc', { r: 'a', s: 'bc' }, ['r']), { r: 'ab', new1: 'c' }));

  it('empties an overfilled repository a little in each run', () => {
    assert.deepEqual(assign('abcdef', { r: 'abcdef' }), { r: 'abef', new1: 'cd' });
    assert.deepEqual(assign('abcdef', { r: 'abef', s: 'cd' }), { r: 'ab', s: 'cd', new1: 'ef' });
  });

  it('opens at most 200 repositories, and then fills them evenly', () => {
    const disks = String.fromCodePoint(...Array.from({ length: 600 }, (_, index) => 0x100 + index));
    const sizes = Object.values(assign(disks, { r: '' })).map(({ length }) => length);
    assert.deepEqual([sizes.length, new Set(sizes)], [200, new Set([3])]);
  });
});
