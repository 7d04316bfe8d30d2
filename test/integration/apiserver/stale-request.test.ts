import assert from 'node:assert/strict';
import { createTestClient, type TestClient } from '../../support/apiserver/api-client.ts';
import { startTestApiServer, type TestApiServer } from '../../support/apiserver/api-server.ts';

const apiVersion = 'muster.dev/v1alpha1';
const merge = { 'content-type': 'application/merge-patch+json' };
const monday = '2024-01-01T00:00:00.000Z';
const tuesday = '2024-01-02T00:00:00.000Z';
const toRestore = (request: string) => ({ snapshot: 'good', request });

describe('apiserver: a request that erases a disk, from a manifest that was saved earlier', () => {
  let server: TestApiServer;
  let admin: TestClient;
  before(async () => {
    server = await startTestApiServer();
    admin = createTestClient(server.url, server.adminTls);
  });
  after(async () => {
    await admin.close();
    await server.close();
  });

  const requests = [
    ['Instance', { image: 'i' }, 'rebuild', 'rebuilt', String],
    ['Instance', { image: 'i' }, 'restore', 'restored', toRestore],
    ['StorageVolume', { pool: 'local' }, 'restore', 'restored', toRestore],
  ] as const;
  const cases = [
    ['refuses an earlier one', tuesday, monday, 422],
    ['refuses an earlier one in another zone', tuesday, '2024-01-02T01:00:00+02:00', 422],
    ['refuses one from before the object, as after a rename', undefined, monday, 422],
    ['takes a first one', undefined, '2999-01-01T00:00:00Z', 200],
    ['takes a later one', monday, tuesday, 200],
    ['takes the last one again', monday, monday, 200],
    ['takes texts that are no times', '2', '1', 200],
    ['is not held up by a clock that was ahead', '2999-01-01T00:00:00Z', monday, 200],
  ] as const;
  for (const [kind, spec, desired, done, build] of requests) {
    for (const [index, [title, last, next, want]] of cases.entries()) {
      it(`${title}: ${kind}, ${desired}`, async () => {
        const all = `/apis/${apiVersion}/namespaces/default/${kind.toLowerCase()}s`;
        const name = `${desired}-${index}`;
        await admin.send('POST', all, { apiVersion, kind, metadata: { name }, spec });
        await admin.send(
          'PATCH',
          `${all}/${name}/status`,
          { status: { [done]: last && build(last) } },
          merge,
        );
        const { code, text } = await admin.send(
          'PATCH',
          `${all}/${name}`,
          { spec: { [desired]: build(next) } },
          merge,
        );
        assert.equal(code, want, text);
      });
    }

    it(`refuses a previous value that is not a timestamp, as after a Git revert: ${kind}, ${desired}`, async () => {
      const name = `${desired}-reverted`;
      const path = `/apis/${apiVersion}/namespaces/default/${kind.toLowerCase()}s/${name}`;
      const apply = (request?: string) =>
        admin.send(
          'PATCH',
          `${path}?fieldManager=git`,
          { apiVersion, kind, metadata: { name }, spec: { ...spec, [desired]: request && build(request) } },
          { 'content-type': 'application/apply-patch+yaml' },
        );
      for (const request of ['a', 'b']) {
        await apply(request);
        await admin.send('PATCH', `${path}/status`, { status: { [done]: build(request) } }, merge);
      }
      const codes = [];
      for (const request of ['a', undefined, 'a', 'b', 'c']) codes.push((await apply(request)).code);
      assert.deepEqual(codes, [422, 200, 422, 200, 200]);
      assert.doesNotMatch((await admin.send('GET', path)).text, /f:pastRequests/);
    });
  }
});
