import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';

import { describeNetwork } from '../../../scripts/lab/spec.ts';
import { instances, instanceSets } from '../../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import { healthChecks, startArgoCd, type ArgoCd } from '../../support/clients/argocd.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { startGitServer, type GitFiles, type TestRepository } from '../../support/servers/git-server.ts';
import { applyImage, buildInstance, listInstances } from '../../support/workloads/instances.ts';

const web = buildInstance('web', { resources: { memory: '64Mi' } });
const buildSet = (template: object, paused = false) => ({
  apiVersion: instanceSets.apiVersion,
  kind: instanceSets.kind,
  // With this option Argo CD compares by the OpenAPI schema. The Instances get its default, client-side apply.
  metadata: { name: 'db', annotations: { 'argocd.argoproj.io/sync-options': 'ServerSideApply=true' } },
  spec: {
    replicas: 2,
    updateStrategy: { type: 'InPlace', onFailure: 'Restore' },
    progressDeadlineSeconds: 10,
    paused,
    template: { spec: { image: 'busybox', ...template } },
  },
});

describe("long: Argo CD's application controller and repo server", function () {
  this.timeout(clusterTimeoutMs);
  this.bail(true); // each test continues where the previous one ended
  const started = new AsyncDisposableStack();
  after(() => started.disposeAsync()); // before the cluster goes, whose network namespace they use
  const cluster = useTestCluster({ name: 'argocd', members: 1, prepare: applyImage });
  let repository: TestRepository;
  let revision = '';
  let argo: ArgoCd | undefined;

  const open = (): ArgoCd => argo ?? assert.fail('Argo CD has not started');
  const readMemory = async () => (await listInstances(cluster())).map(({ spec }) => spec.resources?.memory);

  async function push(files: GitFiles): Promise<void> {
    revision = await repository.commit(files);
    await open().refresh();
  }

  /** Returns the health messages of the application's objects. */
  function waitForHealth(health: string): Promise<string> {
    return eventually(`application that is Synced and ${health}`, 90_000, async () => {
      const { sync, resources, ...status } = await open().readStatus();
      assert.deepEqual(
        [sync.revision, sync.status, status.health.status],
        [revision, 'Synced', health],
        JSON.stringify({ resources, status }),
      );
      return resources.map((resource) => resource.health?.message ?? '').join('\n');
    });
  }

  before(async () => {
    const server = started.use(await startGitServer({ host: `${describeNetwork(cluster().lab.spec)}.1` }));
    repository = await server.create('shop');
    revision = await repository.commit({ 'web.yaml': web });
    argo = started.use(await startArgoCd(cluster(), [{ repoURL: repository.url, path: '.' }]));
  });
  afterEach(function () {
    if (this.currentTest?.state === 'failed')
      console.log(`--- Argo CD\n${argo?.readLog().slice(-10_000) ?? ''}`);
  });

  it('syncs, and is Healthy only once the container runs', async () => {
    await waitForHealth('Healthy');
    assert.equal(await runMuster(cluster(), ['exec', 'web', '--', 'hostname']), 'web\n');
  });

  it('heals drift, without a restart', async () => {
    const before = await cluster().get(instances, 'web');
    await runMuster(cluster(), ['config', 'set', 'web', 'limits.memory=96MiB']);
    await eventually('memory limit of the repository', 60_000, async () =>
      assert.deepEqual(await readMemory(), ['64Mi']),
    );
    await waitForHealth('Healthy');
    const { metadata, status } = await cluster().get(instances, 'web');
    assert.deepEqual(
      [metadata.generation, status?.pid],
      [(before.metadata.generation ?? 0) + 2, before.status?.pid],
    );
  });

  it('shows Degraded with the cause, and Healthy once that is fixed', async () => {
    await push({ 'cache.yaml': buildInstance('cache', { profiles: ['default', 'small'] }) });
    assert.match(await waitForHealth('Degraded'), /profile.*small/);
    const small = { apiVersion: instances.apiVersion, kind: 'Profile', metadata: { name: 'small' } };
    await push({ 'small.yaml': { ...small, spec: { resources: { cpus: 1 } } } });
    await waitForHealth('Healthy');
    assert.equal((await cluster().get(instances, 'cache')).status?.state, 'Running');
  });

  it('prunes objects that were removed from Git', async () => {
    await push({
      'web.yaml': undefined,
      'cache.yaml': undefined,
      'small.yaml': undefined,
      'db.yaml': buildSet({}),
    });
    await waitForHealth('Healthy');
    const names = (await listInstances(cluster())).map(({ metadata }) => metadata.name);
    assert.deepEqual(names, ['db-0', 'db-1']);
  });

  it('shows a paused rollout as Suspended, and Healthy once it is complete', async () => {
    const template = { resources: { memory: '80Mi' } };
    await push({ 'db.yaml': buildSet(template, true) });
    assert.match(await waitForHealth('Suspended'), /the rollout is paused/);
    assert.deepEqual(await readMemory(), [undefined, undefined]);
    await push({ 'db.yaml': buildSet(template) });
    await waitForHealth('Healthy');
    assert.deepEqual(await readMemory(), ['80Mi', '80Mi']);
  });

  it('shows a rollout that was rolled back as Degraded, until the commit is reverted', async () => {
    await push({ 'db.yaml': buildSet({ resources: { memory: '96Mi' }, readiness: { port: 5432 } }) });
    await waitForHealth('Progressing');
    assert.match(await waitForHealth('Degraded'), /rolled back/);
    assert.deepEqual(await readMemory(), ['80Mi', '80Mi']);
    await repository.git(['revert', '--no-edit', 'HEAD']);
    await push({});
    await waitForHealth('Healthy');
  });

  it('assesses every object of a new cluster as Healthy, whether or not its kind has a controller', async () => {
    await cluster().apply({
      apiVersion: instances.apiVersion,
      kind: 'Identity',
      metadata: { name: 'ann' },
      spec: {},
    });
    const list = await cluster().kubectl(['get', 'muster', '-n', 'kube-system', '-o', 'json']);
    const { items } = JSON.parse(list) as { items: KubernetesObject[] }; // a list
    assert(items.some(({ kind }) => kind === 'ImageRemote'));
    const file = path.join(cluster().directory, 'object.yaml');
    for (const item of new Map(items.map((one) => [one.kind, one])).values()) {
      await writeFile(file, JSON.stringify(item));
      const health = await open().admin(
        'settings',
        'resource-overrides',
        'health',
        file,
        '--argocd-cm-path',
        healthChecks,
      );
      assert.match(health, /STATUS: Healthy/, `${item.kind}: ${health}`);
    }
  });

  it('logs no error', () => {
    const log = open().readLog();
    assert.match(log, /"level":"info".*Cluster successfully synced/);
    assert.deepEqual(log.match(/^(.*"level":"(error|fatal|panic)"|[EF]\d{4} ).*/gm) ?? [], []);
  });
});
