import assert from 'node:assert/strict';
import { instances } from '../../../src/api/generated/resources.ts';
import type { BackupItem } from '../../../src/backup/backup-index.ts';
import { replaceMember } from '../../../src/cli/backup/give-up.ts';
import type { ClusterConnection } from '../../../src/cli/cluster-connection.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import { createClusterApi } from '../../../src/runtime/create-cluster-api.ts';
import { type TestApiServer, startTestApiServer } from '../../support/apiserver/api-server.ts';

describe('cli: replacing a lost member during a restore', () => {
  const { signal } = new AbortController();
  let server: TestApiServer;
  let api: ReturnType<typeof createClusterApi>;

  before(async () => {
    server = await startTestApiServer();
    api = createClusterApi({ server: server.url, ...server.adminTls });
  });
  after(async () => {
    await api.close();
    await server.close();
  });

  /** Replaces n3 by n2, while another client writes `concurrent` to the status right after the first read. */
  async function replaceAgainst(instance: string, concurrent: object): Promise<readonly unknown[]> {
    const name = { namespace: 'default', name: instance };
    const setStatus = (status: object) =>
      api.mergePatch(instances, name, { status }, { subresource: 'status' }, signal);
    const { metadata } = await api.create(
      instances,
      {
        apiVersion: 'muster.dev/v1alpha1',
        kind: 'Instance',
        metadata: name,
        spec: { image: 'busybox', placement: { member: 'n3' } },
      },
      signal,
    );
    await setStatus({ member: 'n3', epoch: 1 });
    const writes = [concurrent];
    const get: ClusterApi['get'] = async (...request) => {
      const found = await api.get(...request);
      for (const status of writes.splice(0)) await setStatus(status);
      return found;
    };
    await replaceMember(
      { clusterApi: { ...api, get }, signal } as unknown as ClusterConnection,
      { kind: 'Instance', ...name, uid: metadata.uid } as BackupItem,
      new Map([['n3', 'n2']]),
    );
    const { spec, status } = (await api.get(instances, name, signal)) ?? assert.fail('no instance');
    return [spec.placement?.member, status?.member, status?.epoch];
  }

  it('leaves an instance alone that healing has just reassigned', async () => {
    assert.deepEqual(await replaceAgainst('healed', { member: 'n1', epoch: 2 }), ['n3', 'n1', 2]);
  });

  it('raises the latest epoch after a conflict', async () => {
    assert.deepEqual(await replaceAgainst('raised', { epoch: 5 }), ['n2', 'n2', 6]);
  });
});
