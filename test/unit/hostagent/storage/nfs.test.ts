import assert from 'node:assert/strict';
import { decodeName, encodeName } from '../../../../src/hostagent/storage/nfs/entry-names.ts';
import { findUnsafeOption } from '../../../../src/hostagent/storage/nfs/nfs-export.ts';

describe('hostagent/storage/nfs', () => {
  it('fits every name of a disk into a directory entry, and reads it back', () => {
    for (const name of ['default_web_1@a.b', '.new-1-x', 'a'.repeat(255), 'a'.repeat(256), '@'.repeat(300)]) {
      assert(encodeName(name).length <= 255 && !encodeName(name).includes('/'));
      assert.equal(decodeName(encodeName(name)), name);
    }
  });

  it('takes no entry of the client or the server for a disk', () => {
    for (const entry of ['', '.nfs000000000000000100000001', '@eaDir', '.snapshot', '#recycle'])
      assert.equal(decodeName(entry), undefined, entry);
  });

  it('finds the mount options that break exclusive access or lose writes', () => {
    const safe = ['rw', 'vers=4.2', 'hard', 'softreval', 'local_lock=none'];
    assert.equal(findUnsafeOption(safe), undefined);
    for (const option of ['vers=3', 'vers=4.0', 'soft', 'softerr', 'nolock', 'local_lock=posix'])
      assert.equal(findUnsafeOption([...safe, option]), option);
  });
});
