import { namespaces } from '../../api/builtin.ts';
import type { Instance } from '../../api/generated/instance.ts';
import * as kinds from '../../api/generated/resources.ts';
import { profiles } from '../../api/generated/resources.ts';
import { expandWithExistingProfiles, type ExpandedInstance } from '../../api/instance/expand-instance.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { Effect } from '../../api/plan.ts';
import type { Resource } from '../../api/resource.ts';
import type { StoreView } from '../../apiserver/admission/store-view.ts';
import { shouldBeRunning } from '../../hostagent/instance/plan-with-restarts.ts';
import {
  resolveInstance,
  type InstanceParts,
  type InstanceReferenceLookup,
  type InstanceResolution,
} from '../../hostagent/instance/spec/resolve-instance.ts';
import { createReferenceLookup } from '../../hostagent/instance/spec/create-reference-lookup.ts';
import { findKeepStoppedReason } from '../../hostagent/instance/start/find-keep-stopped-reason.ts';
import { StoredInformer } from '../stored-informer.ts';
import { predictNetworkPorts } from './predict-network-ports.ts';
import { readNics, type NicView } from './nic-view.ts';

/** A placed instance as its host agent sees it. */
export interface HostInstanceView {
  readonly instance: Instance;
  readonly expanded: ExpandedInstance;
  readonly nics: ReadonlyMap<string, NicView>;
  readonly resolution: InstanceResolution;
  readonly parts: InstanceParts | undefined;
  readonly isWantedUp: boolean;
}

export function readHostInstanceView(instance: Instance, view: StoreView): HostInstanceView {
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
    restrictions: open(kinds.restrictions),
    volumes: open(kinds.storageVolumes),
  };
  const memberName = instance.status?.member ?? '';
  const stored = createReferenceLookup({ informers, memberName }, instance.metadata);
  const ports = predictNetworkPorts(instance, stored, view);
  const clusterView: InstanceReferenceLookup = {
    ...stored,
    getPort: (name) => ports.find(({ metadata }) => metadata.name === name),
  };
  const expanded = expandWithExistingProfiles(instance, clusterView.getProfile);
  const accepted = withoutStaleVerdict(instance);
  const resolution = resolveInstance(accepted, clusterView);
  return {
    instance,
    resolution,
    expanded,
    nics: readNics(accepted, expanded, clusterView, view),
    parts: resolution.kind === 'resolved' ? resolution.parts : resolution.meanwhile?.parts,
    isWantedUp: shouldBeRunning({ stored: instance, hold: findKeepStoppedReason(instance, clusterView) }),
  };
}

/**
 * A host waits until the controller has accepted a new reserved address. The plan skips that wait, and reports a taken
 * address itself, with `findProblem`.
 */
function withoutStaleVerdict(instance: Instance): Instance {
  const { metadata, status } = instance;
  const conditions = status?.conditions?.filter(
    ({ type, observedGeneration }) => type !== 'Resolved' || observedGeneration === metadata.generation,
  );
  return conditions === undefined ? instance : { ...instance, status: { ...status, conditions } };
}

/** Ignores objects that are merely not ready yet, because the controllers are working on them. */
export function findHostProblem({ resolution }: HostInstanceView): Effect | undefined {
  if (resolution.kind === 'resolved' || resolution.reason.endsWith('NotReady')) return undefined;
  return { type: 'Blocked', message: resolution.message };
}

/** Returns the first NIC that cannot work, and had no problem before. */
export function findNicProblem(after: HostInstanceView, before?: HostInstanceView): Effect | undefined {
  for (const [name, { problem }] of after.nics)
    if (problem !== undefined && before?.nics.get(name)?.problem === undefined)
      return { type: 'Blocked', message: `NIC ${name}: ${problem}` };
  return undefined;
}

export function expandProfilesInView(view: StoreView, instance: Instance): ExpandedInstance {
  return expandWithExistingProfiles(instance, (name) => view.get(profiles, { ...instance.metadata, name }));
}
