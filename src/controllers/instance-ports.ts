import { isDeepStrictEqual } from 'node:util';
import { ignoreReasons } from '../api/api-error.ts';
import type { Instance } from '../api/generated/instance.ts';
import type { NetworkPort } from '../api/generated/network-port.ts';
import { networkPorts as resource, networks as networkResource } from '../api/generated/resources.ts';
import { expandInstance } from '../api/instance/expand-instance.ts';
import { defaultNamespace } from '../api/names.ts';
import { admitsNamespace, spansMembers } from '../api/network/network.ts';
import { keyInNamespaceOf, keyOf } from '../api/resource.ts';
import { hasReleasedAddresses, listDesiredPorts } from '../reconcilers/network/desired-ports.ts';
import type { ClusterWriter } from '../runtime/cluster-api.ts';
import type { InformerChange } from '../runtime/informer.ts';
import { mergeKeys, ownKeys, relatedKeys } from '../runtime/key-stream.ts';
import { hasSpecChanged } from '../runtime/what-changed.ts';
import { commitDraft } from './commit-draft.ts';
import type { Controller, ControllerTools } from './controller.ts';
import { createKeyedController } from './keyed-controller.ts';
import { isInSameNamespace, isReferenceChange, enqueueOnChange } from './views/wakers.ts';
import type { ClusterView } from './views/cluster-view.ts';

type PortWriter = Pick<ClusterWriter, 'create' | 'delete' | 'mergePatch'>;

/** Keeps a NetworkPort for each NIC that needs one. The keys are those of instances. */
export function createInstancePortsController(
  clusterView: ClusterView,
  clusterApi: PortWriter,
  tools: ControllerTools,
): Controller {
  const { clock } = tools;
  const { indexes, informers, references } = clusterView;
  const { instances, networkPorts, networks, profiles } = informers;
  const keys = mergeKeys(
    ownKeys(instances, concernsPorts),
    relatedKeys(networkPorts, (change) => {
      const port = change.after ?? change.before;
      return port !== undefined && hasSpecChanged(change) ? [keyInNamespaceOf(port, port.spec.instance)] : [];
    }),
    enqueueOnChange(profiles, instances, clock, { when: hasSpecChanged, concerns: isInSameNamespace }),
    relatedKeys(networks, (change) =>
      hasSpecChanged(change) && [change.before, change.after].some((one) => one && spansMembers(one))
        ? [
            ...references.instancesOf(networkResource, { name: change.key }).map(keyOf),
            // Instances whose profile is missing no longer refer to the network, but still have ports on it.
            ...networkPorts
              .list()
              .flatMap((port) =>
                port.spec.network === change.key ? keyInNamespaceOf(port, port.spec.instance) : [],
              ),
          ]
        : [],
    ),
  );
  // Filtered early, because most clusters have no network that spans members, and many thousands of instances.
  const [concerned] = keys.split(
    (key) => indexes.portsByInstance.of(key).length > 0 || networks.list().some(spansMembers),
  );
  return createKeyedController(tools, {
    name: 'instance-ports',
    workers: 8,
    keys: concerned,
    handle: (key, signal) => reconcilePorts(clusterView, clusterApi, key, signal),
  });
}

function concernsPorts(change: InformerChange<Instance>): boolean {
  const [before, after] = [change.before, change.after].map((one) => [
    one?.metadata.labels,
    one !== undefined && hasReleasedAddresses(one),
  ]);
  return isReferenceChange(change) || !isDeepStrictEqual(before, after);
}

async function reconcilePorts(
  clusterView: ClusterView,
  clusterApi: PortWriter,
  key: string,
  signal: AbortSignal,
): Promise<undefined> {
  const { indexes, informers, references } = clusterView;
  const instance = informers.instances.get(key);
  const requests =
    instance &&
    listDesiredPorts(instance, references.devicesOf(instance), (name) => informers.networks.get(name));
  const missing = new Map(requests?.map((port) => [port.metadata.name, port]));
  for (const stored of indexes.portsByInstance.of(key)) {
    const desired = missing.get(stored.metadata.name);
    missing.delete(stored.metadata.name);
    if (desired === undefined && outlastsProfile(stored, instance, clusterView)) continue;
    // A port whose network changed is deleted, and recreated once the cache shows the deletion.
    await ignoreRace(
      desired?.spec.network === stored.spec.network
        ? update(clusterApi, stored, desired, signal)
        : clusterApi.delete(resource, stored.metadata, { uid: stored.metadata.uid ?? '' }, signal),
    );
  }
  // No ports are created for an instance that is being deleted: its namespace may be terminating, and would reject them.
  if (instance?.metadata.deletionTimestamp !== undefined) return undefined;
  for (const desired of missing.values()) await ignoreRace(clusterApi.create(resource, desired, signal));
  return undefined;
}

/**
 * Whether a port is kept while a profile is missing, because its NIC keeps running. A port with grants is not kept,
 * because they cannot be rechecked.
 */
function outlastsProfile(
  port: NetworkPort,
  instance: Instance | undefined,
  { informers }: ClusterView,
): boolean {
  if (instance === undefined) return false;
  const { namespace = defaultNamespace } = port.metadata;
  const { member, network: name, routes, unfiltered } = port.spec;
  const network = informers.networks.get(name);
  return (
    expandInstance(instance, (profile) => informers.profiles.get(keyInNamespaceOf(port, profile))).kind ===
      'missing' &&
    isOwner(instance, port) &&
    member === instance.status?.member &&
    network !== undefined &&
    spansMembers(network) &&
    admitsNamespace(network, namespace) &&
    (routes ?? unfiltered) === undefined
  );
}

function isOwner({ metadata }: Instance, port: NetworkPort): boolean {
  return port.metadata.ownerReferences?.[0]?.uid === metadata.uid;
}

function update(clusterApi: PortWriter, stored: NetworkPort, desired: NetworkPort, signal: AbortSignal) {
  const { labels: _labels, ...metadata } = stored.metadata;
  const draft = { ...stored, metadata: { ...metadata, ...desired.metadata }, spec: desired.spec };
  return commitDraft(clusterApi, { resource, stored, draft }, signal);
}

/** These errors mean that the cache is stale. It requeues the key when it has caught up. */
async function ignoreRace(write: Promise<unknown>): Promise<void> {
  await write.catch(ignoreReasons('AlreadyExists', 'NotFound'));
}
