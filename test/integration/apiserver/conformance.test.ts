import assert from 'node:assert/strict';
import { type TestClient, createTestClient } from '../../support/apiserver/api-client.ts';
import { type TestApiServer, startTestApiServer } from '../../support/apiserver/api-server.ts';

const definitions = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const jsonPatch = { 'content-type': 'application/json-patch+json' };

interface Resource {
  readonly name: string;
  readonly storageVersionHash?: string;
}

/** What Kubernetes' own conformance tests ask for, and nobody would think of. */
describe('apiserver: conformance with Kubernetes responses', () => {
  let server: TestApiServer;
  let api: TestClient;

  before(async () => {
    server = await startTestApiServer();
    api = createTestClient(server.url, server.adminTls);
    const anything = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
    const { code } = await api.send('POST', definitions, {
      metadata: { name: 'farms.example.com' },
      spec: {
        group: 'example.com',
        scope: 'Namespaced',
        names: { plural: 'farms', kind: 'Farm' },
        versions: ['v1', 'v2'].map((name) => ({
          name,
          served: true,
          storage: name === 'v2',
          schema: { openAPIV3Schema: anything },
          subresources: { status: {} },
        })),
      },
    });
    assert.equal(code, 201);
  });
  after(async () => {
    await api.close();
    await server.close();
  });

  it('accepts a CRD condition without a type or a status', async () => {
    const patch = [{ op: 'add', path: '/status/conditions', value: [{ message: 'patched' }] }];
    const { code, body } = await api.send(
      'PATCH',
      `${definitions}/farms.example.com/status`,
      patch,
      jsonPatch,
    );
    const { conditions } = body.status as { conditions: { type: string; status: string; message: string }[] };
    assert.equal(code, 200);
    assert.deepEqual(conditions.at(-1), { type: '', status: '', message: 'patched' });
    // Its own findings are the server's: a kind that is not established would be gone.
    const own = conditions.map(({ type, status }) => `${type}=${status}`);
    assert.deepEqual(own, ['NamesAccepted=True', 'Established=True', '=']);
  });

  it('keeps the conditions that others have set on a CRD when it changes', async () => {
    const found = { type: 'Reviewed', status: 'True' };
    const patch = [{ op: 'add', path: '/status/conditions', value: [found] }];
    await api.send('PATCH', `${definitions}/farms.example.com/status`, patch, jsonPatch);
    const label = [{ op: 'add', path: '/spec/names/shortNames', value: ['fa'] }];
    const { body } = await api.send('PATCH', `${definitions}/farms.example.com`, label, jsonPatch);
    const { conditions } = body.status as { conditions: object[] };
    assert.deepEqual(conditions.at(-1), found);
  });

  it('returns no table for a review resource', async () => {
    const path = '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews';
    const spec = { resourceAttributes: { verb: 'get', resource: 'secrets', namespace: 'default' } };
    const ask = async (accept: string): Promise<number> =>
      (await api.send('POST', path, { spec }, { accept })).code;
    const table = 'application/json;as=Table;v=v1;g=meta.k8s.io';
    assert.deepEqual([await ask(table), await ask(`${table},application/json`)], [406, 201]);
  });

  it('publishes the type of a kind that preserves unknown fields', async () => {
    const { body } = await api.send('GET', '/openapi/v2');
    const { definitions: schemas } = body as unknown as { definitions: Record<string, object> };
    assert.deepEqual(schemas['com.example.v1.Farm'], {
      type: 'object',
      'x-kubernetes-preserve-unknown-fields': true,
      'x-kubernetes-group-version-kind': [{ group: 'example.com', version: 'v1', kind: 'Farm' }],
    });
  });

  it('publishes the storage version hash', async () => {
    const find = async (path: string, name: string): Promise<string | undefined> => {
      const { body } = await api.send('GET', path);
      const { resources } = body as unknown as { resources: Resource[] };
      return resources.find((resource) => resource.name === name)?.storageVersionHash;
    };
    // Those of every Kubernetes: the hash is that of group, version and kind.
    assert.equal(await find('/api/v1', 'configmaps'), 'qFsyl6wFWjQ=');
    assert.equal(await find('/api/v1', 'secrets'), 'S6u1pOWzb84=');
    assert.equal(await find('/apis/coordination.k8s.io/v1', 'leases'), 'gqkMMb/YqFM=');
    const hash = await find('/apis/example.com/v1', 'farms');
    assert.equal(hash, await find('/apis/example.com/v2', 'farms'));
    assert.equal(hash, 'Pst9dQ/hAl8=');
    assert.equal(await find('/apis/example.com/v1', 'farms/status'), undefined);
  });
});
