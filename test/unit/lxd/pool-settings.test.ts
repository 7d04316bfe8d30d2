import assert from 'node:assert/strict';
import { readPoolSettings } from '../../../src/lxd/pool-settings.ts';

describe('lxd/pool-settings', () => {
  it("translates LXD's keys into fields", () => {
    assert.deepEqual(
      readPoolSettings({
        'lvm.use_thinpool': 'true',
        'lvm.thinpool_name': 'data',
        'lvm.vg.force_reuse': 'false',
      }),
      { takeOver: false, lvm: { provisioning: 'Thin', thinPool: 'data' } },
    );
  });

  it('keeps user.* keys as they are', () => {
    const config = { 'user.owner': 'ann', 'user.a.b': '1.10' };
    assert.deepEqual(readPoolSettings(config), { config });
  });

  it('finds the config file of a Ceph cluster, and splits a CephFS source into file system and path', () => {
    assert.deepEqual(
      readPoolSettings({ 'cephfs.cluster_name': 'east', 'cephfs.path': 'files/a/b', 'ceph.osd.pg_num': '8' }),
      {
        ceph: { placementGroups: 8 },
        cephfs: { configFile: '/etc/ceph/east.conf', fileSystem: 'files', path: '/a/b' },
      },
    );
  });

  it('splits an NFS export into its server and its path', () => {
    for (const [given, server, path] of [
      ['nas:/tank/muster/', 'nas', '/tank/muster'],
      ['[fd00::1]:/', 'fd00::1', '/'],
    ] as const)
      assert.deepEqual(
        readPoolSettings({ 'nfs.export': given, 'nfs.mount_options': 'vers=4.1,nconnect=4' }),
        {
          nfs: { server, path, mountOptions: ['vers=4.1', 'nconnect=4'] },
        },
      );
    for (const given of ['nas', '/tank', 'nas:tank', 'fd00::1:/tank'])
      assert.throws(() => readPoolSettings({ 'nfs.export': given }), /must be SERVER:\/PATH/);
  });

  it('refuses an unknown setting, and names it in the error', () => {
    assert.throws(() => readPoolSettings({ 'source.wipe': 'true' }), /no setting "source.wipe"/);
    assert.throws(
      () => readPoolSettings({ 'lvm.use_thinpool': 'maybe' }),
      /lvm.use_thinpool must be true or false/,
    );
  });
});
