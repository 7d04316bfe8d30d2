import assert from 'node:assert/strict';
import { canMapIds, findImportable } from '../../../../../src/hostagent/storage/zfs/zfs-pools.ts';

describe('hostagent/storage/zfs/zfs-pools', () => {
  it('uses the version of the ZFS kernel module, not that of the userspace tools', () => {
    const answers = ['2.1.11-1', '2.2.0-1', '2.10.0', '3.0.0'].map((version) =>
      canMapIds(`zfs-2.3.2-2\nzfs-kmod-${version}\n`),
    );
    assert.deepEqual(answers, [false, true, true, true]);
  });

  it('tells two zpools of one name apart', () => {
    const offered = ['ours-not', 'ours']
      .map((comment, id) => `   pool: tank\n     id: ${id}\ncomment: ${comment}\n`)
      .join('\n');
    assert.deepEqual([findImportable(offered, 'ours'), findImportable(offered, 'other')], ['1', undefined]);
  });
});
