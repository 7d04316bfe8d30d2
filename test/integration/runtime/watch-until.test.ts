import assert from 'node:assert/strict';
import { apiError } from '../../../src/api/api-error.ts';
import type { ConfigMap } from '../../../src/api/builtin.ts';
import type { Resource } from '../../../src/api/resource.ts';
import { systemClock } from '../../../src/base/clock.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import { type ClusterApiConnection, createClusterApi } from '../../../src/runtime/create-cluster-api.ts';
import { waitFor } from '../../../src/runtime/wait-for.ts';
import { watchListUntil, watchUntil } from '../../../src/runtime/watch-until.ts';
import { type TestApiServer, startTestApiServer } from '../../support/apiserver/api-server.ts';

const configMaps: Resource<ConfigMap> = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  plural: 'configmaps',
  namespaced: true,
};
const place = { namespace: 'default', name: 'job' };
const { signal } = new AbortController();

describe('runtime/watch-until', () => {
  let server: TestApiServer;
  let api: ClusterApiConnection;
  let job: ConfigMap;
  let requests: string[];

  const create = (name: string) =>
    api.create(
      configMaps,
      { apiVersion: 'v1', kind: 'ConfigMap', metadata: { ...place, name, labels: { a: 'b' } } },
      signal,
    );
  const setState = (state: string) => api.mergePatch(configMaps, place, { data: { state } }, {}, signal);

  /** Records the requests. `refuse` returns the error for a request, given how many of its kind were sent before. */
  function buildWaiter(refuse: (verb: string, count: number) => Error | undefined = () => undefined) {
    const admit = (verb: string) => {
      const error = refuse(verb, requests.filter((one) => one === verb).length);
      requests.push(verb);
      if (error !== undefined) throw error;
    };
    const clusterApi: ClusterApi = {
      ...api,
      get: (...request) => (admit('get'), api.get(...request)),
      watch: (...request) => (admit('watch'), api.watch(...request)),
    };
    return { clusterApi, signal };
  }

  /** Changes the object during the third evaluation, so that two ticks pass first. */
  function waitUntilDone(waiter: ReturnType<typeof buildWaiter>) {
    let calls = 0;
    return watchUntil(waiter, configMaps, place, async (seen) => {
      if ((calls += 1) === 3) await setState('done');
      return seen?.data?.['state'];
    });
  }

  beforeEach(async () => {
    server = await startTestApiServer();
    api = createClusterApi({ server: server.url, ...server.adminTls });
    requests = [];
    job = await create(place.name);
  });
  afterEach(async () => {
    await api.close();
    await server.close();
  });

  it('re-evaluates the condition on timer ticks and object changes, using one GET and one watch', async () => {
    assert.equal(await waitUntilDone(buildWaiter()), 'done');
    assert.deepEqual(requests, ['get', 'watch']);
  });

  it('opens no watch if the first read ends the wait, also with a result of false', async () => {
    assert.equal(await watchUntil(buildWaiter(), configMaps, place, () => false), false);
    assert.deepEqual(requests, ['get']);
  });

  it('falls back to polling if the user may not watch, and attempts the watch only once', async () => {
    const waiter = buildWaiter((verb) => (verb === 'watch' ? apiError('Forbidden', 'no') : undefined));
    assert.equal(await waitUntilDone(waiter), 'done');
    assert.deepEqual(requests, ['get', 'watch', 'get', 'get', 'get']);
  });

  it('continues through an election that fails reads and watches', async () => {
    const waiter = buildWaiter((_verb, count) =>
      count < 2 ? apiError('ServiceUnavailable', 'no leader') : undefined,
    );
    assert.equal(await waitUntilDone(waiter), 'done');
  });

  it('ends at the deadline of its caller while the cluster has no quorum', async () => {
    const waiter = buildWaiter((verb, count) =>
      verb === 'watch' || count > 0 ? apiError('ServiceUnavailable', 'no leader') : undefined,
    );
    let calls = 0;
    const result = await watchUntil(waiter, configMaps, place, (seen) =>
      (calls += 1) < 3 ? undefined : seen?.metadata.uid,
    );
    assert.equal(result, job.metadata.uid);
  });

  it('fails once the user may no longer read the object', async () => {
    const waiter = buildWaiter((verb, count) =>
      verb === 'watch' || count > 0 ? apiError('Unauthorized', 'revoked') : undefined,
    );
    await assert.rejects(waitUntilDone(waiter), /revoked/);
  });

  it('detects that an object was deleted between the GET and the watch, and that it was recreated', async () => {
    const uids: (string | undefined)[] = [];
    await watchUntil(buildWaiter(), configMaps, place, async (seen) => {
      if (uids.length > 0 && uids.at(-1) === seen?.metadata.uid) return undefined;
      uids.push(seen?.metadata.uid);
      if (uids.length === 1) await api.delete(configMaps, place, {}, signal);
      if (uids.length === 2) job = await create(place.name);
      return uids.length === 3 || undefined;
    });
    assert.deepEqual(uids.slice(1), [undefined, job.metadata.uid]);
    assert.deepEqual(requests, ['get', 'watch']);
  });

  it('follows the objects of a selector', async () => {
    const scope = { namespace: 'default', labelSelector: 'a=b' };
    const waiting = watchListUntil(buildWaiter(), configMaps, scope, (items) => {
      const names = items.map(({ metadata }) => metadata.name);
      return names.includes('job') ? undefined : names;
    });
    await create('other');
    await api.mergePatch(configMaps, place, { metadata: { labels: null } }, {}, signal);
    assert.deepEqual(await waiting, ['other']);
  });

  it("rejects with the signal's reason", async () => {
    const interrupt = new AbortController();
    const waiter = { ...buildWaiter(), signal: interrupt.signal };
    const waiting = watchUntil(waiter, configMaps, place, () => interrupt.abort(new Error('interrupted')));
    await assert.rejects(waiting, /interrupted/);
  });

  it('times out if the state stays unchanged for too long, and reports the last state', async () => {
    await setState('copying');
    const waiter = { ...buildWaiter(), clock: systemClock };
    const waiting = waitFor(waiter, configMaps, job, (seen) => seen.data?.['state'] ?? 'new', {
      stallMs: 500,
    });
    await assert.rejects(waiting, /Gave up after 0.5 s: copying/);
  });

  it('ends a wait whose state keeps changing at its total limit', async () => {
    const waiter = { ...buildWaiter(), clock: systemClock };
    const shown: string[] = [];
    const waiting = waitFor(waiter, configMaps, job, () => `step ${shown.length}`, {
      stallMs: 400,
      totalMs: 900,
      onWaiting: (state) => shown.push(state),
    });
    await assert.rejects(waiting, /Gave up after 0.9 s: step [1-9]/);
  });

  it("does not trust the caller's version of the object if it is told to read it again", async () => {
    await setState('copying');
    const outdated = { ...job, data: { state: 'done' } };
    const waiter = { ...buildWaiter(), clock: systemClock };
    const check = (seen: typeof job) => seen.data?.['state'] === 'done' || 'copying';
    assert.equal(await waitFor(waiter, configMaps, outdated, check), outdated);
    await assert.rejects(
      waitFor(waiter, configMaps, outdated, check, { rereads: true, stallMs: 1 }),
      /copying/,
    );
  });
});
