import type { HostDisk, HostResources } from '../../api/cluster/host-resources.ts';
import { withoutWitnesses } from '../../api/cluster/witness.ts';
import { isTrue } from '../../api/conditions.ts';
import { humanizeBytes } from '../../api/formats/quantity.ts';
import type { CephCluster } from '../../api/generated/ceph-cluster.ts';
import type { CephDisk } from '../../api/generated/ceph-disk.ts';
import type { Member } from '../../api/generated/member.ts';
import type { Network } from '../../api/generated/network.ts';
import type { Profile } from '../../api/generated/profile.ts';
import {
  cephClusters,
  cephDisks,
  instances,
  members,
  networks,
  profiles,
  storagePools,
} from '../../api/generated/resources.ts';
import type { StoragePool } from '../../api/generated/storage-pool.ts';
import { defaultNamespace } from '../../api/names.ts';
import { cephName } from '../../api/storage/ceph.ts';
import { requestOnce } from '../../runtime/request.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { isApiError } from '../../api/api-error.ts';
import { pollUntil } from '../../runtime/watch-until.ts';

export interface CloudObjects {
  readonly members: readonly Member[];
  readonly ceph: CephCluster | undefined;
  readonly cephDisks: readonly CephDisk[];
  readonly pools: readonly StoragePool[];
  readonly networks: readonly Network[];
}

export interface CloudHost extends HostResources {
  readonly name: string;
}

/** The current state of the cloud, and its hosts' resources. */
export interface CloudInventory extends CloudObjects {
  /** The online members. */
  readonly hosts: readonly CloudHost[];
  /** The default profile, or undefined once instances use it, because their disks and NICs must not change. */
  readonly freeProfile: Profile | undefined;
}

const answerMs = 70_000;

export async function readObjects({ clusterApi, signal }: ClusterConnection): Promise<CloudObjects> {
  const [all, ceph, disks, pools, nets] = await Promise.all([
    clusterApi.list(members, {}, signal),
    clusterApi.get(cephClusters, { name: cephName }, signal),
    clusterApi.list(cephDisks, {}, signal),
    clusterApi.list(storagePools, {}, signal),
    clusterApi.list(networks, {}, signal),
  ]);
  const joined = all.items.filter(({ status }) => status?.id !== undefined);
  return { members: joined, ceph, cephDisks: disks.items, pools: pools.items, networks: nets.items };
}

/** With `only`, surveys only that member's host. */
export async function readCloudInventory(
  connection: ClusterConnection,
  only?: string,
): Promise<CloudInventory> {
  const { clusterApi, signal } = connection;
  const objects = await readObjects(connection);
  const names = withoutWitnesses(objects.members)
    .filter(({ metadata, status }) => isTrue(status, 'Online') && metadata.deletionTimestamp === undefined)
    .map(({ metadata }) => metadata.name)
    .filter((name) => name === (only ?? name));
  const hosts = await Promise.all(
    names.map(async (name) =>
      markClaimedDisks({ name, ...(await requestMemberResources<HostResources>(connection, name)) }, objects),
    ),
  );
  const namespace = defaultNamespace;
  const { items } = await clusterApi.list(instances, { namespace }, signal);
  const isUsed = items.some(({ spec }) => spec.profiles?.includes('default') ?? true);
  const freeProfile = isUsed
    ? undefined
    : await clusterApi.get(profiles, { namespace, name: 'default' }, signal);
  return { ...objects, hosts, freeProfile };
}

/** Reads a member's resources. With `query`, wipes the disk that it describes instead. */
export function requestMemberResources<Answer>(
  { endpoint, signal }: ClusterConnection,
  name: string,
  query?: Record<string, string>,
): Promise<Answer> {
  const path = `/apis/${members.apiVersion}/members/${name}/resources`;
  const request =
    query === undefined ? ({ method: 'GET', path } as const) : ({ method: 'DELETE', path, query } as const);
  // A member that has just joined is online shortly before it can inspect its host.
  let tries = 0;
  return pollUntil({ signal }, 1_000, () =>
    requestOnce<Answer>(endpoint, request, answerMs, signal).catch((error: unknown) => {
      tries += 1;
      if (tries === 10 || query !== undefined || !isApiError(error, 'ServiceUnavailable')) throw error;
      return undefined;
    }),
  );
}

/** Marks a disk that an object names as in use, even while it is still blank. */
export function markClaimedDisks(host: CloudHost, { cephDisks: osds, pools }: CloudObjects): CloudHost {
  const claims = new Map([
    ...pools.flatMap(({ metadata, spec }) =>
      (spec.members ?? []).flatMap(({ name, source = '' }) =>
        name === host.name ? [[source, `pool ${metadata.name}`] as const] : [],
      ),
    ),
    ...osds.flatMap(({ metadata, spec, status }) =>
      // A formatted disk is identified by its label, because its path may now belong to another disk.
      spec.member === host.name && status?.osd === undefined
        ? [[spec.path, `CephDisk ${metadata.name}`] as const]
        : [],
    ),
  ]);
  const disks = host.disks.map((disk) => {
    const labelled = osds.find(({ metadata }) => disk.osd !== undefined && metadata.uid === disk.osd);
    const named = disk.names.map((name) => claims.get(name)).find((one) => one !== undefined);
    const claim = labelled === undefined ? named : `CephDisk ${labelled.metadata.name}`;
    return claim === undefined ? disk : { ...disk, inUse: disk.inUse ?? `it is reserved for the ${claim}` };
  });
  return { ...host, disks };
}

export function findDisk({ disks }: CloudHost, path: string): HostDisk | undefined {
  return disks.find(({ names }) => names.includes(path));
}

export function findByName<T extends { readonly metadata: { readonly name: string } }>(
  objects: readonly T[],
  name: string,
): T | undefined {
  return objects.find(({ metadata }) => metadata.name === name);
}

export const diskColumns = ['MEMBER', 'DISK', 'SIZE', 'TYPE', 'MODEL', 'STATE'];

export function describeDisks({ name, disks }: CloudHost): readonly (readonly string[])[] {
  return disks.map(({ names: [path = ''], sizeBytes, type, model, content, inUse }) => {
    const state =
      inUse === undefined ? (content === undefined ? 'empty' : `holds ${content}`) : `in use: ${inUse}`;
    return [name, path, humanizeBytes(sizeBytes), type, model, state];
  });
}
