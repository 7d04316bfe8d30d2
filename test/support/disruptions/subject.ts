import assert from 'node:assert/strict';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { isTrue } from '../../../src/api/conditions.ts';
import type { Instance, InstanceSpec } from '../../../src/api/generated/instance.ts';
import * as kinds from '../../../src/api/generated/resources.ts';
import { findDisruptionClaim } from '../../../src/api/instance/claim.ts';
import { isServing } from '../../../src/api/instance/is-ready.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import type { Resource } from '../../../src/api/resource.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import { retryDuringElection } from '../../../src/runtime/retry-during-election.ts';
import { watchUntil } from '../../../src/runtime/watch-until.ts';
import { neverAborted } from '../build-objects.ts';
import { eventually } from '../eventually.ts';

const diaryLines = '-e "1i ::sysinit:echo start >>/data/diary" -e "1i ::shutdown:echo stop >>/data/diary"';

/**
 * An instance on n3 with a volume. Both disks have the mark "before" in a snapshot and in a backup, and "after" since.
 * The instance writes each start and shutdown into a diary, so that a lost last write shows.
 */
export class Subject {
  readonly id: string;
  readonly name: string;
  backup = '';
  schedule = '';
  waitMs = 240_000;
  readonly #api: ClusterApi;
  readonly #strategy: string | undefined;

  /** With a `strategy`, the instance is the replica of a set. */
  constructor(api: ClusterApi, id: string, strategy: string | undefined) {
    [this.#api, this.id, this.#strategy] = [api, id, strategy];
    this.name = strategy === undefined ? id : `${id}-0`;
  }

  async launch(labels: Record<string, string>, more: InstanceSpec = {}): Promise<void> {
    const { id, name } = this;
    const type = this.#strategy;
    await this.create(kinds.storageVolumes, `data-${name}`, { pool: 'local', member: 'n3' });
    const disk = { path: '/data', volume: type === undefined ? `data-${name}` : 'data' };
    const spec = { image: 'busybox', devices: { data: { type: 'disk', disk } }, ...more };
    if (type === undefined) await this.create(kinds.instances, name, spec, labels);
    else {
      const volumeClaimTemplates = [{ metadata: { name: 'data' }, spec: { pool: 'local' } }];
      const template = { metadata: { labels }, spec };
      await this.create(kinds.instanceSets, id, {
        replicas: 1,
        updateStrategy: { type },
        volumeClaimTemplates,
        template,
      });
      // A set labels only the volumes that it creates.
      await this.patch(kinds.storageVolumes, `data-${name}`, {
        metadata: { labels: { 'muster.dev/instance-set': id } },
      });
    }
    const ready = await this.untilRunning();
    await runIn(ready, `echo start >/data/diary; sed -i ${diaryLines} /etc/inittab; kill -HUP 1`);
    await this.mark('before');
    const snapshot = await this.create(kinds.snapshots, `${name}.before`, {
      of: { kind: 'Instance', name },
      withVolumes: false,
    });
    await this.until(kinds.snapshots, snapshot, (seen) => isTrue(seen?.status, 'Ready'));
  }

  async mark(word: string): Promise<void> {
    await runIn(await this.read(), `echo ${word} >/mark; echo ${word} >/data/mark`);
  }

  /** Waits until one instance is left of this subject, under whichever name, and runs undisturbed. */
  untilRunning(): Promise<Instance> {
    return eventually(`${this.id} runs once`, this.waitMs, async () => {
      const all = await this.#listOwn(kinds.instances);
      const [only] = all;
      const shown = JSON.stringify(all.map(({ metadata, status }) => [metadata.name, status]));
      assert(only !== undefined && all.length === 1 && only.status?.state === 'Running', shown);
      assert(isServing(only) && findDisruptionClaim(only) === undefined, shown);
      assert(
        only.status.claim === undefined && only.status.observedGeneration === only.metadata.generation,
        shown,
      );
      return only;
    });
  }

  readData(): Promise<{ root: string; volume: string; diary: string }> {
    return eventually(`the data of ${this.id}`, this.waitMs, async () => {
      const script = 'cat /mark || echo none; cat /data/mark /data/diary';
      const [root = '', volume = '', ...diary] = (await runIn(await this.untilRunning(), script))
        .trim()
        .split('\n');
      return { root, volume, diary: diary.join(' ') };
    });
  }

  /** Calls `act` with the first version of the instance that matches. Resolves once the watch is in place. */
  async onFirst(matches: (seen: Instance) => boolean, act: () => void, signal: AbortSignal): Promise<void> {
    const options = { namespace: 'default', fieldSelector: `metadata.name=${this.name}` };
    const { resourceVersion: now } = await this.#api.list(kinds.instances, options, signal);
    void (async () => {
      for await (const event of this.#api.watch(
        kinds.instances,
        { ...options, resourceVersion: now },
        signal,
      ))
        if (event.type !== 'BOOKMARK' && matches(event.object)) {
          act();
          return;
        }
    })().catch(() => undefined); // the caller notices a phase that was not seen
  }

