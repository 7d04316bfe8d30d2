import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { valueAt } from '../../../src/base/json-object.ts';
import { type TestClient, createTestClient } from '../../support/apiserver/api-client.ts';
import { type TestApiServer, startTestApiServer } from '../../support/apiserver/api-server.ts';
import { musterAs, type Muster } from '../../support/clients/muster-as.ts';

describe('cli: common mistakes of new users', function () {
  this.timeout(60_000);
  const apiVersion = 'muster.dev/v1alpha1';
  const inBlue = `/apis/${apiVersion}/namespaces/blue`;
  let server: TestApiServer;
  let api: TestClient;
  let directory: string;
  let muster: Muster;

  before(async () => {
    server = await startTestApiServer();
    api = createTestClient(server.url, server.adminTls);
    directory = mkdtempSync(join(tmpdir(), 'muster-slips-'));
    muster = musterAs(directory, server.url, server.adminTls);
    await api.send('POST', '/api/v1/namespaces', { metadata: { name: 'blue' } });
    const source = { url: 'https://example.org/small.tar' };
    const root = { type: 'disk', disk: { path: '/', pool: 'local' } };
    for (const [path, kind, name, spec] of [
      [`/apis/${apiVersion}/members`, 'Member', 'n2', { address: '192.0.2.2:8443' }],
      [`/apis/${apiVersion}/storagepools`, 'StoragePool', 'local', { driver: 'dir' }],
      [`${inBlue}/profiles`, 'Profile', 'default', { devices: { root } }],
      [`${inBlue}/images`, 'Image', 'small', { source }],
      [`${inBlue}/images`, 'Image', 'old', { source }],
      [`${inBlue}/instances`, 'Instance', 'web', { image: 'old' }],
    ] as const) {
      const { code, body } = await api.send('POST', path, { apiVersion, kind, metadata: { name }, spec });
      assert.equal(code, 201, JSON.stringify(body));
    }
  });
  after(async () => {
    await api.close();
    await server.close();
    rmSync(directory, { recursive: true, force: true });
  });

  async function refuse(line: string, want: RegExp): Promise<void> {
    const { code, stderr } = await muster(`${line} -n blue`);
    assert.match(stderr, want);
    assert.notEqual(code, 0);
  }

  it('deletes an image in use only by force', async () => {
    await refuse('image delete small old', /^muster: image "old" is used by web; with --force /);
    assert.equal((await api.send('GET', `${inBlue}/images/small`)).code, 200);
    await muster('image delete old --force -n blue');
    assert.equal((await api.send('GET', `${inBlue}/images/old`)).code, 404);
  });

  it('deletes an image under all its names by its fingerprint', async () => {
    const source = { url: 'https://example.org/twice.tar' };
    const status = { digest: `sha256:${'ab'.repeat(32)}` };
    const merge = { 'content-type': 'application/merge-patch+json' };
    for (const name of ['first', 'second']) {
      const image = { apiVersion, kind: 'Image', metadata: { name }, spec: { source } };
      assert.equal((await api.send('POST', `${inBlue}/images`, image)).code, 201);
      assert.equal((await api.send('PATCH', `${inBlue}/images/${name}/status`, { status }, merge)).code, 200);
    }
    const { code, stderr } = await muster('image delete abababababab -n blue');
    assert.equal(code, 0, stderr);
    for (const [name, want] of Object.entries({ first: 404, second: 404, small: 200 }))
      assert.equal((await api.send('GET', `${inBlue}/images/${name}`)).code, want, name);
  });

  it('does not name an instance after the member that it was to move to', () =>
    refuse(
      'move web n2',
      /^muster: n2 is a member name: to move the instance there, run "muster move web --target n2"; to rename it/,
    ));

  it('explains the naming rules for an invalid name, and leaves no orphaned volume', async () => {
    await refuse(
      'launch small My_Box -v data:/data',
      /^muster: Instance "My_Box" is invalid: its name must consist of lower-case [^\n]* last\n$/,
    );
    assert.equal((await api.send('GET', `${inBlue}/storagevolumes/data`)).code, 404);
  });

  it('names and keeps the volumes of a launch that a quota refuses halfway', async () => {
    const quotas = '/api/v1/namespaces/blue/resourcequotas';
    const spec = { hard: { 'count/storagevolumes.muster.dev': '1' } };
    assert.equal((await api.send('POST', quotas, { metadata: { name: 'one' }, spec })).code, 201);
    await refuse('launch small greedy -v a:/a -v b:/b', /Volume a .*exceeded quota: one/s);
    await api.send('DELETE', `${quotas}/one`);
    assert.equal((await api.send('GET', `${inBlue}/storagevolumes/a`)).code, 200);
  });

  it('takes -p and -v as Docker does', async () => {
    const { code, stderr } = await muster('launch small shop -p 8080:80 -v www:/www --no-wait -n blue');
    assert.equal(code, 0, stderr);
    const { profiles, devices } = (await api.send('GET', `${inBlue}/instances/shop`)).body.spec;
    assert.equal(profiles, undefined);
    assert.equal(valueAt(devices, ['tcp-8080', 'proxy', 'connect']), 'tcp:0.0.0.0:80');
    assert.equal((await api.send('GET', `${inBlue}/storagevolumes/www`)).code, 200);
  });

  it('lets several launches at once read a volume that is new', async () => {
    const lines = [1, 2, 3, 4].map((n) => `launch small twin${n} -v both:/both:ro --no-wait -n blue`);
    for (const { code, stderr } of await Promise.all(lines.map((line) => muster(line))))
      assert.equal(code, 0, stderr);
  });

  it("escapes terminal control characters in a tenant's text", async () => {
    const spec = { image: 'small', description: 'x\u001b[2J\u009b2J\nState: Fake' };
    const instance = { apiVersion, kind: 'Instance', metadata: { name: 'sly' }, spec };
    assert.equal((await api.send('POST', `${inBlue}/instances`, instance)).code, 201);
    for (const line of ['info sly', 'list -c nd', 'list -o json', 'config show sly']) {
      const { stdout } = await muster(`${line} -n blue`);
      assert.match(stdout, /Fake/, line);
      assert.doesNotMatch(stdout.replaceAll(/\n(?!State: Fake)/g, ''), /\p{Cc}/u, line);
    }
    // In CSV the line break stays, inside quotes.
    const { stdout } = await muster('list sly -c nd -o csv -n blue');
    assert.equal(stdout, 'sly,"x\\u001b[2J\\u009b2J\nState: Fake"\n');
  });

  it('distinguishes a missing namespace from an empty one', async () => {
    assert.match((await muster('list -n bleu')).stderr, /^muster: .*"bleu" does not exist/);
  });

  it('explains the syntax for an image of a remote', () =>
    refuse('launch nginx', /for a remote image, write .*docker:nginx/));

  it('suggests "muster file push" when "muster cp" is given a file', () =>
    refuse('cp ./note web:/root', /"muster file push /));
});
