import { request } from 'node:https';
import { withoutPending } from '../../api/cluster/member-state.ts';
import { suspendedByRestoreCondition } from '../../api/cluster/restored-repository.ts';
import { isTrue } from '../../api/conditions.ts';
import { isKeptExpired } from '../../api/declared/expired.ts';
import {
  backupSchedules,
  cephClusters,
  cephDisks,
  clusterLinks,
  clusters,
  gitRepositories,
  images,
  instances,
  members,
  networks,
  placementGroups,
  replicators,
  storagePools,
  storageVolumes,
  instanceSets,
} from '../../api/generated/resources.ts';
import { statusSummaryOf } from '../../api/status-summary.ts';
import type { Member } from '../../api/generated/member.ts';
import { clusterName } from '../../api/names.ts';
import { systemClock } from '../../base/clock.ts';
import { describeError } from '../../base/describe-error.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import type { ClusterFacts } from './evaluate-cluster.ts';
import { isNoQuorum } from '../../api/cluster/no-quorum.ts';

const askMs = 3_000;

/** Reads the cluster's objects from one member, and asks each member for its time. Works without a quorum too. */
export async function readCluster(connection: ClusterConnection): Promise<ClusterFacts> {
  const { clusterApi, signal } = connection;
  const anyState = { resourceVersion: '0' };
  const [foundMembers, foundInstances, pools, nets, foundImages, foundClusters] = await Promise.all([
    clusterApi.list(members, anyState, signal),
    clusterApi.list(instances, anyState, signal),
    clusterApi.list(storagePools, anyState, signal),
    clusterApi.list(networks, anyState, signal),
    clusterApi.list(images, anyState, signal),
    clusterApi.list(clusters, anyState, signal),
  ]);
  const [links, repositories, foundReplicators] = await Promise.all([
    clusterApi.list(clusterLinks, anyState, signal),
    clusterApi.list(gitRepositories, anyState, signal),
    clusterApi.list(replicators, anyState, signal),
  ]);
  // An earlier release has no such kind, and some users who may read the other kinds may not read this one.
  const schedules = await clusterApi.list(backupSchedules, anyState, signal).catch(() => undefined);
  // An earlier release does not have these kinds.
  const [cephs, disks] = await Promise.all([
    clusterApi.list(cephClusters, anyState, signal).catch(() => undefined),
    clusterApi.list(cephDisks, anyState, signal).catch(() => undefined),
  ]);
  const volumes = await clusterApi.list(storageVolumes, anyState, signal).catch(() => undefined);
  const sets = await clusterApi.list(instanceSets, anyState, signal).catch(() => undefined);
  const groups = await clusterApi.list(placementGroups, anyState, signal).catch(() => undefined);
  // A volume without a member is not a problem: it is only waiting for its first instance.
  const troubled = (volumes?.items ?? []).filter(
    (one) =>
      one.status?.member !== undefined &&
      (!isTrue(one.status, 'Ready') || statusSummaryOf(one).tone === 'warn'),
  );
  const kept = repositories.items.filter(
    ({ spec, status }) => spec.suspend !== true || isTrue(status, suspendedByRestoreCondition),
  );
  const [lacksQuorum, ...clocks] = await Promise.all([
    isWithoutQuorum(connection),
    ...withoutPending(foundMembers.items).map((member) => askForTime(member, connection)),
  ]);
  return {
    lacksQuorum,
    cluster: foundClusters.items.find(({ metadata }) => metadata.name === clusterName),
    members: foundMembers.items,
    instances: foundInstances.items.filter((instance) => !isKeptExpired(instance)),
    sets: sets?.items ?? [],
    placementGroups: groups?.items ?? [],
    networks: nets.items,
    ceph: cephs?.items[0],
    cephDisks: disks?.items ?? [],
    pools: pools.items,
    others: [
      ...pools.items,
      ...nets.items,
      ...foundImages.items.filter((image) => !isKeptExpired(image)),
      ...links.items,
      ...kept,
      ...troubled,
    ],
    replicators: foundReplicators.items,
    ...(schedules && { backups: { schedules: schedules.items, nowMs: systemClock.now() } }),
    clockSkewMs: new Map(
      clocks.flatMap(({ name, skewMs }) => (skewMs === undefined ? [] : [[name, skewMs]])),
    ),
    unreachable: new Map(
      clocks.flatMap(({ name, problem }) => (problem === undefined ? [] : [[name, problem]])),
    ),
  };
}

/** No object can report a lost quorum, because writes fail then. A consistent read fails too, so this tries one. */
async function isWithoutQuorum({ clusterApi, signal }: ClusterConnection): Promise<boolean> {
  try {
    await clusterApi.list(clusters, {}, signal);
    return false;
  } catch (error) {
    if (isNoQuorum(error)) return true;
    throw error;
  }
}

interface Clock {
  readonly name: string;
  readonly skewMs?: number;
  readonly problem?: string;
}

function askForTime({ metadata: { name }, spec }: Member, { endpoint }: ClusterConnection): Promise<Clock> {
  const { hostname, port } = new URL(`https://${spec.address}`);
  const { promise, resolve } = Promise.withResolvers<Clock>();
  const started = systemClock.now();
  const asked = request({
    host: hostname.replace(/^\[|\]$/g, ''),
    port: port || 443,
    path: '/livez',
    ca: endpoint.caPem,
    // The certificate has the member's name, regardless of its address.
    servername: name,
    timeout: askMs,
  });
  asked.on('response', (response) => {
    response.resume();
    const there = Date.parse(response.headers.date ?? '');
    const here = (started + systemClock.now()) / 2;
    // The Date header is truncated to whole seconds, so add half a second.
    resolve(Number.isNaN(there) ? { name } : { name, skewMs: there + 500 - here });
  });
  asked.on('timeout', () => asked.destroy(new Error(`no answer within ${askMs / 1_000} s`)));
  asked.on('error', (error) => {
    resolve({ name, problem: describeError(error) });
  });
  asked.end();
  return promise;
}
