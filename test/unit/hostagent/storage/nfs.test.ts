import assert from 'node:assert/strict';
import { decodeName, encodeName } from '../../../../src/hostagent/storage/nfs/entry-names.ts';
import { findUnsafeOption } from '../../../../src/hostagent/storage/nfs/nfs-export.ts';
import { findHostnameObstacle } from '../../../../src/hostagent/storage/shared/require-unique-hostname.ts';

describe('hostagent/storage/nfs', () => {
  it('fits every name of a disk into a directory entry, and reads it back', () => {
    for (const name of ['default_web_1@a.b', '.new-1-x', 'a'.repeat(255), 'a'.repeat(256), '@'.repeat(300)]) {
      assert(encodeName(name).length <= 255 && !encodeName(name).includes('/'));
      assert.equal(decodeName(encodeName(name)), name);
    }
  });

  it('does not mistake a directory entry created by the NFS client or server for a disk', () => {
    for (const entry of ['', '.nfs000000000000000100000001', '@eaDir', '.snapshot', '#recycle'])
      assert.equal(decodeName(entry), undefined, entry);
  });

  it('finds the mount options that break exclusive access or lose writes', () => {
    const safe = ['rw', 'vers=4.2', 'hard', 'softreval', 'local_lock=none'];
    assert.equal(findUnsafeOption(safe), undefined);
    for (const option of ['vers=3', 'vers=4.0', 'soft', 'softerr', 'nolock', 'local_lock=posix'])
      assert.equal(findUnsafeOption([...safe, option]), option);
  });

  for (const [name, hostnames, isKnown, state, want] of [
    ['mounts with a host name of its own', ['a', 'b'], false, 'Created', /^$/],
    ['mounts beside a member that reports no host name', ['a', undefined], false, 'Created', /^$/],
    [
      'refuses a newcomer with the host name of another member',
      ['a', 'a'],
      false,
      'Pending',
      /m1 and m2 both/,
    ],
    ['waits until a newcomer has reported its host name', [undefined, 'b'], false, 'Created', /not reported/],
    ['mounts again beside a refused member with its host name', ['a', 'a'], true, 'Unavailable', /^$/],
    ['refuses to mount again under the host name of a user of the pool', ['b', 'a'], true, 'Created', /both/],
  ] as const)
    it(name, () => {
      const all = hostnames.map((hostname, index) => ({
        metadata: { name: `m${index + 1}` },
        status: { hostname },
      }));
      const pool = { status: { members: [{ name: 'm2', state }] } };
      assert.match(findHostnameObstacle({ name: 'm1', hostname: 'a', isKnown }, pool, all) ?? '', want);
    });

  it('allows the mount before the host name is reported, while a member of an earlier release may be leader', () => {
    const all = [{ metadata: { name: 'm2' }, status: { featureLevels: { oldest: 1, newest: 4 } } }];
    assert.equal(findHostnameObstacle({ name: 'm1', hostname: 'a', isKnown: false }, {}, all), undefined);
  });
});
