import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';

import { isTrue } from '../../src/api/conditions.ts';
import * as kinds from '../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../src/api/meta.ts';
import type { Resource } from '../../src/api/resource.ts';
import type { ClusterApi } from '../../src/runtime/cluster-api.ts';
import { watchUntil } from '../../src/runtime/watch-until.ts';
import { runMuster } from '../../test/support/clients/run-muster.ts';
import type { TestCluster } from '../../test/support/cluster.ts';
import { eventually } from '../../test/support/eventually.ts';
import { holdRestores, launchStuck, runRecorded, type Tenant } from '../../test/support/workloads/tenants.ts';

interface Scene {
  readonly cluster: TestCluster;
  readonly busy: Tenant;
}

export interface Load {
  readonly title: string;
  /** Resolves when the queue is full. */
  start(scene: Scene): Promise<AsyncDisposable>;
}

export const diskMegabytes = 50;
const largeMegabytes = 700;
/** More than any queue has workers for one namespace. */
const lanes = Array.from({ length: 12 }, (_, lane) => lane);
const { signal } = new AbortController();
const { apiVersion } = kinds.instances;

export async function prepareLoads({ busy }: Scene): Promise<void> {
  await launchStuck(busy, lanes.length);
  const fill = `dd if=/dev/urandom of=/data/file bs=1M count=${diskMegabytes}`;
  for (const lane of lanes) {
    await busy.muster(`launch busybox big${lane} -v data${lane}:/data`);
    await busy.muster(['exec', `big${lane}`, '--', 'sh', '-c', fill]);
  }
}

export async function backUp(cluster: TestCluster, namespace: string): Promise<void> {
  await runMuster(cluster, ['backup', 'run', namespace]);
  await eventually('a restore point', 60_000, async () =>
    assert((await cluster.list(kinds.restorePoints, { namespace })).length > 0),
  );
}

/** Repeats the work in each lane until it is disposed. */
async function repeat(
  { cluster }: Scene,
  count: number,
  work: (lane: number, api: ClusterApi) => Promise<unknown>,
): Promise<AsyncDisposable> {
  const api = cluster.openApi(1);
  const stop = new AbortController();
  const running = Promise.all(
    lanes.slice(0, count).map(async (lane) => {
      while (!stop.signal.aborted) await work(lane, api);
    }),
  );
  await Promise.race([running, sleep(3_000)]);
  return {
    async [Symbol.asyncDispose]() {
      stop.abort();
      await running;
      await api[Symbol.asyncDispose]();
    },
  };
}

async function remove<T extends KubernetesObject>(
  clusterApi: ClusterApi,
  resource: Resource<T>,
  name: T['metadata'],
): Promise<void> {
  await clusterApi.delete(resource, name, {}, signal);
  await watchUntil({ clusterApi, signal }, resource, name, (seen) => seen === undefined || undefined);
}

async function takeSnapshot({ busy: { namespace } }: Scene, lane: number, api: ClusterApi): Promise<void> {
  const metadata = { namespace, name: `data${lane}.load` };
  const spec = { of: { kind: 'StorageVolume', name: `data${lane}` } } as const;
  await api.create(kinds.snapshots, { apiVersion, kind: 'Snapshot', metadata, spec }, signal);
  const waiter = { clusterApi: api, signal };
  await watchUntil(waiter, kinds.snapshots, metadata, (seen) => isTrue(seen?.status, 'Ready') || undefined);
  await remove(api, kinds.snapshots, metadata);
}

async function restoreVolume({ busy, cluster }: Scene, lane: number, api: ClusterApi): Promise<void> {
  const { namespace } = busy;
  const metadata = { namespace, name: `copy${lane}` };
  const restorePoint = (await cluster.list(kinds.restorePoints, { namespace })).at(-1)?.metadata.name;
  const of = { kind: 'StorageVolume', name: `data${lane}` };
  const spec = { action: 'RestoreBackup', restorePoint, of, to: { name: metadata.name } };
  await busy.create([{ apiVersion, kind: 'Operation', metadata, spec }]);
  const waiter = { clusterApi: api, signal };
  const status = await watchUntil(waiter, kinds.operations, metadata, (seen) =>
    seen?.status?.finishedAt === undefined ? undefined : seen.status,
  );
  if (status.outcome?.phase !== 'Succeeded')
    assert.fail(await cluster.kubectl(['get', 'backuprestores', '-o', 'jsonpath={..message}']));
  await remove(api, kinds.operations, metadata);
  await remove(api, kinds.storageVolumes, metadata);
}

async function fillRecordings({ cluster, busy }: Scene): Promise<AsyncDisposable> {
  const print = 'dd if=/dev/zero bs=1M count=16 2>/dev/null';
  const script = `${print}; ${print} | cat >&2; until [ -e /go ]; do sleep 1; done`;
  const running = Promise.allSettled([1, 2, 3].map(() => runRecorded(cluster, busy, 'big0', script)));
  await sleep(3_000);
  return {
    async [Symbol.asyncDispose]() {
      await busy.muster('exec big0 -- touch /go');
      await running;
    },
  };
}

async function hangProbes({ cluster, busy: { namespace } }: Scene): Promise<AsyncDisposable> {
  const set = (readiness: object | null): Promise<string> => {
    const patch = ['--type=merge', '-p', JSON.stringify({ spec: { readiness } })];
    return cluster.kubectl([
      'patch',
      '-n',
      namespace,
      ...lanes.map((lane) => `instance/big${lane}`),
      ...patch,
    ]);
  };
  await set({ command: ['sleep', '60'] });
  await sleep(3_000);
  return { [Symbol.asyncDispose]: () => set(null).then(() => undefined) };
}

function writeLarge({ busy }: Scene, lane: number): Promise<string> {
  const dd = `dd if=/dev/zero of=/data/large bs=1M count=${largeMegabytes} conv=fsync`;
  return busy.muster(`exec big${lane} -- ${dd}`);
}

export const loads: Readonly<Record<string, Load>> = {
  disks: {
    title: `disk jobs: ${lanes.length} snapshots at a time`,
    start: (scene) => repeat(scene, lanes.length, (lane, api) => takeSnapshot(scene, lane, api)),
  },
  restores: {
    title: `restores: ${lanes.length} at a time`,
    start: (scene) => repeat(scene, lanes.length, (lane, api) => restoreVolume(scene, lane, api)),
  },
  backups: {
    title: 'backups: one after the other',
    start: (scene) => repeat(scene, 1, () => backUp(scene.cluster, scene.busy.namespace)),
  },
  output: { title: 'recorded output: its whole share', start: fillRecordings },
  probes: { title: `readiness probes: ${lanes.length} that hang`, start: hangProbes },
  waiting: {
    title: `restores: ${lanes.length} that wait for a guest`,
    async start({ cluster, busy }) {
      await holdRestores(cluster, busy);
      const cancel = ['delete', 'operations', '-n', busy.namespace, '-l', 'held'];
      return { [Symbol.asyncDispose]: () => cluster.kubectl(cancel).then(() => undefined) };
    },
  },
  guest: {
    title: `saturated disk: a guest writes ${largeMegabytes} MB again and again`,
    start: (scene) => repeat(scene, 1, (lane) => writeLarge(scene, lane)),
  },
  large: {
    title: `saturated disk: 5 snapshots of ${largeMegabytes} MB more`,
    async start(scene) {
      for (const lane of lanes.slice(0, 5)) await writeLarge(scene, lane);
      return repeat(scene, 5, (lane, api) => takeSnapshot(scene, lane, api));
    },
  },
};
