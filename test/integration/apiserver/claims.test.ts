import assert from 'node:assert/strict';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { createTestClient, type TestClient } from '../../support/apiserver/api-client.ts';
import { startTestApiServer, type TestApiServer } from '../../support/apiserver/api-server.ts';

const apiVersion = 'muster.dev/v1alpha1';
const root = `/apis/${apiVersion}`;
const merge = { 'content-type': 'application/merge-patch+json' };
const instances = `${root}/namespaces/default/instances`;
const move = { to: 'b', reason: 'Requested', phase: 'Copying' };
const overwrite = { action: 'Overwrite', holder: 'BackupRestore r', uid: 'r' };

describe('apiserver: exclusive claims on an instance by disruptive operations', () => {
  let server: TestApiServer;
  let admin: TestClient;
  let count = 0;
  const create = (name: string, spec: object = {}, metadata = {}) =>
    admin.send('POST', instances, {
      apiVersion,
      kind: 'Instance',
      metadata: { name, ...metadata },
      spec: { image: 'i', ...spec },
    });
  const change = (name: string, patch: object) =>
    admin.send('PATCH', `${instances}/${name}${'status' in patch ? '/status' : ''}`, patch, merge);
  const claimAfter = async (name: string, patch: object) =>
    (JSON.parse((await change(name, patch)).text) as Instance).status?.claim;
  async function launch(status: object = {}, metadata = {}): Promise<string> {
    const name = `web${(count += 1)}`;
    await create(name, {}, metadata);
    await change(name, { status: { member: 'a', imageDigest: 'd', ...status } });
    return name;
  }

  before(async () => {
    server = await startTestApiServer();
    admin = createTestClient(server.url, server.adminTls);
    await admin.send('POST', `${root}/clusters`, {
      apiVersion,
      kind: 'Cluster',
      metadata: { name: 'cluster' },
      spec: {},
    });
  });
  after(async () => {
    await admin.close();
    await server.close();
  });

  it('sets the claim holder in the write that begins a disruption, and the next holder in the write that ends it', async () => {
    const name = await launch();
    const operation = { name: 'r1', uid: '1', action: 'Restart' };
    assert.equal((await claimAfter(name, { status: { operation } }))?.holder, 'operation r1');
    assert.equal(
      (await claimAfter(name, { status: { move: { to: 'b', reason: 'Evacuation' } } }))?.action,
      'Restart',
    );
    const {
      holder,
      since = '',
      deadline = '',
    } = (await claimAfter(name, { status: { operation: null } })) ?? {};
    assert.deepEqual(
      [holder, Date.parse(deadline) - Date.parse(since)],
      ['the evacuation of member a', 7 * 86_400_000],
    );
    assert.equal(await claimAfter(name, { status: { move: null } }), undefined);
  });

  for (const [status, spec, refusal] of [
    [{ move }, { hold: 'x' }, /spec.hold cannot be set while it is claimed by its move to member b/],
  ] as const)
    it(`refuses with ${refusal.source}`, async () => {
      const name = await launch(status);
      assert.match((await change(name, { spec })).text, refusal);
      assert.equal((await change(name, { spec: { description: 'other changes pass' } })).code, 200);
    });

  for (const spec of [{ rebuild: 'x' }, { restore: { snapshot: 'web.transfer-a' } }])
    it(`refuses ${Object.keys(spec).join()} in a spec, and names what replaces it`, async () =>
      assert.match(
        (await change(await launch({}), { spec })).text,
        /no longer has an effect; .* an Operation/,
      ));

  it('refuses any client the rename of a replica, or of an instance that is being overwritten', async () => {
    const spec = { replicas: 0, template: { spec: { image: 'i' } } };
    const set = { apiVersion, kind: 'InstanceSet', metadata: { name: 'web' }, spec };
    const { uid } = (await admin.send('POST', `${root}/namespaces/default/instancesets`, set)).body.metadata;
    const ownerReferences = [{ apiVersion, kind: 'InstanceSet', name: 'web', uid, controller: true }];
    const replica = await launch({}, { ownerReferences });
    const claimed = await launch({ claim: overwrite });
    assert.match((await create('shop', { renamedFrom: replica })).text, /belongs to InstanceSet web/);
    assert.match((await create('shop', { renamedFrom: claimed })).text, /is claimed by BackupRestore r/);
  });

  it('refuses to pin a new replica to a member that lacks its volume', async () => {
    const [sets, volumes] = ['instancesets', 'storagevolumes'].map(
      (one) => `${root}/namespaces/default/${one}`,
    );
    const spec = { replicas: 1, template: { spec: { image: 'i' } } };
    const set = await admin.send('POST', `${sets}`, {
      apiVersion,
      kind: 'InstanceSet',
      metadata: { name: 'db' },
      spec,
    });
    const volume = { apiVersion, kind: 'StorageVolume', metadata: { name: 'data' }, spec: { pool: 'p' } };
    await admin.send('POST', `${volumes}`, volume);
    await admin.send('PATCH', `${volumes}/data/status`, { status: { member: 'a' } }, merge);
    const owner = {
      apiVersion,
      kind: 'InstanceSet',
      name: 'db',
      uid: set.body.metadata.uid,
      controller: true,
    };
    const devices = { data: { type: 'disk', disk: { path: '/data', volume: 'data' } } };
    await create('db-0', { devices }, { ownerReferences: [owner] });
    const pin = (member: string) => change('db-0', { spec: { placement: { member } } });
    assert.match((await pin('b')).text, /InstanceSet db has just created it/);
    assert.equal((JSON.parse((await pin('a')).text) as Instance).spec.placement?.member, 'a');
  });

  it('increments the generation when the MAC address annotation changes, and refuses a malformed value', async () => {
    const name = await launch();
    const keep = (text: string) =>
      change(name, { metadata: { annotations: { 'muster.dev/hwaddrs': text } } });
    for (const text of ['', '{', '["00:16:3e:01:02:03"]', '{"eth0":["00:16:3e:01:02:03"]}', '{"eth0":"x y"}'])
      assert.match((await keep(text)).text, /muster.dev\/hwaddrs.*must be JSON/, text);
    const changed = JSON.parse((await keep('{"eth0":"00:16:3e:01:02:03"}')).text) as Instance;
    assert.equal(changed.metadata.generation, 2);
  });
});
