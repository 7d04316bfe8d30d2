import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gitRepositoryLabel } from '../../../src/api/cluster/git.ts';
import { type TestClient, createTestClient } from '../../support/apiserver/api-client.ts';
import { type TestApiServer, startTestApiServer } from '../../support/apiserver/api-server.ts';
import { musterAs, type Muster } from '../../support/clients/muster-as.ts';

describe('cli: commands that do more, or less, than they seem to', function () {
  this.timeout(60_000);
  const instances = '/apis/muster.dev/v1alpha1/namespaces/blue/instances';
  let server: TestApiServer;
  let api: TestClient;
  let folder: string;
  let muster: Muster;

  before(async () => {
    server = await startTestApiServer();
    api = createTestClient(server.url, server.adminTls);
    folder = mkdtempSync(join(tmpdir(), 'muster-thoughts-'));
    muster = musterAs(folder, server.url, server.adminTls);
    await api.send('POST', '/api/v1/namespaces', { metadata: { name: 'blue' } });
    const metadata = { name: 'web', labels: { [gitRepositoryLabel]: 'shop', app: 'web' } };
    const web = { apiVersion: 'muster.dev/v1alpha1', kind: 'Instance', metadata, spec: { image: 'i' } };
    assert.equal((await api.send('POST', instances, web)).code, 201);
  });
  after(async () => {
    await api.close();
    await server.close();
    rmSync(folder, { recursive: true, force: true });
  });

  it('starts no replica by clearing the mode, unless forced', async () => {
    await muster('project demote-replica blue --force');
    assert.match((await muster('project clear-replica blue')).stderr, /web would start here/);
    assert.equal((await muster('project clear-replica blue --force')).code, 0);
  });

  it('says that Git may undo a command, and passes its label to no heir', async () => {
    for (const line of ['move web rome:', 'rename web shop --no-wait'])
      assert.match(
        (await muster(`${line} -n blue`)).stderr,
        /^warning: web comes from GitRepository shop: .* anew/,
      );
    assert.deepEqual((await api.send('GET', `${instances}/shop`)).body.metadata.labels, { app: 'web' });
    assert.match((await muster('delete web --no-wait -n blue')).stderr, /^warning: .* made anew/);
  });
});
