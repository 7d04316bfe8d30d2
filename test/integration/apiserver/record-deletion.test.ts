import assert from 'node:assert/strict';
import { clusters, instances, instanceSets } from '../../../src/api/generated/resources.ts';
import { transferUser } from '../../../src/api/link/replica.ts';
import type { KubernetesObject, ObjectMeta } from '../../../src/api/meta.ts';
import type { Resource } from '../../../src/api/resource.ts';
import type { User } from '../../../src/apiserver/authn/user.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import { createClusterApi } from '../../../src/runtime/create-cluster-api.ts';
import { deleteTemporaryObject } from '../../../src/runtime/delete-temporary-object.ts';
import { createTestClient } from '../../support/apiserver/api-client.ts';
import { startTestApiServer, type TestApiServer } from '../../support/apiserver/api-server.ts';
import { neverAborted as signal } from '../../support/build-objects.ts';
import { eventually } from '../../support/eventually.ts';

const namespace = 'default';
const image = 'busybox';

describe('apiserver: what a deletion records for the trash', () => {
  const clients = new DisposableStack();
  let server: TestApiServer;
  let admin: ClusterApi;

  function connect(user: User): ClusterApi {
    const connectInside = () => server.server.connectInside(user);
    return clients.use(createClusterApi({ server: server.url, caPem: '', connectInside }));
  }
  function create(resource: Resource<KubernetesObject>, metadata: ObjectMeta, spec: object) {
    const { apiVersion, kind } = resource;
    const object = { apiVersion, kind, metadata, spec };
    return admin.create(resource, object, signal);
  }
  const createInstance = (name: string, spec: object = {}, more: Partial<ObjectMeta> = {}) =>
    create(instances, { namespace, name, finalizers: ['example.com/keep'], ...more }, { image, ...spec });
  const readDeletion = async (name: string) =>
    (await admin.get(instances, { namespace, name }, signal))?.status?.deletion;

  before(async () => {
    server = await startTestApiServer();
    admin = connect({ name: 'ann', groups: ['system:masters'] });
    // The Cluster has no `spec.trash`, as after an upgrade.
    const { metadata } = await create(clusters, { name: 'cluster' }, {});
    const level = { status: { featureLevel: 5 } };
    await admin.mergePatch(clusters, metadata, level, { subresource: 'status' }, signal);
  });
  after(async () => {
    clients.dispose();
    await server.close();
  });

  for (const policy of ['Background', 'Foreground'])
    it(`names the user who deleted a set on its replicas, with the policy ${policy}`, async () => {
      const name = policy.toLowerCase();
      const set = { replicas: 1, template: { spec: { image } } };
      const { apiVersion, kind, metadata } = await create(instanceSets, { namespace, name }, set);
      const ownerReferences = [{ apiVersion, kind, name, uid: metadata.uid ?? '' }];
      await createInstance(`${name}-0`, {}, { ownerReferences });
      const api = createTestClient(server.url, server.adminTls);
      const url = `/apis/${apiVersion}/namespaces/${namespace}/instancesets/${name}`;
      await api.send('DELETE', `${url}?propagationPolicy=${policy}`);
      await api.close();
      await eventually('the deletion of the replica', 10_000, async () =>
        assert.deepEqual(await readDeletion(`${name}-0`), { by: 'admin' }),
      );
    });

  it('marks an instance on hold for purging if a Transfer deletes it, but not if a user does', async () => {
    const transfers = connect({ name: transferUser, groups: [transferUser] });
    for (const [name, api] of Object.entries({ moved: transfers, kept: admin }))
      await api.delete(instances, (await createInstance(name, { hold: 'run' })).metadata, {}, signal);
    assert.deepEqual(
      [await readDeletion('moved'), await readDeletion('kept')],
      [{ by: transferUser, purge: true }, { by: 'ann' }],
    );
  });

  it('purges a temporary instance only for a client that may delete trash items', async () => {
    const transfers = connect({ name: transferUser, groups: [transferUser] });
    for (const [name, api] of Object.entries({ allowed: admin, denied: transfers }))
      await deleteTemporaryObject(api, instances, { name: (await createInstance(name)).metadata }, signal);
    assert.deepEqual(
      [await readDeletion('allowed'), await readDeletion('denied')],
      [{ by: 'ann', purge: true }, { by: transferUser }],
    );
  });
});
