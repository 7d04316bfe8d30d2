import assert from 'node:assert/strict';

import { describeNetwork } from '../../../scripts/lab/spec.ts';
import { configMaps, events, secrets } from '../../../src/api/builtin.ts';
import { gitRepositoryLabel } from '../../../src/api/cluster/git.ts';
import { clusters, gitRepositories, instances, profiles } from '../../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import type { Resource } from '../../../src/api/resource.ts';
import { joinTokenLabel } from '../../../src/membership/client/join-token-secret.ts';
import { readKubeconfig } from '../../../src/membership/client/read-kubeconfig.ts';
import { createTestClient } from '../../support/apiserver/api-client.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { startGitServer, type GitServer, type TestRepository } from '../../support/servers/git-server.ts';
import { waitUntilStable, waitUntil } from '../../support/wait-until.ts';
import { buildConfigMap, makeTenant } from '../../support/workloads/git-objects.ts';
import {
  applyImage,
  buildInstance,
  readContainers,
  waitUntilReady,
} from '../../support/workloads/instances.ts';

const { signal } = new AbortController();
const running = ['web-0', 'web-1', 'web-2'];
const kinds: readonly Resource<KubernetesObject>[] = [configMaps, profiles, instances];
const buildProfile = (name: string, cpus: unknown) => ({
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'Profile',
  metadata: { name },
  spec: { resources: { cpus } },
});

