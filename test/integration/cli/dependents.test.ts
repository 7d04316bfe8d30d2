import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { discardStraysAnnotation } from '../../../src/api/names.ts';
import { valueAt } from '../../../src/base/json-object.ts';
import { type TestClient, createTestClient } from '../../support/apiserver/api-client.ts';
import { type TestApiServer, startTestApiServer } from '../../support/apiserver/api-server.ts';
import { buildCondition } from '../../support/build-objects.ts';
import { musterAs, type Muster } from '../../support/clients/muster-as.ts';

describe('cli and apiserver: objects that others depend on', function () {
  this.timeout(60_000);
  const apiVersion = 'muster.dev/v1alpha1';
  const here = `/apis/${apiVersion}/namespaces/default`;
  const merge = { 'content-type': 'application/merge-patch+json' };
  const attach = (volume: string) => ({ devices: { v: { type: 'disk', disk: { path: '/v', volume } } } });
  let server: TestApiServer;
  let api: TestClient;
  let directory: string;
  let muster: Muster;

  const send = (kind: string, name: string, spec: object) =>
    api.send('POST', `${here}/${kind.toLowerCase()}s`, { apiVersion, kind, metadata: { name }, spec });

  async function create(kind: string, name: string, spec: object): Promise<void> {
    const { code, text } = await send(kind, name, spec);
    assert.equal(code, 201, text);
  }

  before(async () => {
    server = await startTestApiServer();
    api = createTestClient(server.url, server.adminTls);
    directory = mkdtempSync(join(tmpdir(), 'muster-dependents-'));
    muster = musterAs(directory, server.url, server.adminTls);
    for (const name of ['v1', 'v2', 'free']) await create('StorageVolume', name, { pool: 'local' });
    await create('Profile', 'uses', attach('v1'));
  });
  after(async () => {
    await api.close();
    await server.close();
    rmSync(directory, { recursive: true, force: true });
  });

  it('refuses to rename a volume that a profile attaches, but not to copy it', async () => {
    const transfer = (mode: string, name: string) =>
      send('Transfer', `${mode.toLowerCase()}-${name}`, {
        of: { kind: 'StorageVolume', name },
        mode,
        name: 'new',
        targetNamespace: 'default',
      });
    assert.match((await transfer('Move', 'v1')).text, /is used by Profile uses/);
    assert.deepEqual(
      [(await transfer('Copy', 'v1')).code, (await transfer('Move', 'free')).code],
      [201, 201],
    );
  });

  it('names the profile when its volume is deleted', async () => {
    assert.match((await muster('volume delete local v1')).stderr, /is used by profile uses/);
    const { code, headers } = await api.send('DELETE', `${here}/storagevolumes/v1`);
    assert.equal(code, 200);
    assert.match(String(headers['warning']), /StorageVolume v1 is used by Profile uses/);
    assert.doesNotMatch(
      String((await api.send('DELETE', `${here}/storagevolumes/free`)).headers['warning']),
      /used by/,
    );
  });

  it('takes source= for a device that has a volume', async () => {
    assert.equal((await muster('profile device set uses v source=v2')).code, 0);
    assert.deepEqual(valueAt((await api.send('GET', `${here}/profiles/uses`)).body, ['spec']), attach('v2'));
  });

  it('warns of the NICs that a deleted ACL blocks', async () => {
    await create('NetworkACL', 'db-only', {});
    await create('Profile', 'nic', {
      devices: { eth0: { type: 'nic', nic: { network: 'lan', acls: ['db-only'] } } },
    });
    assert.match(
      (await muster('network acl delete db-only')).stderr,
      /^Warning: .*used by Profile nic; .*drops all/,
    );
  });

  it('announces no consequence of a deletion that is refused', async () => {
    await create('Instance', 'app', { image: 'i', profiles: [], security: { protectedFromDeletion: true } });
    await create('NetworkForward', 'www', {
      network: 'lan',
      listenAddress: '192.0.2.1',
      targets: [{ instance: 'app' }],
    });
    assert.match((await muster('delete app --force')).stderr, /^muster: .*protected from deletion[^\n]*\n$/);
  });

  it('prints the Warnings of any command, except about a data erasure that the user requested', async () => {
    await create('Image', 'base', { source: { url: 'https://images.invalid/base.tar.xz' } });
    await create('Instance', 'user', { image: 'base', profiles: [] });
    assert.match(
      (await muster('image delete base --force')).stderr,
      /^Warning: Image base is used by Instance user/,
    );
    await create('StorageVolume', 'spare', { pool: 'local' });
    const { code, stderr } = await muster('volume delete local spare');
    assert.equal(code, 0, stderr);
    assert.doesNotMatch(stderr, /Warning/);
  });

  it('warns of each write that detaches a deleted volume', async () => {
    await create('StorageVolume', 'doomed', { pool: 'local', shared: true });
    await create('Profile', 'data', attach('doomed'));
    await create('Instance', 'own', { image: 'i', profiles: [], ...attach('doomed') });
    await create('Instance', 'heir', { image: 'i', profiles: ['data'] });
    const warningOf = async (method: string, path: string, spec?: object) =>
      String(
        (await api.send(method, `${here}/${path}?dryRun=All`, spec && { spec }, spec && merge)).headers[
          'warning'
        ],
      );
    const detached = { devices: { v: null } };
    const erased = /StorageVolume doomed was deleted, so its data is erased/;
    assert.doesNotMatch(await warningOf('PATCH', 'instances/own', detached), erased);
    await api.send(
      'PATCH',
      `${here}/storagevolumes/doomed`,
      { metadata: { finalizers: ['example.com/hold'] } },
      merge,
    );
    await api.send('DELETE', `${here}/storagevolumes/doomed`);
    assert.match(await warningOf('PATCH', 'instances/own', detached), erased);
    assert.match(await warningOf('PATCH', 'profiles/data', detached), erased);
    assert.match(await warningOf('PATCH', 'instances/heir', { profiles: [] }), erased);
    assert.match(await warningOf('DELETE', 'instances/own'), erased);
    assert.doesNotMatch(await warningOf('PATCH', 'instances/own', { description: 'x' }), erased);
  });

  it('refuses to discard a stray volume that is in use', async () => {
    const members = `/apis/${apiVersion}/members`;
    await api.send('POST', members, {
      apiVersion,
      kind: 'Member',
      metadata: { name: 'm1' },
      spec: { address: '192.0.2.9:8443' },
    });
    const report = (state: string) => {
      const strayVolumes = [
        { id: 'default_old', namespace: 'default', name: 'old', state, reason: 'Unknown' },
      ];
      return api.send('PATCH', `${members}/m1/status`, { status: { strayVolumes } }, merge);
    };
    const discard = (ids: string) =>
      api.send(
        'PATCH',
        `${members}/m1`,
        { metadata: { annotations: { [discardStraysAnnotation]: ids } } },
        merge,
      );
    await report('VolumeInUse');
    assert.match((await discard('default_old')).text, /is using the stray volume default_old/);
    await report('Volume');
    assert.equal((await discard('default_old')).code, 200);
    await report('VolumeInUse');
    assert.equal((await discard('default_old,other')).code, 200);
    await api.send('DELETE', `${members}/m1`);
  });

  it('suggests --instance when "backup restore" gets a name that is no directory', async () => {
    const { code, stderr } = await muster('backup restore first');
    assert.match(stderr, /pass --instance first/);
    assert.equal(code, 1);
  });

  it('rejects an unknown member in "explain loss" without waiting for a controller', async () => {
    const { code, stderr } = await muster('explain loss n9');
    assert.match(stderr, /member "n9" does not exist/);
    assert.equal(code, 1);
  });

  it('suggests the correct rename command for "volume rename"', async () => {
    assert.match((await muster('volume rename local v2 v3')).stderr, /volume move POOL\/VOLUME POOL\/NEW/);
  });

  it('lists a volume that is not ready in the report of doctor', async () => {
    const conditions = [buildCondition('Ready', { status: 'False', message: 'its data is lost' })];
    await api.send(
      'PATCH',
      `${here}/storagevolumes/v2/status`,
      { status: { member: 'n3', conditions } },
      merge,
    );
    assert.match((await muster('doctor')).stdout, /StorageVolume default\/v2.*its data is lost/);
  });
});
