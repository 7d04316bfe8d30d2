import assert from 'node:assert/strict';
import path from 'node:path';

import { tryCommand, type CommandResult } from '../../../scripts/lab/run-command.ts';
import { root } from '../../../scripts/root.ts';
import { instances } from '../../../src/api/generated/resources.ts';
import { readKubeconfig } from '../../../src/membership/client/read-kubeconfig.ts';
import { createTestClient, type TestBody, type TestClient } from '../../support/apiserver/api-client.ts';
import { readWaitMessage, readWaitStatus, type Watched } from '../../support/apiserver/wait-status.ts';
import { clusterTimeoutMs, useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { applyImage } from '../../support/workloads/instances.ts';

const fixtures = path.join(root, 'test/fixtures/deployers');

/** They change something, wait by their own rules, and tell people that it is done: then it has to be. */
describe('long: programs that deploy and wait', function () {
  this.timeout(clusterTimeoutMs);
  const cluster = useTestCluster({ name: 'deploy', members: 1, prepare: applyImage });

  const stateOf = async (name: string): Promise<string | undefined> =>
    (await cluster().get(instances, name)).status?.state;

  describe('Helm 4', () => {
    const helm = (...args: string[]): Promise<CommandResult> =>
      tryCommand(path.join(root, 'build/bin/helm-4'), args, { env: cluster().kubectlEnv, timeoutMs: 90_000 });
    const succeed = async (...args: string[]): Promise<void> => {
      const { code, stderr } = await helm(...args, '--wait', '--timeout', '60s');
      assert.equal(code, 0, `helm ${args.join(' ')}: ${stderr}`);
    };
    const chart = path.join(fixtures, 'chart');

    it('waits for what it installs, upgrades and rolls back', async () => {
      await succeed('install', 'shop', chart);
      assert.equal(await stateOf('shop-web'), 'Running');
      await succeed('upgrade', 'shop', chart, '--set', 'running=false');
      assert.equal(await stateOf('shop-web'), 'Stopped');
      await succeed('rollback', 'shop', '1');
      assert.equal(await stateOf('shop-web'), 'Running');
    });

    it('fails long before its timeout if an object is stalled', async () => {
      const started = performance.now();
      const { code, stderr } = await helm('upgrade', 'shop', chart, '--set', 'profile=nope', '--wait');
      assert.notEqual(code, 0);
      assert.match(stderr, /Failed/);
      assert(performance.now() - started < 40_000, stderr);
      await succeed('rollback', 'shop', '1');
    });
  });

  it('Ansible waits for Ready', async () => {
    const playbook = path.join(fixtures, 'playbook.yaml');
    const env = { ...cluster().kubectlEnv, ANSIBLE_LOCALHOST_WARNING: 'false' };
    const { code, stdout } = await tryCommand('ansible-playbook', ['-i', 'localhost,', playbook], {
      env,
      timeoutMs: 120_000,
    });
    assert.equal(code, 0, stdout);
  });

  /** The requests of kustomize-controller: each object is tried, then applied, in two stages that are waited for. */
  it('Flux applies in stages, waits and prunes', async () => {
    const admin = readKubeconfig(path.join(cluster().lab.member(1).dataDirectory, 'admin.kubeconfig'));
    const api = createTestClient(admin.server, admin);
    try {
      const labels = { 'kustomize.toolkit.fluxcd.io/name': 'apps' };
      const space = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'flux-apps', labels } };
      const build = (kind: string, name: string, spec: object) => ({
        apiVersion: 'muster.dev/v1alpha1',
        kind,
        metadata: { name, namespace: 'default', labels },
        spec,
      });
      const inSpace = '/apis/muster.dev/v1alpha1/namespaces/default';
      await applyStage(api, { '/api/v1/namespaces/flux-apps': space });
      const stage = {
        [`${inSpace}/instances/web`]: build('Instance', 'web', { image: 'box', profiles: ['small'] }),
        [`${inSpace}/images/box`]: build('Image', 'box', {
          source: { file: 'busybox.tar.xz', member: 'n1' },
        }),
        [`${inSpace}/profiles/small`]: build('Profile', 'small', {
          devices: { root: { type: 'disk', disk: { path: '/', pool: 'local' } } },
        }),
      };
      await applyStage(api, stage);
      assert.equal(await stateOf('web'), 'Running');
      assert.deepEqual(await findDrift(api, stage), []);
      await api.send('DELETE', `${inSpace}/instances/web`, { propagationPolicy: 'Background' });
      await eventually('end of what was pruned', 30_000, async () => {
        assert.equal((await api.send('GET', `${inSpace}/instances/web`)).code, 404);
      });
    } finally {
      await api.close();
    }
  });

  it('Flux sees every object of a new cluster as ready, whether or not its kind has a controller', async () => {
    await cluster().apply({
      apiVersion: 'muster.dev/v1alpha1',
      kind: 'Identity',
      metadata: { name: 'ann' },
      spec: {},
    });
    await eventually('objects that are current', 30_000, async () => {
      const { items } = JSON.parse(
        await cluster().kubectl(['get', 'muster', '-n', 'kube-system', '-o', 'json']),
      ) as TestBody; // a list
      assert(items.some(({ kind }) => kind === 'ImageRemote'));
      for (const item of items) {
        const seen = [item.kind, readWaitStatus(item as unknown as Watched)]; // every kind has these fields
        assert.deepEqual(seen, [item.kind, 'Current']);
      }
    });
  });
});

const applyHeaders = { 'content-type': 'application/apply-patch+yaml' };

async function applyStage(api: TestClient, objects: Readonly<Record<string, object>>): Promise<void> {
  const query = '?fieldManager=kustomize-controller&force=true';
  for (const options of [`${query}&dryRun=All`, query]) {
    for (const [target, object] of Object.entries(objects)) {
      // A namespace that is only tried is not there for what shall be in it: Flux tries those of a later stage later.
      const { code, text } = await api.send('PATCH', target + options, object, applyHeaders);
      assert([200, 201].includes(code), text);
    }
  }
  await eventually('stage that is current', 60_000, async () => {
    for (const target of Object.keys(objects)) {
      const seen = (await api.send('GET', target)).body as unknown as Watched; // every kind has these fields
      assert.equal(readWaitStatus(seen), 'Current', `${target}: ${readWaitMessage(seen)}`);
    }
  });
}

/** Who would be changed by the same apply again: nobody, or Flux corrects it for ever. */
async function findDrift(api: TestClient, objects: Readonly<Record<string, object>>): Promise<string[]> {
  const drifted: string[] = [];
  for (const [target, object] of Object.entries(objects)) {
    const before = (await api.send('GET', target)).body;
    const query = '?fieldManager=kustomize-controller&force=true&dryRun=All';
    const after = (await api.send('PATCH', target + query, object, applyHeaders)).body;
    if (before.metadata.generation !== after.metadata.generation) drifted.push(target);
  }
  return drifted;
}
