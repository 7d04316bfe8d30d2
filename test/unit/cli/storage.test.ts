import assert from 'node:assert/strict';
import {
  instances,
  profiles,
  snapshots,
  storagePools,
  storageVolumes,
} from '../../../src/api/generated/resources.ts';
import type { ClusterConnection } from '../../../src/cli/shared/cluster-connection.ts';
import { takeSnapshot } from '../../../src/cli/instance/snapshots.ts';
import { changePool, deletePool } from '../../../src/cli/storage.ts';
import {
  changeVolume,
  createVolume,
  snapshotVolume,
  unsetVolumeKey,
} from '../../../src/cli/volume/volumes.ts';
import { translateUnset } from '../../../src/lxd/translate-device.ts';
import { configPatchFor, profileRules } from '../../../src/lxd/instance-settings.ts';
import { getVolumeFor } from '../../../src/cli/volume/volume-access.ts';
import { MemoryClusterApi } from '../../support/controllers/memory-cluster-api.ts';

const apiVersion = 'muster.dev/v1alpha1';

describe('cli: pools and their volumes', () => {
  const open = async (driver: 'ceph' | 'cephfs' | 'dir') => {
    const clusterApi = new MemoryClusterApi();
    await clusterApi.create(storagePools, {
      apiVersion,
      kind: 'StoragePool',
      metadata: { name: 'p' },
      spec: { driver },
    });
    await clusterApi.create(storageVolumes, {
      apiVersion,
      kind: 'StorageVolume',
      metadata: { namespace: 'default', name: 'data' },
      spec: { pool: 'p', member: 'n1' },
    });
    const used: Partial<ClusterConnection> = {
      clusterApi,
      namespace: 'default',
      signal: new AbortController().signal,
    };
    return used as ClusterConnection; // these commands need no more
  };

  it('finds a volume for an instance of another member only in a shared pool', async () => {
    for (const driver of ['ceph', 'cephfs'] as const)
      assert.equal((await getVolumeFor(await open(driver), 'p', 'data', 'n2')).metadata.name, 'data');
    await assert.rejects(getVolumeFor(await open('dir'), 'p', 'data', 'n2'), /it is on member n1/);
  });

  it('refuses a pool that does not exist', async () => {
    const connection = await open('dir');
    await assert.rejects(deletePool(connection, 'q'), /storage pool "q"/);
    await assert.rejects(changePool(connection, 'q', ['size=1GiB']), /storage pool "q"/);
    await assert.rejects(createVolume(connection, 'q', 'v', [], {}), /"q" does not exist; available: p/);
  });

  it('leaves no Snapshot object if its source has no disk yet', async () => {
    const connection = await open('dir');
    const { clusterApi, signal } = connection;
    const metadata = { namespace: 'default', name: 'web' };
    await clusterApi.create(instances, { apiVersion, kind: 'Instance', metadata, spec: {} }, signal);
    await assert.rejects(takeSnapshot(connection, 'web', 'a', {}), /web has no disk yet; "muster info web"/);
    await assert.rejects(snapshotVolume(connection, 'p', 'data', 'a', {}), /"data" has not been created yet/);
    assert.deepEqual((await clusterApi.list(snapshots, {}, signal)).items, []);
  });

  it('removes the size of a member, also of one that no longer has the pool', async () => {
    const connection = await open('dir');
    const { clusterApi, signal } = connection;
    const spec = { driver: 'btrfs', members: [{ name: 'n2', size: '400' }] };
    await clusterApi.mergePatch(storagePools, { name: 'p' }, { spec }, {}, signal);
    await changePool(connection, 'p', ['size='], { target: 'n2' });
    assert.deepEqual((await clusterApi.get(storagePools, { name: 'p' }, signal))?.spec, { driver: 'btrfs' });
  });

  it('sets and unsets config keys of a volume', async () => {
    const connection = await open('dir');
    const { clusterApi, namespace, signal } = connection;
    await changeVolume(connection, 'p', 'data', ['size=1GiB', 'snapshots.schedule=@daily'], {});
    await unsetVolumeKey(connection, 'p', 'data', 'size', {});
    const changed = await clusterApi.get(storageVolumes, { namespace, name: 'data' }, signal);
    assert.deepEqual(changed?.spec, { pool: 'p', member: 'n1', snapshots: { schedule: '@daily' } });
    await assert.rejects(unsetVolumeKey(connection, 'p', 'data', 'sise', {}), /did you mean size/);
  });

  it('unsets config keys of a disk', () => {
    assert.deepEqual(translateUnset('disk', 'size', 'root'), { disk: { size: null } });
    assert.deepEqual(translateUnset('disk', 'limits.max', 'root'), {
      disk: { readLimit: null, writeLimit: null },
    });
    assert.throws(() => translateUnset('disk', 'mtu', 'root'), /"mtu" is not supported/);
  });

  it('refuses an instance-only config key in a profile', () => {
    const patch = (key: string) => configPatchFor(new Map([[key, '1']]), profileRules);
    patch('limits.cpu');
    patch('user.a');
    assert.throws(() => patch('oci.uid'), /a profile cannot set oci\.uid/);
  });

  it('refuses to delete a pool that is used in any namespace', async () => {
    const connection = await open('dir');
    const { clusterApi, signal } = connection;
    const head = { apiVersion, metadata: { namespace: 'blue', name: 'web' } };
    const devices = { root: { type: 'disk', disk: { path: '/', pool: 'p' } } } as const;
    await clusterApi.create(profiles, { ...head, kind: 'Profile', spec: { devices } }, signal);
    await clusterApi.create(instances, { ...head, kind: 'Instance', spec: { profiles: ['web'] } }, signal);
    await assert.rejects(
      deletePool(connection, 'p'),
      /used by Instance blue\/web, Profile blue\/web, StorageVolume default\/data;/,
    );
    assert.ok(await clusterApi.get(storagePools, { name: 'p' }, signal));
  });
});
