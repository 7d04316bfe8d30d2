import assert from 'node:assert/strict';
import type { Instance } from '../../../src/api/generated/instance.ts';
import type { Snapshot } from '../../../src/api/generated/snapshot.ts';
import { controllersGroup } from '../../../src/api/names.ts';
import { createTestClient, type TestClient } from '../../support/apiserver/api-client.ts';
import { startTestApiServer, type TestApiServer } from '../../support/apiserver/api-server.ts';

const apiVersion = 'muster.dev/v1alpha1';
const root = `/apis/${apiVersion}/namespaces/default`;
const merge = { 'content-type': 'application/merge-patch+json' };
const asController = {
  ...merge,
  'impersonate-user': 'system:controller:a',
  'impersonate-group': controllersGroup,
};

describe('apiserver: finalizers that need no write of their own', () => {
  let server: TestApiServer;
  let admin: TestClient;
  const send = async <T>(...request: Parameters<TestClient['send']>): Promise<T> => {
    const { text } = await admin.send(...request);
    assert.doesNotMatch(text, /"kind":"Status"/);
    return JSON.parse(text) as T;
  };
  const create = (name: string) =>
    send<Instance>('POST', `${root}/instances`, {
      apiVersion,
      kind: 'Instance',
      metadata: { name },
      spec: { image: 'i' },
    });
  const report = (name: string, status: object) =>
    send<Instance>('PATCH', `${root}/instances/${name}/status`, { status }, asController);
  const snapshot = (name: string, of: string) =>
    send<Snapshot>('POST', `${root}/snapshots`, {
      apiVersion,
      kind: 'Snapshot',
      metadata: { name },
      spec: { of: { kind: 'Instance', name: of } },
    });

  before(async () => {
    server = await startTestApiServer();
    admin = createTestClient(server.url, server.adminTls);
  });
  after(async () => {
    await admin.close();
    await server.close();
  });

  it('adds the finalizer to an instance in the write that places it, and not before', async () => {
    await create('web');
    assert.equal((await report('web', { observedGeneration: 1 })).metadata.finalizers, undefined);
    assert.deepEqual((await report('web', { member: 'a' })).metadata.finalizers, ['muster.dev/instance']);
    assert.deepEqual((await report('web', { epoch: 1 })).metadata.finalizers, ['muster.dev/instance']);
    await admin.send('DELETE', `${root}/instances/web`);
    assert.notEqual(
      (await send<Instance>('GET', `${root}/instances/web`)).metadata.deletionTimestamp,
      undefined,
    );
  });

  it('places a new snapshot with its source, which becomes its owner', async () => {
    const { uid } = (await create('db')).metadata;
    await report('db', { member: 'a' });
    const { metadata, status } = await snapshot('first', 'db');
    assert.deepEqual(metadata.ownerReferences, [{ apiVersion, kind: 'Instance', name: 'db', uid }]);
    assert.deepEqual([metadata.finalizers, status?.member], [['muster.dev/snapshot'], 'a']);
  });

  it('creates snapshots while their source is being changed', async () => {
    await create('busy');
    await report('busy', { member: 'a' });
    const changing = async (): Promise<void> => {
      for (let epoch = 1; epoch < 30; epoch += 1) await report('busy', { epoch });
    };
    const names = Array.from({ length: 10 }, (_, index) => `busy-${index}`);
    const [, ...created] = await Promise.all([changing(), ...names.map((name) => snapshot(name, 'busy'))]);
    assert.deepEqual(new Set(created.map(({ status }) => status?.member)), new Set(['a']));
  });

  it('leaves a snapshot to the controller if its source is missing, unplaced or being deleted', async () => {
    await create('unplaced');
    await create('leaving');
    await report('leaving', { member: 'a' });
    await admin.send('DELETE', `${root}/instances/leaving`);
    for (const source of ['missing', 'unplaced', 'leaving']) {
      const { metadata, status } = await snapshot(`of-${source}`, source);
      assert.deepEqual(
        [metadata.ownerReferences, metadata.finalizers, status?.member],
        [undefined, undefined, undefined],
      );
    }
  });
});
