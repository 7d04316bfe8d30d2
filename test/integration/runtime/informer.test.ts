import assert from 'node:assert/strict';
import { createApiServer, type ApiServer } from '../../../src/apiserver/api-server.ts';
import { type ConfigMap, type Event, events } from '../../../src/api/builtin.ts';
import { backupLabel } from '../../../src/api/cluster/backup.ts';
import { snapshots } from '../../../src/api/generated/resources.ts';
import { standbyLabel } from '../../../src/api/storage/snapshot-names.ts';
import type { Resource } from '../../../src/api/resource.ts';
import { systemClock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { type ClusterApiConnection, createClusterApi } from '../../../src/runtime/create-cluster-api.ts';
import { createInformer } from '../../../src/runtime/create-informer.ts';
import { createEventRecorder } from '../../../src/runtime/record-event.ts';
import { type TestApiServer, startTestApiServer } from '../../support/apiserver/api-server.ts';
import { waitUntil } from '../../support/wait-until.ts';

const configMaps: Resource<ConfigMap> = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  plural: 'configmaps',
  namespaced: true,
};
const tools = { clock: systemClock, random: Math.random, logger: silentLogger };

function buildSettings(name: string): ConfigMap {
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace: 'default', name } };
}

/** The same store, certificate CA and port again, as after a restart of the member. */
async function serveAgain({ store, pki, url }: TestApiServer): Promise<ApiServer> {
  const { certPem, keyPem } = await pki.issueMember('member-1');
  const server = createApiServer({
    store,
    clock: systemClock,
    logger: silentLogger,
    version: '0.0.0-test',
    memberName: 'member-1',
    tokenKeys: () => [new Uint8Array(32)],
    authorities: () => [pki.caPem],
    tls: { certPem, keyPem },
  });
  await server.listen(Number(new URL(url).port), '127.0.0.1');
  return server;
}

