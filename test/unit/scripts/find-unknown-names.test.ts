import assert from 'node:assert/strict';
import { findUnknownNames } from '../../../scripts/check/find-unknown-names.ts';

const quote = (name: string) => `\`${name}\``;

describe('scripts/check/find-unknown-names', () => {
  const declarations = [
    { path: 'disks.ts', text: 'interface Disk { sizeBytes: number }' },
    { path: 'pools.ts', text: 'interface Pool { driver: string }' },
  ];
  const check = (...names: string[]) => {
    const text = names.map((name) => ['//', 'See', quote(name)].join(' ')).join('\n');
    return findUnknownNames([{ path: 'user.ts', text }, ...declarations], []).map(
      ({ line, name }) => `${line} ${name}`,
    );
  };

  it('accepts names that code has, and words of other programs', () => {
    assert.deepEqual(check('Disk', 'Disk.sizeBytes', 'sizeBytes()', 'rsync', 'O_DIRECT', 'nft list'), []);
  });

  it('reports a name that only comments have, and a field of another type', () => {
    assert.deepEqual(check('Volume', 'spec.usedBytes', 'Pool.sizeBytes'), [
      '1 Volume',
      '2 spec.usedBytes',
      '3 Pool.sizeBytes',
    ]);
  });

  it('reads a call with arguments, and a comment after code', () => {
    const text = ['run();', '/*', 'See', quote('growDisk(size)'), '*/'].join(' ');
    const generated = { path: 'generated.ts', text: ['/**', 'growDisk', '*/'].join(' ') };
    assert.deepEqual(findUnknownNames([{ path: 'user.c', text }], [generated]), [
      { path: 'user.c', line: 1, name: 'growDisk' },
    ]);
  });
});
