import { namespaces } from '../../api/builtin.ts';
import type { Instance } from '../../api/generated/instance.ts';
import * as kinds from '../../api/generated/resources.ts';
import { expandPresent, type ExpandedInstance } from '../../api/instance/expand-instance.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { Effect } from '../../api/plan.ts';
import type { Resource } from '../../api/resource.ts';
import type { StoreView } from '../../apiserver/admission/store-view.ts';
import { isWantedUp } from '../../hostagent/instance/plan-with-restarts.ts';
import {
  resolveInstance,
  type InstanceParts,
  type InstanceWorld,
  type Resolution,
} from '../../hostagent/instance/spec/resolve-instance.ts';
import { worldOf } from '../../hostagent/instance/spec/world-of.ts';
import { findHold } from '../../hostagent/instance/start/find-hold.ts';
import { StoredInformer } from '../stored-informer.ts';

/** A placed instance as its host agent sees it. */
export interface HostView {
  readonly instance: Instance;
  readonly expanded: ExpandedInstance;
  readonly resolution: Resolution;
  readonly parts: InstanceParts | undefined;
  readonly isWantedUp: boolean;
}

export function readOnHost(instance: Instance, view: StoreView): HostView {
  const open = <T extends KubernetesObject>(resource: Resource<T>): StoredInformer<T> =>
    new StoredInformer(resource, view);
  const informers = {
    clusters: open(kinds.clusters),
    clusterVolumes: open(kinds.storageVolumes),
    images: open(kinds.images),
    members: open(kinds.members),
    namespaces: open(namespaces),
    networks: open(kinds.networks),
    pools: open(kinds.storagePools),
    ports: open(kinds.networkPorts),
    profiles: open(kinds.profiles),
    volumes: open(kinds.storageVolumes),
  };
  const memberName = instance.status?.member ?? '';
  return viewOnHost(instance, worldOf({ informers, memberName }, instance.metadata));
}

function viewOnHost(instance: Instance, world: InstanceWorld): HostView {
  const resolution = resolveInstance(instance, world);
  return {
    instance,
    resolution,
    expanded: expandPresent(instance, world.getProfile),
    parts: resolution.kind === 'resolved' ? resolution.parts : resolution.meanwhile?.parts,
    isWantedUp: isWantedUp({ stored: instance, hold: findHold(instance, world) }),
  };
}

/** Ignores objects that are merely not ready yet, because the controllers are working on them. */
export function findHostProblem({ resolution }: HostView): Effect | undefined {
  if (resolution.kind === 'resolved' || resolution.reason.endsWith('NotReady')) return undefined;
  return { type: 'Blocked', message: resolution.message };
}
