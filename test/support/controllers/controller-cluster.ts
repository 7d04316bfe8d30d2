import { ownFeatureLevels } from '../../../src/api/cluster/feature-level.ts';
import { connectedProbe } from './connected-probe.ts';
import {
  images,
  instances,
  members,
  networks,
  profiles,
  storagePools,
} from '../../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import { controllersGroup, mastersGroup } from '../../../src/api/names.ts';
import type { ObjectName, Resource } from '../../../src/api/resource.ts';
import { resourcePath } from '../../../src/api/resource.ts';
import { compilePlacementExpression } from '../../../src/apiserver/cel/placement-expression.ts';
import { systemClock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { AnnouncedShutdowns } from '../../../src/consensus/membership/departures.ts';
import { createControllers } from '../../../src/controllers/create-controllers.ts';
import { createControllerInformers } from '../../../src/controllers/informers.ts';
import type { DatabaseControl, DatabaseNode } from '../../../src/controllers/views/database-view.ts';
import { ovnSigner } from '../../../src/membership/pki/ovn-signer.ts';
import type { ApiEndpoint } from '../../../src/runtime/api-connection.ts';
import { createClusterApi, type ClusterApiConnection } from '../../../src/runtime/create-cluster-api.ts';
import type { Informer } from '../../../src/runtime/informer.ts';
import { createTestClient } from '../apiserver/api-client.ts';
import { startTestApiServer } from '../apiserver/api-server.ts';
import {
  buildImage,
  buildInstance,
  buildMember,
  buildNetwork,
  buildPool,
  buildProfile,
} from '../build-objects.ts';

/** Real controllers over a real API server. The test plays the host agents and the database. */
export interface ControllerCluster {
  readonly clusterApi: ClusterApiConnection;
  readonly endpoint: ApiEndpoint;
  /** For kinds that not even an administrator may create. */
  createAsController<T extends KubernetesObject>(resource: Resource<T>, object: T): Promise<void>;
  /** Milliseconds since each member was last heard; who is not in it never was. */
  readonly heard: Map<string, number>;
  /** Who has which database role; the controllers change it. */
  readonly nodes: Map<string, DatabaseNode>;
  create<T extends KubernetesObject>(resource: Resource<T>, object: T): Promise<void>;
  get<T extends KubernetesObject>(resource: Resource<T>, name: string): Promise<T | undefined>;
  list<T extends KubernetesObject>(resource: Resource<T>): Promise<readonly T[]>;
  /** The cells that `kubectl get` shows of it. */
  getRow<T extends KubernetesObject>(resource: Resource<T>, name: string): Promise<readonly unknown[]>;
  delete<T extends KubernetesObject>(resource: Resource<T>, name: string): Promise<void>;
  /** What an agent writes. */
  report<T extends KubernetesObject>(resource: Resource<T>, name: string, status: object): Promise<void>;
  /** A merge patch on everything but the status. */
  patch<T extends KubernetesObject>(resource: Resource<T>, name: string, patch: object): Promise<void>;
  /** Three members with a profile, a pool and a network that each has created, and an image that a has. */
  furnish(): Promise<void>;
  close(): Promise<void>;
}

const signal = new AbortController().signal;
export const memberNames = ['a', 'b', 'c'] as const;

export async function startControllerCluster(): Promise<ControllerCluster> {
  const api = await startTestApiServer();
  const client = createTestClient(api.url, api.adminTls);
  const endpoint = { server: api.url, ...api.adminTls };
  const clusterApi = createClusterApi(endpoint);
  const ended = new AbortController();
  // The controllers have their own identity, as in the daemon, because admission depends on it.
  const connectInside = () =>
    api.server.connectInside({ name: 'controller', groups: [controllersGroup, mastersGroup] });
  const controllerApi = createClusterApi({ ...endpoint, connectInside });
  const options = {
    clusterApi: controllerApi,
    clock: systemClock,
    random: Math.random,
    logger: silentLogger,
  };
  const informers = createControllerInformers(options);
  const all = Object.values<Pick<Informer<KubernetesObject>, 'start'>>({ ...informers });
  for (const informer of all) informer.start(ended.signal);
  const heard = new Map<string, number>(memberNames.map((name) => [name, 0]));
  const nodes = new Map<string, DatabaseNode>(
    memberNames.map((name, index) => [
      name,
      { id: `${index + 1}`, name, role: index === 0 ? 'voter' : 'spare', isLeader: index === 0 },
    ]),
  );
  const controllers = createControllers({
    leaderLevel: ownFeatureLevels.newest,
    ovnSigner,
    runHook: (program) => Promise.reject(new Error(`there is no ${program} here`)),
    ...options,
    ...buildSurroundings(),
    clusters: { own: options.clusterApi, linked: () => options.clusterApi },
    connectAsRequester: (user) =>
      createClusterApi({
        server: api.url,
        ...api.adminTls,
        connectInside: () => api.server.connectInside(user),
      }),
    informers,
    memberName: 'a',
    database: createDatabase(nodes, () => heard),
  });
  const running = controllers.run(ended.signal);

  const cluster: ControllerCluster = {
    clusterApi,
    endpoint,
    heard,
    nodes,
    async create(resource, object) {
      await clusterApi.create(resource, object, signal);
    },
    async createAsController(resource, object) {
      await controllerApi.create(resource, object, signal);
    },
    get: (resource, name) => clusterApi.get(resource, nameIn(resource, name), signal),
    async getRow(resource, name) {
      const accept = 'application/json;as=Table;v=v1;g=meta.k8s.io';
      const { body } = await client.send('GET', resourcePath(resource, nameIn(resource, name)), undefined, {
        accept,
      });
      return body.rows[0]?.cells ?? [];
    },
    list: async (resource) => (await clusterApi.list(resource, {}, signal)).items,
    delete: (resource, name) => clusterApi.delete(resource, nameIn(resource, name), {}, signal),
    async report(resource, name, status) {
      const patch = { status };
      await clusterApi.mergePatch(resource, nameIn(resource, name), patch, { subresource: 'status' }, signal);
    },
    async patch(resource, name, patch) {
      await clusterApi.mergePatch(resource, nameIn(resource, name), patch, {}, signal);
    },
    furnish: () => furnish(cluster),
    async close() {
      ended.abort();
      await running;
      await controllerApi.close();
      await clusterApi.close();
      await client.close();
      await api.close();
    },
  };
  return cluster;
}

/** What the daemon gives the controllers besides the API and the database. */
export function buildSurroundings() {
  return {
    clusterId: 'c-1',
    probe: connectedProbe,
    compileExpression: compilePlacementExpression,
    authority: {
      exchange: () => undefined,
      memberNames: () => [],
      advanceRotation: () => Promise.resolve(),
      subscribe: () => () => undefined,
    },
    revokeJoinTokens: () => Promise.resolve(),
    preSharedKeys: {
      expectHost: () => Promise.resolve({ reason: 'WaitingForJoin', message: 'waiting for its host' }),
      bind: () => Promise.resolve(),
    },
    offerJoinToken: (name: string) => Promise.resolve(`muster-system/join-token-${name}`),
  };
}

export function createDatabase(
  nodes: Map<string, DatabaseNode>,
  lastHeard: DatabaseControl['lastHeard'],
): DatabaseControl {
  return {
    listNodes: () => Promise.resolve([...nodes.values()]),
    assignRole(name, role) {
      const node = nodes.get(name);
      if (node !== undefined) nodes.set(name, { ...node, role });
      return Promise.resolve();
    },
    transferLeadership: () => Promise.reject(new Error('nobody leads but a')),
    canTakeOver: () => true,
    remove(name) {
      nodes.delete(name);
      return Promise.resolve();
    },
    lastHeard,
    departures: new AnnouncedShutdowns(systemClock),
    subscribe: () => () => undefined,
  };
}

async function furnish(cluster: ControllerCluster): Promise<void> {
  for (const name of memberNames) await cluster.create(members, buildMember(name));
  const devices = {
    root: { type: 'disk' as const, disk: { path: '/' as const, pool: 'local' } },
    eth0: { type: 'nic' as const, nic: { network: 'lan' } },
  };
  await cluster.create(profiles, buildProfile('default', { spec: { devices } }));
  await cluster.create(storagePools, buildPool('local'));
  await cluster.create(networks, buildNetwork('lan'));
  await cluster.create(images, buildImage('busybox'));
  const parts = memberNames.map((name) => ({ name, state: 'Created' }));
  await cluster.report(storagePools, 'local', { members: parts });
  await cluster.report(networks, 'lan', { members: parts });
  await cluster.report(images, 'busybox', { members: [{ name: 'a', state: 'Ready' }] });
}

/** Creates instances of the image, all at once. */
export async function createInstances(cluster: ControllerCluster, names: readonly string[]): Promise<void> {
  await Promise.all(names.map((name) => cluster.create(instances, buildInstance(name))));
}

function nameIn<T extends KubernetesObject>({ namespaced }: Resource<T>, name: string): ObjectName {
  return namespaced ? { name, namespace: 'default' } : { name };
}