  async read(name = this.name): Promise<Instance> {
    const place = { namespace: 'default', name };
    const found = await retryDuringElection(() => this.#api.get(kinds.instances, place, neverAborted));
    return found ?? assert.fail('it was deleted');
  }

  create<T extends KubernetesObject>(
    resource: Resource<T>,
    name: string,
    spec: object,
    labels = {},
  ): Promise<T> {
    const { apiVersion, kind, namespaced } = resource;
    const metadata = { name, labels, ...(namespaced && { namespace: 'default' }) };
    const object = { apiVersion, kind, metadata, spec } as unknown as T; // the API validates it
    return retryDuringElection(() => this.#api.create(resource, object, neverAborted));
  }

  patch<T extends KubernetesObject>(resource: Resource<T>, name: string, patch: object): Promise<T> {
    return retryDuringElection(() =>
      this.#api.mergePatch(resource, { namespace: 'default', name }, patch, {}, neverAborted),
    );
  }

  remove(resource: Resource<KubernetesObject>, { metadata }: KubernetesObject): Promise<void> {
    return this.#api.delete(resource, metadata, {}, neverAborted);
  }

  until<T extends KubernetesObject>(
    resource: Resource<T>,
    { metadata }: T,
    isDone: (seen: T | undefined) => boolean | undefined,
  ): Promise<T> {
    const endMs = performance.now() + this.waitMs;
    return watchUntil({ clusterApi: this.#api, signal: neverAborted }, resource, metadata, (seen) => {
      if (isDone(seen) === true) return seen ?? ({} as T); // the caller has waited for its deletion
      assert(performance.now() < endMs, `timed out: ${JSON.stringify({ ...seen, metadata: metadata.name })}`);
      return undefined;
    });
  }

  async removeAll(): Promise<void> {
    for (const resource of [
      kinds.instanceSets,
      kinds.instances,
      kinds.storageVolumes,
    ] as Resource<KubernetesObject>[])
      for (const object of await this.#listOwn(resource)) await this.remove(resource, object);
    await eventually(`${this.id} is gone`, this.waitMs, async () =>
      assert.equal((await this.#listOwn(kinds.storageVolumes)).length, 0),
    );
  }

  async #listOwn<T extends KubernetesObject>(resource: Resource<T>): Promise<readonly T[]> {
    const { items } = await this.#api.list(resource, {}, neverAborted);
    return items.filter(({ metadata }) => metadata.name.split('-').includes(this.id));
  }
}

function runIn({ status }: Instance, script: string): Promise<string> {
  const words = [
    '-t',
    `${status?.pid}`,
    '-U',
    '-m',
    '-p',
    '-S0',
    '-G0',
    '/bin/sh',
    '-ec',
    `PATH=/bin; ${script}`,
  ];
  return runCommand('nsenter', words);
}
