import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { gitRepositoryLabel } from '../../../src/api/cluster/git.ts';
import type { Operation } from '../../../src/api/generated/operation.ts';
import { type TestClient, createTestClient } from '../../support/apiserver/api-client.ts';
import { type TestApiServer, startTestApiServer } from '../../support/apiserver/api-server.ts';
import { buildCondition } from '../../support/build-objects.ts';
import { musterAs, type Muster } from '../../support/clients/muster-as.ts';
import { elapse } from '../../support/elapse.ts';
import { eventually } from '../../support/eventually.ts';

describe('cli: safeguards for commands with unexpected effects', function () {
  this.timeout(60_000);
  const instances = '/apis/muster.dev/v1alpha1/namespaces/blue/instances';
  const merge = { 'content-type': 'application/merge-patch+json' };
  let server: TestApiServer;
  let api: TestClient;
  let directory: string;
  let muster: Muster;

  before(async () => {
    server = await startTestApiServer();
    api = createTestClient(server.url, server.adminTls);
    directory = mkdtempSync(join(tmpdir(), 'muster-thoughts-'));
    muster = musterAs(directory, server.url, server.adminTls);
    await api.send('POST', '/api/v1/namespaces', { metadata: { name: 'blue' } });
    const metadata = { name: 'web', labels: { [gitRepositoryLabel]: 'shop', app: 'web' } };
    const web = { apiVersion: 'muster.dev/v1alpha1', kind: 'Instance', metadata, spec: { image: 'i' } };
    const applying = { 'content-type': 'application/apply-patch+yaml' };
    assert.equal(
      (await api.send('PATCH', `${instances}/web?fieldManager=argocd-controller`, web, applying)).code,
      201,
    );
  });
  after(async () => {
    await api.close();
    await server.close();
    rmSync(directory, { recursive: true, force: true });
  });

  it('refuses "project clear-replica" if it would start a replica, unless forced', async () => {
    await muster('project demote-replica blue --force');
    assert.match((await muster('project clear-replica blue')).stderr, /web would start here/);
    assert.equal((await muster('project clear-replica blue --force')).code, 0);
  });

  it("names the tool that declares an instance, and does not copy Git's label in a rename", async () => {
    // Below level 7 the command writes the new instance itself. This server has no controller for an Operation.
    const clusters = '/apis/muster.dev/v1alpha1/clusters';
    const head = { apiVersion: 'muster.dev/v1alpha1', kind: 'Cluster' };
    await api.send('POST', clusters, { ...head, metadata: { name: 'cluster' }, spec: {} });
    await api.send('PATCH', `${clusters}/cluster/status`, { status: { featureLevel: 6 } }, merge);
    assert.match(
      (await muster('rename web shop --no-wait -n blue')).stderr,
      /^Warning: Argo CD .* declares Instance web, which will be gone/m,
    );
    assert.deepEqual((await api.send('GET', `${instances}/shop`)).body.metadata.labels, { app: 'web' });
    assert.match((await muster('delete web --no-wait -n blue')).stderr, /^Warning: Argo CD .* undoes this/m);
  });

  async function make(kind: string, name: string, spec: object, status: object = {}): Promise<string> {
    const all = instances.replace('instances', `${kind.toLowerCase()}s`);
    const metadata = { name, finalizers: ['example.org/keep'] };
    await api.send('POST', all, { apiVersion: 'muster.dev/v1alpha1', kind, metadata, spec });
    assert.equal((await api.send('PATCH', `${all}/${name}/status`, { status }, merge)).code, 200);
    return `${all}/${name}`;
  }

  for (const [line, path] of [
    ['storage create again dir', '/apis/muster.dev/v1alpha1/storagepools/again'],
    ['volume create again data -n blue', instances.replace('instances', 'storagevolumes/data')],
  ] as const)
    it(`waits for the deletion of the previous object in "${line}"`, async () => {
      const isPool = line.startsWith('storage');
      const [kind, spec] = isPool ? ['StoragePool', { driver: 'dir' }] : ['StorageVolume', { pool: 'again' }];
      const metadata = { name: basename(path), finalizers: ['example.org/keep'] };
      const previous = { apiVersion: 'muster.dev/v1alpha1', kind, metadata, spec };
      assert.equal((await api.send('POST', dirname(path), previous)).code, 201);
      await api.send('DELETE', path);
      const creating = muster(line);
      await elapse(5_000, 'fault');
      await api.send('PATCH', path, { metadata: { finalizers: null } }, merge);
      const status = { conditions: [buildCondition('Ready')] };
      await eventually('the object is created again', 30_000, async () =>
        assert.equal((await api.send('PATCH', `${path}/status`, { status }, merge)).code, 200),
      );
      const { code, stderr } = await creating;
      assert.equal(code, 0, stderr);
    });

  it('exits with a usage error if the previous network is still there after the wait', async () => {
    const all = '/apis/muster.dev/v1alpha1/networks';
    const metadata = { name: 'stuck', finalizers: ['example.org/keep'] };
    const network = {
      apiVersion: 'muster.dev/v1alpha1',
      kind: 'Network',
      metadata,
      spec: { type: 'bridge' },
    };
    assert.equal((await api.send('POST', all, network)).code, 201);
    await api.send('DELETE', `${all}/stuck`);
    const { code, stderr } = await muster('network create stuck');
    assert.match(stderr, /"stuck" is still being deleted; "kubectl describe" shows why/);
    assert.equal(code, 2);
  });

  const withVolume = (volume: string) => ({
    image: 'i',
    devices: { store: { type: 'disk', disk: { path: '/srv', volume } } },
  });

  it('refuses to discard a stray instance that exists on two members, unless the member is specified', async () => {
    const members = '/apis/muster.dev/v1alpha1/members';
    const stray = {
      id: 'volume_blue_data_1',
      namespace: 'blue',
      name: 'data',
      state: 'Volume',
      reason: 'Unknown',
    };
    const status = { strayVolumes: [stray], conditions: [buildCondition('Online', { status: 'False' })] };
    for (const number of [1, 2]) {
      const member = { metadata: { name: `m${number}` }, spec: { address: `10.0.0.${number}:8443` } };
      await api.send('POST', members, { apiVersion: 'muster.dev/v1alpha1', kind: 'Member', ...member });
      assert.equal((await api.send('PATCH', `${members}/m${number}/status`, { status }, merge)).code, 200);
    }
    assert.match((await muster(`stray discard ${stray.id} -y`)).stderr, /2 strays.*--member m1.*--member m2/);
    assert.match((await muster(`stray discard ${stray.id} -y --member m2`)).stderr, /^m2 is offline/);
  });

  it('refuses to copy two files with the same name into one directory', async () => {
    for (const line of ['push a/x b/x web/srv/', 'pull web/x db/x .'])
      assert.match((await muster(`file ${line}`)).stderr, /would overwrite each other/);
  });

  /** No controller runs here. Waits for the command's Operation, and ends it. */
  async function endOperation(want: Partial<Operation['spec']>, phase = 'Failed'): Promise<void> {
    const all = instances.replace(/instances$/, 'operations');
    const { metadata, spec } = await eventually('the Operation', 20_000, async () => {
      const { items } = JSON.parse((await api.send('GET', all)).text) as { items: Operation[] };
      return items.find((one) => one.spec.action === want.action) ?? assert.fail();
    });
    assert.partialDeepStrictEqual(spec, want);
    const status = { phase, outcome: { phase, reason: 'Ended', message: '' } };
    await api.send('PATCH', `${all}/${metadata.name}/status`, { status }, merge);
  }

  it('refuses to restart an instance that might not start again, unless forced', async () => {
    const refusal = buildCondition('Resolved', {
      status: 'False',
      message: 'no port 80',
      observedGeneration: 1,
    });
    const path = await make(
      'Instance',
      'denied',
      { image: 'i' },
      { state: 'Running', conditions: [refusal] },
    );
    assert.match((await muster('restart denied -n blue')).stderr, /might not start again: no port 80/);
    assert.equal((await api.send('GET', path)).body.metadata.generation, 1);
    const forced = muster('restart denied --force -n blue');
    await endOperation({ action: 'Restart', force: true });
    await forced;
  });

  it('lists the volumes of an instance', async () => {
    await make('Instance', 'db', withVolume('data'));
    assert.match((await muster('info db -n blue')).stdout, /^Volume: data at \/srv$/m);
  });

  it('names the volumes that a restore leaves as they are', async () => {
    await make('Instance', 'mail', withVolume('spool'));
    const taken = { conditions: [buildCondition('Ready', { status: 'True' })] };
    await make('Snapshot', 'mail.good', { of: { kind: 'Instance', name: 'mail' } }, taken);
    const restoring = muster('restore mail good -n blue');
    await endOperation({ action: 'Restore', snapshot: 'mail.good' }, 'Succeeded');
    assert.match(
      (await restoring).stderr,
      /spool at \/srv is not restored; use "muster volume restore" for it/,
    );
  });

  it('shows that a volume was deleted, and refuses a detach that would erase it', async () => {
    await make('Instance', 'last', withVolume('doomed'));
    await api.send('DELETE', await make('StorageVolume', 'doomed', { pool: 'local' }));
    assert.match((await muster('volume list -n blue')).stdout, /doomed .*Deleting/);
    assert.match((await muster('volume info local doomed -n blue')).stdout, /^Deleted: /m);
    assert.match(
      (await muster('volume detach local doomed last -n blue')).stderr,
      /"muster device remove last store"/,
    );
  });
});
