import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { configMaps } from '../../../src/api/builtin.ts';
import type { MemberStatus } from '../../../src/api/generated/member.ts';
import { isProblem } from '../../../src/api/status-summary.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { evaluateManifests } from '../../../src/cli/doctor/evaluate-manifests.ts';
import { reportFindings } from '../../../src/manifests/problems-condition.ts';
import { createManifestSync, type ManifestSync } from '../../../src/manifests/reconcile-manifests.ts';
import { createPruneJudges } from '../../../src/plan/prune/create-prune-judges.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import { createClusterApi, type ClusterApiConnection } from '../../../src/runtime/create-cluster-api.ts';
import { startTestApiServer } from '../../support/apiserver/api-server.ts';
import { buildMember } from '../../support/build-objects.ts';
import { FakeClock } from '../../support/fake-clock.ts';

const { signal } = new AbortController();

describe('manifests: a sync pass processes only what has changed', function () {
  this.timeout(30_000);
  let server: Awaited<ReturnType<typeof startTestApiServer>>;
  let api: ClusterApiConnection;
  let directory: string;
  let sync: ManifestSync;
  const clock = new FakeClock();
  let touched: string[] = [];

  const at = (name: string) => ({ name, namespace: 'default' });
  const write = (file: string, value: string, name = file) =>
    writeFile(
      path.join(directory, `${file}.yaml`),
      `{apiVersion: v1, kind: ConfigMap, metadata: {name: ${name}}, data: {v: ${value}}}`,
    );

  /** Returns the objects that the pass has read or written one by one. */
  async function pass(isRecheck: boolean): Promise<string[]> {
    touched = [];
    assert.deepEqual((await sync({ isRecheck }, signal)).problems, []);
    return [...new Set(touched)].filter((name) => !name.startsWith('manifests-'));
  }

  before(async () => {
    server = await startTestApiServer();
    api = createClusterApi({ server: server.url, ...server.adminTls });
    directory = await mkdtemp(path.join(tmpdir(), 'muster-manifests-'));
    for (let index = 0; index < 25; index += 1) await write(`c${index}`, '1');
    const clusterApi: ClusterApi = {
      ...api,
      get(resource, name, until) {
        touched.push(name.name);
        return api.get(resource, name, until);
      },
      apply(resource, object, options, until) {
        touched.push(object.metadata.name);
        return api.apply(resource, object, options, until);
      },
    };
    let revision = 0;
    const judgePruning = createPruneJudges(server.store);
    const deps = { clusterApi, judgePruning, logger: silentLogger, clock, revision: () => (revision += 1) };
    sync = createManifestSync(deps, { id: 'test', directory, policy: 'enforce' });
    assert.equal((await pass(true)).length, 25);
  });
  after(async () => {
    await api.close();
    await Promise.all([server.close(), rm(directory, { recursive: true })]);
  });

  it('applies only the file that changed', async () => {
    await write('c3', '22');
    assert.deepEqual(await pass(false), ['c3']);
    assert.deepEqual((await api.get(configMaps, at('c3'), signal))?.data, { v: '22' });
  });

  it('reverts drift at a recheck, and touches nothing else', async () => {
    await api.mergePatch(configMaps, at('c1'), { data: { v: 'mine' } }, {}, signal);
    await api.delete(configMaps, at('c2'), {}, signal);
    assert.deepEqual(await pass(true), ['c1', 'c2']);
    for (const name of ['c1', 'c2'])
      assert.deepEqual((await api.get(configMaps, at(name), signal))?.data, { v: '1' });
    assert.deepEqual(await pass(true), []);
  });

  it('backs off from a field that another writer keeps changing, and reports both until that ends', async () => {
    const valueOf = async () => (await api.get(configMaps, at('c5'), signal))?.data?.['v'];
    const seen = [];
    for (let round = 0; round < 4; round += 1) {
      await api.mergePatch(configMaps, at('c5'), { data: { v: 'mine' } }, { fieldManager: 'cron' }, signal);
      await pass(true);
      seen.push(await valueOf());
    }
    assert.deepEqual(seen, ['1', '1', '1', 'mine']);
    const result = await sync({ isRecheck: true }, signal);
    const status: MemberStatus = { state: 'Online' };
    const member = { ...buildMember('n1'), status };
    reportFindings(status, result, clock.now());
    assert(isProblem(member, clock.now()));
    assert.match(
      evaluateManifests(member)[0]?.message ?? '',
      /^c5\.yaml:1: ConfigMap default\/c5: cron changes \.data\.v again each time --manifests \S+ reverts it/,
    );
    await clock.advance(10_000);
    await pass(true);
    assert.equal(await valueOf(), '1');
    await clock.advance(15_000);
    assert.deepEqual((await sync({ isRecheck: true }, signal)).contested, []);
  });

  it('follows an object to another file, and creates it again after it was pruned', async () => {
    await rm(path.join(directory, 'c4.yaml'));
    await write('moved', '1', 'c4');
    await pass(false);
    const moved = await api.get(configMaps, at('c4'), signal);
    assert.equal(moved?.metadata.annotations?.['muster.dev/manifest'], 'test/moved.yaml');
    await rm(path.join(directory, 'moved.yaml'));
    await pass(false);
    assert.equal(await api.get(configMaps, at('c4'), signal), undefined);
    await write('moved', '1', 'c4');
    await pass(false);
    assert.notEqual(await api.get(configMaps, at('c4'), signal), undefined);
  });
});
