import assert from 'node:assert/strict';
import { replaceDisk } from '../../test/support/replace-disk.ts';
import { EventEmitter, once } from 'node:events';
import { link } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { urlToHttpOptions } from 'node:url';

import { events } from '../../src/api/builtin.ts';
import { isTrue } from '../../src/api/conditions.ts';
import type { Instance } from '../../src/api/generated/instance.ts';
import {
  images,
  instances,
  members as memberResource,
  snapshots,
  storagePools,
  trashItems,
} from '../../src/api/generated/resources.ts';
import { systemClock } from '../../src/base/clock.ts';
import { createLogger } from '../../src/base/logger.ts';
import { chooseAgent } from '../../src/runtime/api-connection.ts';
import { createClusterApi } from '../../src/runtime/create-cluster-api.ts';
import { createInformer } from '../../src/runtime/create-informer.ts';
import { execInInstance } from '../../src/runtime/exec-in-instance.ts';
import { startBenchCluster, type BenchCluster } from '../kit/bench-cluster.ts';
import { sendRequest } from './send-request.ts';
import { forEachAtOnce, namesOf, timeoutMs, pools, type DiskSystem, type Launch } from './system.ts';

const apiVersion = 'muster.dev/v1alpha1';
const namespace = 'default';
const keptEvents = 10_000;
const trashPollMs = 500;
export const instancesPath = `/apis/${apiVersion}/namespaces/${namespace}/instances`;

export async function startMuster(
  members: number,
  runArguments: readonly string[] = [],
): Promise<MusterSystem> {
  return new MusterSystem(
    await startBenchCluster({ name: 'binst', members, runArguments, report: console.log }),
  );
}

/** Writes a request, and watches the instance until its status says that it has come true. */
export class MusterSystem implements DiskSystem {
  readonly name = 'Muster';
  readonly members;
  readonly endpoint;
  readonly #cluster;
  readonly #first;
  readonly #api;
  readonly #agent;
  readonly #instances;
  readonly #snapshots;
  readonly #changes = new EventEmitter().setMaxListeners(0);
  readonly #over = new AbortController();