describe('long: a Git repository of 200 objects on three members', function () {
  this.timeout(clusterTimeoutMs);
  let server: GitServer;
  let repository: TestRepository;
  /** The one that is asked. */
  let member = 1;
  const cluster = useTestCluster({ name: 'gitops', members: 3, prepare: applyImage });

  before(async () => {
    server = await startGitServer({ host: `${describeNetwork(cluster().lab.spec)}.1` });
    repository = await server.create('fleet');
    const objects = [
      ...running.map((name) => buildInstance(name)),
      ...Array.from({ length: 97 }, (_, index) => buildProfile(`p${index}`, 1)),
      ...Array.from({ length: 100 }, (_, index) => buildConfigMap(`c${index}`)),
    ];
    await repository.commit(
      Object.fromEntries(objects.map((object, index) => [`live/${index}.yaml`, object])),
      'Begin',
    );
    await using api = cluster().openApi(1);
    await makeTenant(api, 'default');
    await api.mergePatch(clusters, { name: 'cluster' }, { spec: { gitServers: [server.url] } }, {}, signal);
    await cluster().kubectl(['create', 'secret', 'generic', 'hook', '--from-literal=token=sesame']);
  });
  after(() => server[Symbol.asyncDispose]());

  const git = (...words: string[]): Promise<string> => runMuster(cluster(), ['git', ...words]);
  const valueOf = async (name: string) => (await cluster().get(configMaps, name, { member })).data?.['value'];
  const waitForValue = (name: string, value: string, limitMs = 10_000): Promise<void> =>
    eventually(`${name} with ${value}`, limitMs, async () => assert.equal(await valueOf(name), value));
  const readAllContainers = async () => Promise.all((await cluster().lab.listMembers()).map(readContainers));
  async function editByHand(name: string): Promise<void> {
    await using api = cluster().openApi(member);
    await api.mergePatch(
      configMaps,
      { name, namespace: 'default' },
      { data: { value: 'mine' } },
      { fieldManager: 'kubectl-edit' },
      signal,
    );
  }
  async function readVersions(
    resources: readonly Resource<KubernetesObject>[],
    labelSelector = '',
  ): Promise<string[]> {
    await using api = cluster().openApi(member);
    const lists = await Promise.all(
      resources.map((resource) => api.list(resource, { labelSelector }, signal)),
    );
    return lists.flatMap(({ items }) =>
      items.map(({ kind, metadata }) => `${kind} ${metadata.name} ${metadata.resourceVersion ?? ''}`),
    );
  }
  async function measure(what: string, act: () => Promise<unknown>): Promise<void> {
    const started = performance.now();
    await act();
    console.log(`      ${what}: ${((performance.now() - started) / 1_000).toFixed(1)} s`);
  }

  it("applies the repository's manifests", async () => {
    const flags = [
      '--service-account',
      'git',
      '--path',
      './live/',
      '--interval',
      '5',
      '--webhook-secret',
      'hook',
    ];
    await measure('"muster git add" until all are applied', async () => {
      assert.match(await git('add', 'fleet', repository.url, ...flags), /^applied \w{10} "Begin" by "Ann/);
    });
    assert.match(await git('list'), /^fleet +http\S+ +live +Applied +\w{10} +200 +no +\w+$/m);
    assert.equal((await readVersions(kinds, gitRepositoryLabel)).length, 200);
    await waitUntilReady(cluster(), running);
  });

  it('warns that a failing repository is kept, and does not repeat past errors', async () => {
    await assert.rejects(
      git('add', 'typo', repository.url, '--service-account', 'gti'),
      /"gti" does not exist\n.*git remove typo/,
    );
    await assert.rejects(
      git('sync', 'typo'),
      ({ message }: Error) => !message.includes('GitRepository typo:'),
    );
    await git('remove', 'typo');
  });

  it('writes nothing at the following syncs', async () => {
    // The leader deletes the used join tokens on its own schedule.
    const readAll = () => readVersions([...kinds, secrets, events, gitRepositories], `!${joinTokenLabel}`);
    // The instances may still be reporting their addresses.
    const before = await waitUntilStable(readAll, 10_000);
    const asked = server.requests.length;
    // Each sync is two requests.
    await waitUntil(() => assert(server.requests.length >= asked + 6), 120_000);
    assert.deepEqual(await readAll(), before);
    // This has every object compared with the API again.
    const objects = await readVersions(kinds);
    await git('suspend', 'fleet');
    await git('resume', 'fleet');
    await measure('comparing all anew', () => git('sync', 'fleet'));
    assert.deepEqual(await readVersions(kinds), objects);
  });

  it('reverts a manual change within 10 s, and a second change made immediately afterwards', async () => {
    for (const what of ['a change put back', 'the next one']) {
      await editByHand('c7');
      await measure(what, () => waitForValue('c7', '1'));
    }
  });

  it('takes a webhook at every member', async () => {
    await cluster().kubectl([
      'patch',
      'gitrepo',
      'fleet',
      '--type=merge',
      '-p',
      '{"spec":{"intervalSeconds":3600}}',
    ]);
    await git('sync', 'fleet');
    const { caPem } = readKubeconfig(`${cluster().lab.member(1).dataDirectory}/admin.kubeconfig`);
    for (const { name, address } of await cluster().lab.listMembers()) {
      const stranger = createTestClient(`https://${address}`, { caPem });
      await repository.commit({ 'live/100.yaml': buildConfigMap('c0', name) });
      await measure(`from a webhook at ${name} to the change`, async () => {
        await stranger
          .send('POST', '/muster/v1/git/default/fleet', {}, { 'x-gitlab-token': 'sesame' })
          .finally(() => stranger.close());
        await waitForValue('c0', name);
      });
    }
  });

  it('changes no object when a commit is invalid', async () => {
    const before = await readVersions(kinds);
    await repository.commit({
      'live/101.yaml': buildConfigMap('c1', '2'),
      'live/102.yaml': undefined,
      'live/99.yaml': buildProfile('p96', 'many'),
    });
    await assert.rejects(git('sync', 'fleet'), /is refused: live\/99\.yaml:1: Profile default\/p96: .*cpus/);
    assert.deepEqual(await readVersions(kinds), before);
    await eventually('Stalled', 30_000, () =>
      cluster().kubectl(['wait', '--for=condition=Stalled', 'gitrepo/fleet', '--timeout=0']),
    );
    await repository.git(['revert', '--no-edit', 'HEAD']);
    await git('sync', 'fleet');
    assert.deepEqual(await readVersions(kinds), before);
  });

  it('reports drift in "muster git diff"', async () => {
    const setDrift = (drift: string) =>
      cluster().kubectl([
        'patch',
        'gitrepo',
        'fleet',
        '--type=merge',
        '-p',
        JSON.stringify({ spec: { drift } }),
      ]);
    await setDrift('Report');
    await git('sync', 'fleet');
    await git('diff', 'fleet');
    await editByHand('c8');
    await eventually('report', 10_000, () =>
      assert.rejects(git('diff', 'fleet'), /ConfigMap default\/c8: \.data\.value \(by kubectl-edit\)/),
    );
    await setDrift('Heal');
    await waitForValue('c8', '1');
  });

  it('keeps correcting drift when the repository and the leader are gone', async () => {
    await server[Symbol.asyncDispose]();
    await assert.rejects(git('sync', 'fleet'), /stays applied/);
    const containers = await readAllContainers();
    const before = await readVersions([profiles]);
    const leader = Number((await cluster().get(clusters, 'cluster')).status?.leader?.slice(1));
    member = (leader % 3) + 1;
    await cluster().kill(cluster().lab.member(leader));
    await eventually('change', 30_000, () => editByHand('c9'));
    await measure('a change put back by a leader that has just taken over', () =>
      waitForValue('c9', '1', 30_000),
    );
    assert.deepEqual([await readAllContainers(), await readVersions([profiles])], [containers, before]);
    await cluster().lab.start(cluster().lab.member(leader));
  });
});
