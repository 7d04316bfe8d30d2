import assert from 'node:assert/strict';
import { systemClock } from '../../../src/base/clock.ts';
import { createTestClient, type TestClient } from '../../support/apiserver/api-client.ts';
import { startTestApiServer, type TestApiServer } from '../../support/apiserver/api-server.ts';
import { padToLimit } from '../../support/apiserver/pad-to-limit.ts';
import { createTenant, type Tenant } from '../../support/apiserver/tenant.ts';
import { buildInstance } from '../../support/workloads/instances.ts';

describe("apiserver: a user's writes leave capacity for status updates", function () {
  this.timeout(120_000);
  let server: TestApiServer;
  let admin: TestClient;
  let tenant: Tenant;
  let nowMs = 0;
  const create = (name: string) => tenant.api.send('POST', tenant.path('instances'), buildInstance(name));
  const patch = async (api: TestClient, name: string, body: object) => {
    const headers = { 'content-type': `application/${Array.isArray(body) ? 'json' : 'merge'}-patch+json` };
    return (await api.send('PATCH', tenant.path(`instances/${name}`), body, headers)).code;
  };
  const label = (api: TestClient, name: string, value: number) =>
    patch(api, name, { metadata: { labels: { value: `${value}` } } });

  before(async () => {
    server = await startTestApiServer({ clock: { ...systemClock, monotonicMs: () => nowMs } });
    admin = createTestClient(server.url, server.adminTls);
    tenant = await createTenant({ ...server, namespace: 'default' });
  });
  after(async () => {
    await Promise.all([admin.close(), tenant.close()]);
    await server.close();
  });

  it('accepts a status update on an object at the field limit, and lets its owner shrink the object', async () => {
    await create('wide');
    await padToLimit(tenant.api, tenant.path('instances/wide'));
    const status = { member: 'n1', epoch: 1, runLease: { epoch: 1, revocation: '1' } };
    assert.equal(await patch(admin, 'wide/status', { status }), 200);
    assert.equal(await patch(tenant.api, 'wide', { metadata: { labels: null } }), 200);
  });

  it('lets no object grow patch by patch beyond what one request may hold', async () => {
    await create('heavy');
    // Its owners do not exist, and it would be collected.
    await patch(tenant.api, 'heavy', { metadata: { finalizers: ['example.com/stay'] } });
    const owner = (uid: string) => ({ apiVersion: 'v1', kind: 'Secret', uid, name: 'x'.repeat(2e6) });
    assert.equal(await patch(tenant.api, 'heavy', { metadata: { ownerReferences: [owner('a')] } }), 200);
    const more = [{ op: 'add', path: '/metadata/ownerReferences/-', value: owner('b') }];
    assert.equal(await patch(tenant.api, 'heavy', more), 413);
  });

  it('throttles a tenant who updates one object continuously', async () => {
    await Promise.all(['busy', 'calm'].map(create));
    for (let count = 0; count < 20; count += 1) assert.equal(await label(tenant.api, 'busy', count), 200);
    assert.equal(await label(tenant.api, 'busy', 20), 429);
    assert.deepEqual([await label(tenant.api, 'calm', 0), await label(admin, 'busy', 0)], [200, 200]);
    nowMs += 10_000;
    assert.equal(await label(tenant.api, 'busy', 20), 200);
  });
});
