import assert from 'node:assert/strict';
import {
  instances,
  profiles,
  storagePools,
  storageVolumes,
} from '../../../../src/api/generated/resources.ts';
import type { ClusterConnection } from '../../../../src/cli/cluster-connection.ts';
import { deletePool } from '../../../../src/cli/commands/storage-pools.ts';
import { getVolumeFor } from '../../../../src/cli/volume-access.ts';
import { MemoryClusterApi } from '../../../support/memory-cluster-api.ts';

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

  it('refuses to delete a pool that is used in any namespace', async () => {
    const connection = await open('dir');
    const { clusterApi, signal } = connection;
    const head = { apiVersion, metadata: { namespace: 'blue', name: 'web' } };
    const devices = { root: { type: 'disk', disk: { path: '/', pool: 'p' } } } as const;
    await clusterApi.create(profiles, { ...head, kind: 'Profile', spec: { devices } }, signal);
    await clusterApi.create(instances, { ...head, kind: 'Instance', spec: { profiles: ['web'] } }, signal);
    await assert.rejects(
      deletePool(connection, 'p'),
      /used by Instance blue\/web, StorageVolume default\/data;/,
    );
    assert.ok(await clusterApi.get(storagePools, { name: 'p' }, signal));
  });
});
