import assert from 'node:assert/strict';
import { storagePools } from '../../../src/api/generated/resources.ts';
import type { StoragePool } from '../../../src/api/generated/storage-pool.ts';
import { buildPool, toLxdPoolConfig } from '../../../src/lxd-api/resources/pool-config.ts';

describe('lxd-api/resources/pool-config', () => {
  it('shows the keys of a pool that kubectl has created', () => {
    const { apiVersion, kind } = storagePools;
    const show = (spec: StoragePool['spec']) =>
      toLxdPoolConfig({ apiVersion, kind, metadata: { name: 'p' }, spec }, 'n1');
    assert.deepEqual(show({ driver: 'nfs', nfs: { server: 'fd00::1', path: '/a' }, takeOver: true }), {
      'nfs.export': '[fd00::1]:/a',
    });
    assert.deepEqual(
      show({
        driver: 'cephfs',
        cephfs: { configFile: '/etc/ceph/east.conf', fileSystem: 'files', path: '/a' },
      }),
      {
        'cephfs.cluster_name': 'east',
        'cephfs.path': 'files/a',
      },
    );
  });

  it('accepts a source and a size for each member', () => {
    const { apiVersion, kind } = storagePools;
    const blank: StoragePool = { apiVersion, kind, metadata: { name: 'fast' }, spec: { driver: 'btrfs' } };
    const build = (secondSize: string) =>
      buildPool(
        blank,
        {},
        new Map([
          ['n1', { source: '/srv/a.img', size: '1GiB' }],
          ['n2', { source: '/srv/b.img', size: secondSize }],
        ]),
      );
    const { size, members } = build('1GiB').spec;
    assert.equal(size, '1GiB');
    assert.deepEqual(members, [
      { name: 'n1', source: '/srv/a.img' },
      { name: 'n2', source: '/srv/b.img' },
    ]);
    assert.deepEqual(
      build('2GiB').spec.members?.map((one) => one.size),
      ['1GiB', '2GiB'],
    );
  });
});
