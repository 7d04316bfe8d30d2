import { existsSync } from 'node:fs';

import { isSimulated } from '../../src/api/cluster/simulated.ts';
import { findCondition, isTrue } from '../../src/api/conditions.ts';
import type { Image } from '../../src/api/generated/image.ts';
import type { Instance } from '../../src/api/generated/instance.ts';
import type { Member } from '../../src/api/generated/member.ts';
import type { Network } from '../../src/api/generated/network.ts';
import {
  images,
  instances,
  members,
  networks,
  profiles,
  storagePools,
} from '../../src/api/generated/resources.ts';
import type { StoragePool } from '../../src/api/generated/storage-pool.ts';
import type { Condition, KubernetesObject } from '../../src/api/meta.ts';
import { defaultProfile } from '../../src/api/names.ts';
import type { ClusterApi } from '../../src/runtime/cluster-api.ts';
import type { DemoObjects } from './demo-objects.ts';

/** All that there is, the user's own objects too. */
export interface DemoState {
  readonly members: readonly Member[];
  readonly images: readonly Image[];
  readonly instances: readonly Instance[];
}

export interface DemoTargets {
  readonly members: number;
  readonly voters: number;
  readonly replicas: number;
  readonly objects: DemoObjects;
}

/** What the demo waits for. */
export interface Obstacle {
  readonly about: string;
  readonly message: string;
  /** Waiting does not help, as far as the cluster knows. */
  readonly isStalled: boolean;
}

interface Reporting extends KubernetesObject {
  readonly status?: { readonly conditions?: Condition[] | undefined } | undefined;
}

export async function readDemoState(clusterApi: ClusterApi, signal: AbortSignal): Promise<DemoState> {
  const [memberList, imageList, instanceList] = await Promise.all([
    clusterApi.list(members, {}, signal),
    clusterApi.list(images, {}, signal),
    clusterApi.list(instances, {}, signal),
  ]);
  return { members: memberList.items, images: imageList.items, instances: instanceList.items };
}

/**
 * What keeps members from taking the demo's instances: those are placed only where their pool and their network are, on the
 * first such members. Which ones says the profile "default"; others may be as broken as their owner likes.
 */
export async function findUnprepared(
  clusterApi: ClusterApi,
  memberCount: number,
  signal: AbortSignal,
): Promise<readonly Obstacle[]> {
  const [profile, networkList, poolList] = await Promise.all([
    clusterApi.get(profiles, { namespace: 'default', name: defaultProfile }, signal),
    clusterApi.list(networks, {}, signal),
    clusterApi.list(storagePools, {}, signal),
  ]);
  if (profile === undefined)
    return [{ about: `profile ${defaultProfile}`, message: 'is not there', isStalled: true }];
  const devices = Object.values(profile.spec.devices ?? {});
  const isPrepared = ({ status }: Network | StoragePool): boolean =>
    (status?.members?.filter(({ state }) => state === 'Created').length ?? 0) >= memberCount;
  const poolNames = devices.flatMap(({ disk }) => disk?.pool ?? []);
  const networkNames = devices.flatMap(({ nic }) => nic?.network ?? []);
  return [
    ...findObstacles('storage pool', poolNames, poolList.items, isPrepared),
    ...findObstacles('network', networkNames, networkList.items, isPrepared),
  ];
}

/** What of `manifests/demo/` is not there or not ready. */
export function findUnready(state: DemoState, { objects, replicas }: DemoTargets): readonly Obstacle[] {
  return [
    ...findObstacles('image', objects.images, state.images, (image) => replicasOf(image) >= replicas),
    ...findObstacles('instance', objects.instances, state.instances, (one) => isServing(one, state)),
  ];
}

function findObstacles<T extends Reporting>(
  kind: string,
  names: readonly string[],
  objects: readonly T[],
  isDone: (object: T) => boolean,
): readonly Obstacle[] {
  return names.flatMap((name) => {
    const about = `${kind} ${name}`;
    const object = objects.find(({ metadata }) => metadata.name === name && isOfDemo(metadata));
    if (object === undefined) return [{ about, message: 'is not there', isStalled: false }];
    if (isDone(object)) return [];
    const ready = findCondition(object.status, 'Ready');
    const message = ready === undefined || ready.status === 'True' ? 'is not complete yet' : ready.message;
    return [{ about, message, isStalled: isTrue(object.status, 'Stalled') }];
  });
}

function isOfDemo({ namespace = 'default' }: KubernetesObject['metadata']): boolean {
  return namespace === 'default';
}

/** One line a stage, in the order in which the stages complete. */
export function describeProgress(state: DemoState, wanted: DemoTargets): string[] {
  const { objects, replicas } = wanted;
  const replicated = state.images
    .filter(({ metadata }) => isOfDemo(metadata) && objects.images.includes(metadata.name))
    .map((image) => `${image.metadata.name} on ${replicasOf(image)} of ${replicas}`);
  const waiting = findObstacles('instance', objects.instances, state.instances, (one) =>
    isServing(one, state),
  );
  const total = objects.instances.length;
  return [
    `members online: ${countOnline(state)} of ${wanted.members}`,
    `voters: ${countVoters(state)} of ${wanted.voters}`,
    `images: ${replicated.join(', ') || 'none yet'}`,
    `instances ready: ${total - waiting.length} of ${total}`,
  ];
}

/** Everything in `manifests/demo/` is there and ready, and the cluster has the shape it should have. */
export function isComplete(state: DemoState, wanted: DemoTargets): boolean {
  return (
    countOnline(state) >= wanted.members &&
    countVoters(state) >= wanted.voters &&
    findUnready(state, wanted).length === 0
  );
}

/** After a resume the status still says what was before; the lab's members share our processes, so look. */
function isServing({ status }: Instance, state: DemoState): boolean {
  const isAlive =
    state.members.some(isSimulated) || (status?.pid !== undefined && existsSync(`/proc/${status.pid}`));
  return isTrue(status, 'Ready') && (status?.state === 'Stopped' || isAlive);
}

function countOnline(state: DemoState): number {
  return state.members.filter(
    (member) =>
      member.status?.state === 'Online' ||
      (member.spec.evacuated === true && isTrue(member.status, 'Online')),
  ).length;
}

function countVoters(state: DemoState): number {
  return state.members.filter((member) => member.status?.databaseRole === 'voter').length;
}

function replicasOf(image: Image): number {
  return image.status?.members?.filter((member) => member.state === 'Ready').length ?? 0;
}
