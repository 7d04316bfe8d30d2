import { configMaps } from '../../../src/api/builtin.ts';
import {
  images,
  instances,
  members,
  networks,
  placementGroups,
  storagePools,
} from '../../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import type { Resource } from '../../../src/api/resource.ts';
import { encodePeer, peersPrefix } from '../../../src/consensus/membership/peer-entry.ts';
import { StoredPeerDirectory } from '../../../src/consensus/membership/stored-peer-directory.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import { createClusterApi, type ClusterApiConnection } from '../../../src/runtime/create-cluster-api.ts';
import { startTestApiServer, type TestApiServer } from '../apiserver/api-server.ts';

const { signal } = new AbortController();

/** Two members, n1 with the Raft id 1 and n2 with 77, each with instances and parts of everything, behind a real API server. */
export interface RenamingWorld extends AsyncDisposable {
  readonly api: TestApiServer;
  readonly peers: StoredPeerDirectory;
  /** Speaks for the cluster, from the member of this name. */
  speaker(member: string): Promise<ClusterApiConnection>;
  /** How many objects name the member, in the spec or the status. */
  countNaming(member: string): Promise<number>;
}

const kinds: readonly Resource<KubernetesObject>[] = [
  instances,
  images,
  storagePools,
  networks,
  placementGroups,
];

export async function createRenamingWorld(instancesEach = 2): Promise<RenamingWorld> {
  const api = await startTestApiServer();
  const connections: ClusterApiConnection[] = [];
  const peers = new StoredPeerDirectory([]);
  const connect = ({ caPem, certPem, keyPem }: TestApiServer['adminTls']): ClusterApiConnection => {
    const clusterApi = createClusterApi({ server: api.url, caPem, certPem, keyPem });
    connections.push(clusterApi);
    return clusterApi;
  };
  const admin = connect(api.adminTls);
  for (const [id, name] of [
    ['1', 'n1'],
    ['77', 'n2'],
  ] as const) {
    const peer = { id, name, address: `${name}:8443`, publicKeySha256: id, failureDomain: 0 };
    const operations = [{ kind: 'put', key: peersPrefix + id, value: encodePeer(peer) }] as const;
    await api.store.commit({ conditions: [], operations });
    await create(admin, members, { name }, { address: peer.address }, { id, state: 'Online' });
  }
  peers.follow(api.store);
  await createObjects(admin, instancesEach);
  return {
    api,
    peers,
    speaker: async (member) =>
      connect(await api.tlsFor(`system:controller:${member}`, ['system:controllers'])),
    async countNaming(member) {
      const lists = await Promise.all(kinds.map((resource) => admin.list(resource, {}, signal)));
      const naming = lists.flatMap(({ items }) => items).map(({ metadata: _metadata, ...object }) => object);
      return naming.filter((object) => JSON.stringify(object).includes(`"${member}"`)).length;
    },
    async [Symbol.asyncDispose]() {
      for (const connection of connections) await connection.close();
      await api.close();
    },
  };
}

async function createObjects(admin: ClusterApi, instancesEach: number): Promise<void> {
  const namespace = 'default';
  const parts = [{ name: 'n1' }, { name: 'n2' }];
  const partsIn = (state: string) => parts.map((part) => ({ ...part, state }));
  for (const member of ['n1', 'n2']) {
    const placed = Array.from({ length: instancesEach }, (_, index) =>
      create(
        admin,
        instances,
        { name: `on-${member}-${index}`, namespace },
        { image: 'small', placement: { member } },
        { member, state: 'Running' },
      ),
    );
    await Promise.all(placed);
    const source = { file: 'small.tar.gz', member };
    const held = { wantedMembers: ['n1', 'n2'], members: partsIn('Ready') };
    await create(admin, images, { name: `of-${member}`, namespace }, { source }, held);
  }
  await create(
    admin,
    storagePools,
    { name: 'local' },
    { driver: 'dir', members: parts },
    { members: partsIn('Created') },
  );
  await create(
    admin,
    networks,
    { name: 'front' },
    { type: 'bridge', members: parts },
    { members: partsIn('Created') },
  );
  const memberCounts = [{ member: 'n2', count: 1 }];
  await create(
    admin,
    placementGroups,
    { name: 'apart', namespace },
    { policy: 'spread', rigor: 'permissive' },
    { memberCounts },
  );
  const inventory = { name: 'manifests-n2-0a1b', namespace: 'muster-system' };
  await admin.create(
    configMaps,
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: inventory, data: { 'inventory.json': '{}' } },
    signal,
  );
}

async function create<T extends KubernetesObject>(
  admin: ClusterApi,
  resource: Resource<T>,
  metadata: { readonly name: string; readonly namespace?: string },
  spec: object,
  status: object,
): Promise<void> {
  const { apiVersion, kind } = resource;
  const object = { apiVersion, kind, metadata, spec } as unknown as T; // the API server looks at it
  await admin.create(resource, object, signal);
  await admin.mergePatch(resource, metadata, { status }, { subresource: 'status' }, signal);
}
