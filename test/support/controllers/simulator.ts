import { setImmediate as nextTurn } from 'node:timers/promises';
import { ownFeatureLevels } from '../../../src/api/cluster/feature-level.ts';
import { formatTimestamp } from '../../../src/api/formats/timestamp.ts';
import type { ClusterPlacement } from '../../../src/api/generated/cluster.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import type { Member } from '../../../src/api/generated/member.ts';
import { instances } from '../../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import { memberFinalizer } from '../../../src/api/names.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { createControllers } from '../../../src/controllers/create-controllers.ts';
import { createControllerInformers, type ControllerInformers } from '../../../src/controllers/informers.ts';
import type { DatabaseNode } from '../../../src/controllers/views/database-view.ts';
import { ovnSigner } from '../../../src/membership/pki/ovn-signer.ts';
import type { Informer } from '../../../src/runtime/informer.ts';
import { createRandom } from '../../proof/random.ts';
import { buildImage } from '../build-objects.ts';
import { FakeClock } from '../fake-clock.ts';
import { buildSurroundings, createDatabase } from './controller-cluster.ts';
import { MemoryClusterApi } from './memory-cluster-api.ts';
import { buildFurniture } from './placement-world.ts';

/**
 * All controllers as a leader runs them, with their informers, queues and Events, under virtual time. The API is the one in
 * memory, and members are no more than their heartbeats and reports.
 */
export interface Simulator extends AsyncDisposable {
  readonly api: MemoryClusterApi;
  readonly informers: ControllerInformers;
  /** How often the controllers have looked at an object so far. */
  countPasses(): number;
  advance(ms: number): Promise<void>;
  /** A thousand in each virtual second. */
  create(wanted: readonly Instance[]): Promise<void>;
  /** At the same pace, members say that their instances run. */
  reportRunning(): Promise<void>;
  /** No heartbeat comes from it any more. */
  silence(member: string): void;
}

const batch = 50;

/** The first of the members leads. */
export async function startSimulator(
  members: readonly Member[],
  placement: ClusterPlacement = {},
): Promise<Simulator> {
  const clock = new FakeClock();
  const names = members.map(({ metadata }) => metadata.name);
  const [leader = ''] = names;
  const image = buildImage('busybox', {
    spec: { source: { file: 'busybox.tar.xz', member: leader } },
    status: { members: names.map((name) => ({ name, state: 'Ready' })) },
  });
  const api = new MemoryClusterApi(
    [...members.map(settle), image, ...Object.values(buildFurniture(members, placement))].map((object) => ({
      ...object,
      metadata: { ...object.metadata, generation: 1, resourceVersion: '1' },
    })),
  );
  const random = createRandom(1);
  const options = { clusterApi: api, clock, random: () => random.next(), logger: silentLogger };
  const informers = createControllerInformers(options);
  const ended = new AbortController();
  for (const informer of Object.values<Pick<Informer<KubernetesObject>, 'start'>>({ ...informers }))
    informer.start(ended.signal);

  const silentSinceMs = new Map<string, number>();
  const toNode = (name: string): DatabaseNode => ({
    id: name,
    name,
    role: name === leader ? 'voter' : 'spare',
    isLeader: name === leader,
  });
  const database = createDatabase(
    new Map(names.map((name) => [name, toNode(name)])),
    // Made again for each question, as the real one is.
    () => new Map(names.map((name) => [name, clock.now() - (silentSinceMs.get(name) ?? clock.now())])),
  );
  const controllers = createControllers({
    leaderLevel: ownFeatureLevels.newest,
    ovnSigner,
    runHook: (program) => Promise.reject(new Error(`there is no ${program} here`)),
    ...options,
    ...buildSurroundings(),
    clusters: { own: options.clusterApi, linked: () => options.clusterApi },
    connectAsRequester: () =>
      Object.assign(api, { close: () => Promise.resolve(), [Symbol.dispose]: () => undefined }),
    informers,
    database,
    memberName: leader,
  });
  const running = controllers.run(ended.signal);

  // Nothing here waits for real input or output: after one turn of the event loop, all that can be done is done.
  const advance = async (ms: number): Promise<void> => {
    await nextTurn();
    await clock.advance(ms);
  };
  async function atPace(
    all: readonly Instance[],
    write: (instance: Instance) => Promise<unknown>,
  ): Promise<void> {
    for (let start = 0; start < all.length; start += batch) {
      await Promise.all(all.slice(start, start + batch).map(write));
      await advance(batch);
    }
    // The instance controller waits for a pause of this length after a burst.
    await advance(500);
    await nextTurn();
  }
  await advance(3_000);
  return {
    api,
    informers,
    advance,
    countPasses: () =>
      Object.values(controllers.counts()).reduce(
        (sum, { handled, failed, conflicts }) => sum + handled + failed + conflicts,
        0,
      ),
    create: (wanted) =>
      atPace(wanted, ({ metadata, ...rest }) =>
        api.create(instances, {
          ...rest,
          metadata: { ...metadata, uid: `${random.next()}`, creationTimestamp: formatTimestamp(clock.now()) },
        }),
      ),
    reportRunning: () =>
      atPace(informers.instances.list(), ({ metadata }) =>
        api.mergePatch(instances, metadata, { status: { state: 'Running' } }, {}),
      ),
    silence: (member) => void silentSinceMs.set(member, clock.now()),
    async [Symbol.asyncDispose]() {
      ended.abort();
      await running;
    },
  };
}

/** As one that has been in the cluster for long. */
function settle({ metadata, spec, status, ...rest }: Member, index: number): Member {
  return {
    ...rest,
    metadata: { ...metadata, finalizers: [memberFinalizer] },
    spec: { ...spec, address: `172.16.${index >> 8}.${index & 255}:8443` },
    status: { ...status, state: 'Online', since: '2025-01-01T00:00:00Z' },
  };
}