describe('runtime informer over HTTPS', () => {
  let server: TestApiServer;
  let clusterApi: ClusterApiConnection;
  let stop: AbortController;

  beforeEach(async () => {
    server = await startTestApiServer();
    clusterApi = createClusterApi({ server: server.url, ...server.adminTls });
    stop = new AbortController();
  });
  afterEach(async () => {
    stop.abort();
    await clusterApi.close();
    await server.close();
  });

  function follow() {
    const informer = createInformer(configMaps, { clusterApi, ...tools, scope: { namespace: 'default' } });
    informer.start(stop.signal);
    const names = (): string[] =>
      informer
        .list()
        .map(({ metadata }) => metadata.name)
        .toSorted();
    return { informer, holds: (...wanted: string[]) => waitUntil(() => assert.deepEqual(names(), wanted)) };
  }

  const create = (name: string) => clusterApi.create(configMaps, buildSettings(name), stop.signal);
  const remove = (name: string) =>
    clusterApi.delete(configMaps, { namespace: 'default', name }, {}, stop.signal);

  it('emits the existing objects, and then the changes', async () => {
    await create('a');
    const { informer, holds } = follow();
    await informer.synced;
    await holds('a');
    await create('b');
    await holds('a', 'b');
    await remove('a');
    await holds('b');
  });

  it('resumes its watch when the server comes back', async () => {
    const { holds } = follow();
    await create('a');
    await holds('a');
    await server.server.close();
    const again = await serveAgain(server);
    try {
      await waitUntil(async () => {
        await create('b');
      });
      await remove('a');
      await holds('b');
    } finally {
      await again.close();
    }
  });

  it('relists when the history that it missed was compacted', async () => {
    const { holds } = follow();
    await create('a');
    await holds('a');
    await server.server.close();
    // On another port, so that the informer misses these writes.
    using other = createClusterApi({ server: await server.startAnother(), ...server.adminTls });
    await other.delete(configMaps, { namespace: 'default', name: 'a' }, {}, stop.signal);
    await other.create(configMaps, buildSettings('b'), stop.signal);
    server.store.compact(server.store.revision);
    const again = await serveAgain(server);
    try {
      await holds('b');
      await waitUntil(async () => {
        await create('c');
      });
      await holds('b', 'c');
    } finally {
      await again.close();
    }
  });

  it('does not aggregate an Event into a user-created Event of the same name', async () => {
    const recorder = createEventRecorder({ clusterApi, component: 'muster-test', host: 'a', ...tools });
    const running = recorder.run(stop.signal);
    const about = await create('a');
    const untilReporters = (...wanted: string[]) =>
      waitUntil(async () => {
        const { items } = await clusterApi.list(events, { namespace: 'default' }, stop.signal);
        assert.deepEqual(
          items.map(({ reportingComponent }) => reportingComponent),
          wanted,
        );
      });
    recorder.record(about, 'Warning', 'Broken', 'it broke');
    await untilReporters('muster-test');
    const { items } = await clusterApi.list(events, { namespace: 'default' }, stop.signal);
    for (const { metadata } of items)
      await clusterApi.mergePatch(events, metadata, { reportingComponent: 'user' }, {}, stop.signal);
    recorder.record(about, 'Warning', 'Broken', 'it broke');
    await untilReporters('user', 'muster-test');
    stop.abort();
    await running;
  });

  it('keeps one Event for the Warnings of all rounds, and none for their routine', async () => {
    const recorder = createEventRecorder({ clusterApi, component: 'muster-test', host: 'a', ...tools });
    const running = recorder.run(stop.signal);
    const about = await create('a');
    const until = (...wanted: string[]) =>
      waitUntil(async () => {
        const { items } = await clusterApi.list(events, { namespace: 'default' }, stop.signal);
        const found = items.map((one) => [one.involvedObject.name, one.message, one.count].join(', '));
        assert.deepEqual(found.toSorted(), wanted);
      });
    const recordRound = (round: number): void => {
      for (const [name, label] of [
        ['db', backupLabel],
        ['web', standbyLabel],
      ] as const) {
        const metadata = {
          namespace: 'default',
          name: `${name}.${round}`,
          uid: `${name}${round}`,
          labels: { [label]: name },
        };
        const snapshot = {
          apiVersion: snapshots.apiVersion,
          kind: snapshots.kind,
          metadata,
          spec: { of: { kind: 'Instance', name } },
        };
        recorder.record(snapshot, 'Normal', 'Taken', 'taken');
        recorder.record(snapshot, 'Warning', 'Failed', `failed ${round}`);
      }
      recorder.record(about, 'Warning', 'Torn', `torn ${round}`, { isRecurring: true });
    };
    // As many rounds as the rate limit of an object allows.
    for (let round = 1; round <= 25; round += 1) {
      recordRound(round);
      await until(
        `a, torn ${round}, ${round}`,
        `db.${round}, failed ${round}, ${round}`,
        `web.${round}, failed ${round}, ${round}`,
      );
    }
    recorder.record(about, 'Warning', 'Healed', 'healed');
    await until('a, healed, 1', 'a, torn 25, 25', 'db.25, failed 25, 25', 'web.25, failed 25, 25');
    stop.abort();
    await running;
  });

  it('aggregates repeated Events in one object, and rate-limits a flood', async () => {
    const options = { clusterApi, component: 'muster-test', host: 'a', ...tools };
    const recorder = createEventRecorder(options);
    const running = recorder.run(stop.signal);
    const about = await create('a');
    const list = async (): Promise<readonly Event[]> => {
      return (await clusterApi.list(events, { namespace: 'default' }, new AbortController().signal)).items;
    };
    for (let count = 0; count < 5; count += 1) recorder.record(about, 'Warning', 'Broken', 'it broke');
    await waitUntil(async () => {
      assert.deepEqual(
        (await list()).map(({ reason, count }) => [reason, count]),
        [['Broken', 5]],
      );
    });
    recorder.record(about, 'Warning', 'Broken', 'it broke');
    await waitUntil(async () => {
      assert.equal((await list())[0]?.count, 6);
    });
    for (let count = 0; count < 100; count += 1) recorder.record(about, 'Normal', 'Noise', `number ${count}`);
    await waitUntil(async () => {
      assert((await list()).length > 20);
    });
    stop.abort();
    await running;
    assert((await list()).length <= 25);
  });
});
