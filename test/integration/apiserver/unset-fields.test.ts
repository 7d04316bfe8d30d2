import assert from 'node:assert/strict';
import { unsetAnnotation } from '../../../src/api/names.ts';
import { asObject, valueAt } from '../../../src/base/json-object.ts';
import { type TestClient, createTestClient } from '../../support/apiserver/api-client.ts';
import { type TestApiServer, startTestApiServer } from '../../support/apiserver/api-server.ts';

const profiles = '/apis/muster.dev/v1alpha1/namespaces/default/profiles';
const ways = {
  apply: ['?fieldManager=tool', 'application/apply-patch+yaml'],
  patch: ['', 'application/merge-patch+json'],
} as const;

function build(name: string, config: object, unset?: string): object {
  const annotations = unset === undefined ? {} : { annotations: { [unsetAnnotation]: unset } };
  return {
    apiVersion: 'muster.dev/v1alpha1',
    kind: 'Profile',
    metadata: { name, ...annotations },
    spec: { config },
  };
}

describe('the annotation muster.dev/unset', () => {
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

  for (const [name, [query, type]] of Object.entries(ways)) {
    it(`removes another manager's field by ${name}, once, and is not stored`, async () => {
      const send = (config: object, unset: string) =>
        admin.send('PATCH', `${profiles}/${name}${query}`, build(name, config, unset), {
          'content-type': type,
        });
      const created = await admin.send(
        'POST',
        profiles,
        build(name, { 'user.a': '1', 'user.b': '2' }, 'spec.raw'),
      );
      assert.equal(valueAt(created.body, ['metadata', 'annotations']), undefined, created.text);

      const { body, text } = await send({ 'user.b': '2' }, 'spec.config[user.a], spec.raw');
      assert.deepEqual(asObject(body)['spec'], { config: { 'user.b': '2' } }, text);
      assert.doesNotMatch(text, /unset|user\.a/);
      assert.deepEqual((await send({ 'user.b': '2' }, 'spec.config[user.a]')).body, body);

      assert.match((await send({ 'user.a': '3' }, 'spec.config[user.a]')).text, /both set and unset/);
      for (const wrong of [
        '',
        'spec',
        'metadata.finalizers',
        'status.member',
        'spec.a,'.repeat(50) + 'spec.a',
      ])
        assert.match((await send({}, wrong)).text, /up to 50 fields below spec/, wrong);
    });
  }
});
