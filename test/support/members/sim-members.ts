import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import path from 'node:path';
import { provideImage } from '../../../scripts/demo/demo-lab.ts';
import { isTrue } from '../../../src/api/conditions.ts';
import { images, members, clusters } from '../../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import type { Resource } from '../../../src/api/resource.ts';
import { listDirectory } from '../../../src/hostagent/exec/list-directory.ts';
import { openSimStore } from '../../../src/hostagent/sim/sim-state.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import { neverAborted } from '../build-objects.ts';
import { eventually } from '../eventually.ts';
import { DaemonCluster } from './daemon-cluster.ts';

const names = ['n1', 'n2', 'n3'];
const manifests = [path.join(import.meta.dirname, '..', '..', '..', 'manifests', 'default')];
const waitMs = 90_000;

/** Three whole members in this process, on simulated hosts, with the image `busybox`. The first one is asked, and so has to stay. */
export class SimMembers {
  readonly daemons: DaemonCluster;
  readonly api: ClusterApi;

  constructor(daemons: DaemonCluster) {
    this.daemons = daemons;
    this.api = daemons.api('n1');
  }

  static async start(): Promise<SimMembers> {
    const daemons = await DaemonCluster.create();
    assert.equal((await daemons.init('n1')).code, 0);
    await provideImage(daemons.dataDir('n1'));
    await daemons.start('n1', manifests, 'sim');
    for (const name of names.slice(1)) {
      const token = await eventually('token', waitMs, () => daemons.token('n1', name));
      assert.equal((await daemons.join(name, token)).code, 0);
      await daemons.start(name, [], 'sim');
    }
    const started = new SimMembers(daemons);
    await started.create(images, 'busybox', { source: { file: 'busybox.tar.xz', member: 'n1' } });
    // So that a test can check that nothing is left.
    await started.patch(clusters, 'cluster', { spec: { trash: { retentionHours: 0 } } });
    return started;
  }

  /** Without a word to the others. Its instances stay as they are. */
  async crash(member: string): Promise<void> {
    for (const name of names)
      await this.until(
        members,
        name,
        ({ status }) => status?.databaseRole === 'voter' && isTrue(status, 'Online'),
      );
    await this.daemons.stop(member);
  }

  revive(member: string): Promise<void> {
    return this.daemons.start(member, [], 'sim');
  }

  create<T extends KubernetesObject & { spec: object }>(
    resource: Resource<T>,
    name: string,
    spec: T['spec'],
  ): Promise<T> {
    const { apiVersion, kind } = resource;
    const object = {
      apiVersion,
      kind,
      metadata: resource.namespaced ? { name, namespace: 'default' } : { name },
      spec,
    } as T; // all that a new one needs
    return this.api.create(resource, object, neverAborted);
  }

  patch<T extends KubernetesObject>(resource: Resource<T>, name: string, patch: object): Promise<T> {
    const options = 'status' in patch ? ({ subresource: 'status' } as const) : {};
    return this.api.mergePatch(resource, { name, namespace: 'default' }, patch, options, neverAborted);
  }

  async remove(resource: Resource<KubernetesObject>, name: string): Promise<void> {
    await this.api.delete(resource, { name, namespace: 'default' }, {}, neverAborted);
  }

  until<T extends KubernetesObject>(
    resource: Resource<T>,
    name: string,
    isSo: (object: T) => boolean,
  ): Promise<T> {
    return eventually(`${name} with ${isSo.toString()}`, waitMs, async () => {
      const found = await this.api.get(resource, { name, namespace: 'default' }, neverAborted);
      assert(found !== undefined && isSo(found), JSON.stringify({ ...found, metadata: undefined }));
      return found;
    });
  }

  untilGone(resource: Resource<KubernetesObject>, name: string): Promise<void> {
    return eventually(`end of ${name}`, waitMs, async () => {
      assert.equal(
        JSON.stringify(await this.api.get(resource, { name, namespace: 'default' }, neverAborted)),
        undefined,
      );
    });
  }

  /** Until just these members have a container, a local disk or a record of that name. */
  untilKnownTo(name: string, wanted: readonly string[]): Promise<void> {
    return eventually(`${name} on ${wanted.join()} alone`, waitMs, async () => {
      const traces = await Promise.all(names.map((member) => this.#listTraces(member)));
      const knowing = names.filter((_member, index) =>
        traces[index]?.some((trace) => trace.includes(`default_${name}`)),
      );
      assert.deepEqual(knowing, wanted, JSON.stringify(traces));
    });
  }

  listLocalDisks(member: string): readonly { readonly pool: string; readonly volume: string }[] {
    return globSync('*/instances/*', { cwd: path.join(this.daemons.dataDir(member), 'pools') })
      .filter((entry) => !entry.includes('@'))
      .map((entry) => ({ pool: entry.split('/')[0] ?? '', volume: path.basename(entry) }));
  }

  async #listTraces(member: string): Promise<readonly string[]> {
    const directory = this.daemons.dataDir(member);
    const { instances } = openSimStore(path.join(directory, 'sim.json')).host;
    const records = ['instances', 'standbys', 'volumes'].map((kind) =>
      listDirectory(path.join(directory, 'records', kind)),
    );
    return [
      ...instances.keys(),
      ...this.listLocalDisks(member).map(({ volume }) => volume),
      ...(await Promise.all(records)).flat(),
    ];
  }
}
