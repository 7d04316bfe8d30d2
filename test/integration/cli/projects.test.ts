import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { instances } from '../../../src/api/generated/resources.ts';
import { createClusterApi } from '../../../src/runtime/create-cluster-api.ts';
import { startTestApiServer, type TestApiServer } from '../../support/apiserver/api-server.ts';
import { musterAs, readRows, type Muster } from '../../support/clients/muster-as.ts';

describe('cli: muster project', function () {
  this.timeout(60_000);
  let server: TestApiServer;
  let directory: string;
  let muster: Muster;

  before(async () => {
    server = await startTestApiServer();
    directory = await mkdtemp(path.join(tmpdir(), 'muster-cli-'));
    muster = musterAs(directory, server.url, server.adminTls);
  });

  after(async () => {
    await server.close();
    await rm(directory, { recursive: true, force: true });
  });

  it('creates a namespace, selects it with --project, and deletes its instances only by force', async () => {
    assert.equal((await muster('project create blue')).code, 0);
    assert.match((await muster('project create blue')).stderr, /"blue" already exists/);
    const rows = readRows(await muster('project list'));
    assert(rows.includes('blue | Active') && rows.includes('default | yes | Active'), rows.join('\n'));

    const clusterApi = createClusterApi({ server: server.url, ...server.adminTls });
    const { apiVersion, kind } = instances;
    const web = {
      apiVersion,
      kind,
      metadata: { name: 'web', namespace: 'blue' },
      spec: { image: 'busybox' },
    };
    await clusterApi.create(instances, web, AbortSignal.timeout(10_000)).finally(() => clusterApi.close());
    assert.match((await muster('project delete blue')).stderr, /has instance web; delete them first/);
    assert.equal((await muster('list -o name --project blue')).stdout, 'instance.muster.dev/web\n');

    assert.equal((await muster('project delete blue --force')).code, 0);
    assert.equal((await muster('list -o name -A')).stdout, '');
    assert.match((await muster('project delete blue')).stderr, /"blue" does not exist/);
  });
});
