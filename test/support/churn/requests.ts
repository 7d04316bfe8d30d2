import { isApiError } from '../../../src/api/api-error.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { instances, snapshots } from '../../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import type { Resource } from '../../../src/api/resource.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import type { Random } from '../../proof/random.ts';

/** What the test has asked for of one instance. No name is used twice. */
export interface DesiredAddress {
  readonly name: string;
  readonly pool: 'fast' | 'local';
  isRunning: boolean;
  isDeleted: boolean;
  /** How often it was asked to start. */
  starts: number;
  /** Its memory and, on btrfs, its disk. */
  mebibytes: number;
  readonly snapshots: string[];
}

/** Can be sent again when no answer came. */
export type Request = (api: ClusterApi, signal: AbortSignal) => Promise<unknown>;

const fewest = 3;
const most = 7;
const namespace = 'default';

/** Changes one wish at random, and answers the request that tells the cluster. */
export function changeRequest(requests: DesiredAddress[], random: Random): Request {
  const alive = requests.filter(({ isDeleted }) => !isDeleted);
  if (alive.length < fewest || (alive.length < most && random.next() < 0.25)) {
    return addRequest(requests, random.pick(['fast', 'local'] as const));
  }
  // The newest more often than the others: it may still be in the making.
  const desired = random.pick([...alive, ...alive.slice(-1)]);
  const changes = [
    toggle,
    toggle,
    resize,
    takeSnapshot,
    takeSnapshot,
    deleteSnapshot,
    deleteRequest,
    deleteRequest,
  ];
  return random.pick(changes)(desired, random);
}

export function addRequest(requests: DesiredAddress[], pool: DesiredAddress['pool']): Request {
  const name = `c${requests.length}`;
  const desired = { name, pool, isRunning: true, isDeleted: false, starts: 1, mebibytes: 64, snapshots: [] };
  requests.push(desired);
  return create(instances, name, specOf(desired));
}

export function deleteRequest(desired: DesiredAddress): Request {
  desired.isDeleted = true;
  // One that was asked for a moment ago may have no owner yet to go with.
  const latest = desired.snapshots.map((name) => remove(snapshots, name));
  return async (api, signal) => {
    for (const request of [remove(instances, desired.name), ...latest]) await request(api, signal);
  };
}

function toggle(desired: DesiredAddress): Request {
  desired.isRunning = !desired.isRunning;
  if (desired.isRunning) desired.starts += 1;
  return update(desired);
}

function resize(desired: DesiredAddress, random: Random): Request {
  desired.mebibytes = random.between(32, 128);
  return update(desired);
}

function takeSnapshot(desired: DesiredAddress, random: Random): Request {
  const name = `${desired.name}.s${random.between(0, 1e9)}`;
  desired.snapshots.push(name);
  return create(snapshots, name, { of: { kind: 'Instance', name: desired.name } });
}

function deleteSnapshot(desired: DesiredAddress, random: Random): Request {
  const name = desired.snapshots.pop();
  return name === undefined ? resize(desired, random) : remove(snapshots, name);
}

function specOf({ pool, isRunning, mebibytes }: DesiredAddress): Instance['spec'] {
  const size = `${mebibytes}Mi`;
  return {
    image: 'busybox',
    running: isRunning,
    boot: { stopSeconds: 3 },
    resources: { memory: size },
    devices: { root: { type: 'disk', disk: { path: '/', pool, ...(pool === 'fast' ? { size } : {}) } } },
  };
}

function create(resource: Resource<KubernetesObject>, name: string, spec: object): Request {
  const object = {
    apiVersion: resource.apiVersion,
    kind: resource.kind,
    metadata: { name, namespace },
    spec,
  };
  return (api, signal) =>
    api.create(resource, object, signal).catch((error: unknown) => {
      if (!isApiError(error, 'AlreadyExists')) throw error;
    });
}

function update(desired: DesiredAddress): Request {
  const patch = { spec: specOf(desired) };
  return (api, signal) => api.mergePatch(instances, { name: desired.name, namespace }, patch, {}, signal);
}

function remove(resource: Resource<KubernetesObject>, name: string): Request {
  return (api, signal) => api.delete(resource, { name, namespace }, {}, signal);
}