  constructor(cluster: Omit<BenchCluster, 'lab' | 'usage'>) {
    this.#cluster = cluster;
    this.members = cluster.members;
    this.#first = cluster.members[0] ?? assert.fail('the cluster has no member');
    this.endpoint = cluster.endpoint(this.#first);
    this.#api = createClusterApi(this.endpoint);
    this.#agent = chooseAgent(this.endpoint);
    const logger = createLogger({ level: 'silent', name: 'bench' });
    const tools = { clusterApi: this.#api, clock: systemClock, random: Math.random, logger };
    this.#instances = createInformer(instances, tools);
    // A watch for each snapshot would add a TLS handshake to its time.
    this.#snapshots = createInformer(snapshots, tools);
    for (const informer of [this.#instances, this.#snapshots]) {
      informer.subscribe(({ key }) => this.#changes.emit(key));
      informer.start(this.#over.signal);
    }
  }

  async addPools(): Promise<void> {
    for (const driver of pools) {
      const pool = { apiVersion, kind: 'StoragePool', metadata: { name: driver }, spec: { driver } };
      await this.#api.create(storagePools, pool, this.#over.signal);
    }
  }

  /** Rises by one with each write to the store, whoever makes it. */
  async readRevision(): Promise<number> {
    return Number((await this.#api.list(storagePools, {}, this.#over.signal)).resourceVersion);
  }

  /** Of the whole cluster. */
  async countEvents(): Promise<number> {
    const url = new URL('/api/v1/events?limit=1', this.endpoint.server);
    const answer = await sendRequest({ ...urlToHttpOptions(url), agent: this.#agent });
    return 1 + Number(/"remainingItemCount":(\d+)/.exec(answer)?.[1]);
  }

  /** Copies an Event of Muster's own until the cluster keeps no more of them. */
  async fillEvents(): Promise<void> {
    const signal = this.#over.signal;
    const { items } = await this.#api.list(events, { namespace }, signal);
    const { metadata, ...model } = items.at(-1) ?? assert.fail('there is no Event to copy');
    await forEachAtOnce(namesOf(metadata.name, keptEvents), 32, async (name) => {
      await this.#api.create(events, { ...model, metadata: { name, namespace } }, signal);
    });
  }

  /** Returns when the members have erased every disk in the trash. */
  async emptyTrash(): Promise<void> {
    const signal = AbortSignal.timeout(timeoutMs);
    const listItems = async () => (await this.#api.list(trashItems, { namespace }, signal)).items;
    for (let items = await listItems(); items.length > 0; items = await listItems()) {
      for (const { metadata } of items.filter((item) => item.metadata.deletionTimestamp === undefined))
        await this.#api.delete(trashItems, { name: metadata.name, namespace }, {}, signal);
      await delay(trashPollMs, undefined, { signal });
    }
  }

  async readAccelerator(name: string): Promise<string> {
    return (
      (await this.#api.get(memberResource, { name }, this.#over.signal))?.status?.virtualMachines ?? 'none'
    );
  }

  async addImage(name: string, file: string, type?: 'virtual-machine'): Promise<void> {
    const first = this.#first;
    await link(file, path.join(first.dataDirectory, 'import', namespace, name));
    const spec = { type, source: { file: name, member: first.name } };
    await this.#api.create(
      images,
      { apiVersion, kind: 'Image', metadata: { name, namespace }, spec },
      this.#over.signal,
    );
  }

  async launch(
    name: string,
    { image, pool, member }: Launch,
    more: Partial<Instance['spec']> = {},
  ): Promise<void> {
    const spec: Instance['spec'] = {
      ...more,
      image,
      devices: { root: { type: 'disk', disk: { path: '/', pool } } },
      placement: member === undefined ? undefined : { member },
    };
    await this.#api.create(
      instances,
      { apiVersion, kind: 'Instance', metadata: { name, namespace }, spec },
      this.#over.signal,
    );
    await this.#until(name, (found) =>
      more.running === false ? isTrue(found?.status, 'Ready') : found?.status?.state === 'Running',
    );
  }

  create(name: string, launch: Launch): Promise<void> {
    return this.launch(name, launch, { running: false });
  }

  copy(from: string, name: string, launch: Launch): Promise<void> {
    return this.launch(name, launch, { running: false, from: { kind: 'Snapshot', name: from } });
  }

  async snapshot(name: string, kind: 'Instance' | 'StorageVolume' = 'Instance'): Promise<void> {
    const signal = AbortSignal.timeout(timeoutMs);
    const spec = { of: { kind, name } };
    await this.#api.create(
      snapshots,
      { apiVersion, kind: 'Snapshot', metadata: { name, namespace }, spec },
      signal,
    );
    const key = `${namespace}/${name}`;
    while (!isTrue(this.#snapshots.get(key)?.status, 'Ready')) await once(this.#changes, key, { signal });
  }

  async restore(name: string): Promise<void> {
    const found = await this.#api.get(instances, { name, namespace }, this.#over.signal);
    await replaceDisk(this.#api, found, { action: 'Restore', snapshot: name });
    await this.#until(name, (found) => found?.status?.restored !== undefined);
  }

  waitForAddress(name: string): Promise<void> {
    return this.#until(name, (found) => found?.status?.addresses !== undefined);
  }

  start(name: string): Promise<void> {
    return this.#setRunning(name, true);
  }

  stop(name: string): Promise<void> {
    return this.#setRunning(name, false);
  }

  async delete(name: string): Promise<void> {
    await this.#api.delete(instances, { name, namespace }, {}, this.#over.signal);
    await this.#until(name, (found) => found === undefined);
  }

  async setEvacuated(name: string, evacuated: boolean): Promise<void> {
    const signal = AbortSignal.timeout(timeoutMs);
    const {
      metadata: { generation, resourceVersion = '' },
    } = await this.#api.mergePatch(memberResource, { name }, { spec: { evacuated } }, {}, signal);
    for await (const event of this.#api.watch(
      memberResource,
      { resourceVersion, fieldSelector: `metadata.name=${name}` },
      signal,
    )) {
      const status = event.type === 'MODIFIED' ? event.object.status : undefined;
      if (status?.observedGeneration === generation && isTrue(status, 'Ready')) return;
    }
    throw new Error(`the watch of member ${name} has ended`);
  }

  async findRunning(name: string): Promise<string | undefined> {
    const { status } = (await this.#api.get(instances, { name, namespace }, this.#over.signal)) ?? {};
    return status?.state === 'Running' ? status.member : undefined;
  }

  async exec(name: string, command: readonly string[] = ['true']): Promise<void> {
    const { stdout, stderr } = process;
    const words = command.map((word) => `command=${encodeURIComponent(word)}`).join('&');
    const asked = `${instancesPath}/${name}/exec?${words}&stdout=true&stderr=true`;
    const program = await execInInstance(this.endpoint, asked, { stdout, stderr }, this.#agent);
    assert.equal(await program.ended, 0);
  }

  async push(name: string, content: Buffer): Promise<void> {
    const url = new URL(`${instancesPath}/${name}/files?path=/root/pushed`, this.endpoint.server);
    await sendRequest({ ...urlToHttpOptions(url), agent: this.#agent, method: 'PUT' }, content);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#over.abort();
    this.#agent.destroy();
    await this.#api.close();
    await this.#cluster[Symbol.asyncDispose]();
  }

  async #setRunning(name: string, running: boolean): Promise<void> {
    await this.#api.mergePatch(instances, { name, namespace }, { spec: { running } }, {}, this.#over.signal);
    await this.#until(name, (found) => found?.status?.state === (running ? 'Running' : 'Stopped'));
  }

  async #until(name: string, isDone: (found: Instance | undefined) => boolean): Promise<void> {
    const key = `${namespace}/${name}`;
    const signal = AbortSignal.timeout(timeoutMs);
    try {
      while (!isDone(this.#instances.get(key))) await once(this.#changes, key, { signal });
    } catch (cause) {
      throw new Error(`waiting for ${name}: ${JSON.stringify(this.#instances.get(key)?.status)}`, { cause });
    }
  }
}
