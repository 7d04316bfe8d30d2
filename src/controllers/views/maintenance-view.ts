import { bootSettings, rebalancingSettings } from '../../api/defaults.ts';
import { placementGroups } from '../../api/generated/resources.ts';
import type { Instance } from '../../api/generated/instance.ts';
import {
  type StartBlocker,
  findStartBlocker,
  readReportedProblem,
} from '../../api/instance/start-blocker.ts';
import { clusterName } from '../../api/names.ts';
import { resourceDemandOf, readBytes } from '../../api/placement/demand.ts';
import { evacuationMode } from '../../api/placement/evacuation.ts';
import { formatKey, keyInNamespaceOf } from '../../api/resource.ts';
import type { Clock } from '../../base/clock.ts';
import type { RebalanceDeps } from '../../reconcilers/maintenance/rebalance.ts';
import type { InformerChange } from '../../runtime/informer.ts';
import { listVolumesCopiedOnMove } from './carried-volumes.ts';
import { listSharedVolumes } from './shared-storage.ts';
import { listStrandedVolumes } from './stranded-volumes.ts';
import type { ClusterView } from './cluster-view.ts';
import { totalMemoryBytes } from '../../api/placement/allocatable.ts';
import type { GetBootSettings } from '../../api/instance/boot-sequence.ts';
import { type FindDependency, withDependencyBootPriority } from '../../api/instance/dependencies.ts';

/** The inputs for planning evacuations, restores and rebalancing. */
export function gatherMaintenanceInputs(clusterView: ClusterView, clock: Clock): RebalanceDeps {
  const { informers, indexes, ledger, references, findPlace } = clusterView;
  const { clusters, instances, members, profiles } = informers;
  return {
    findPlace,
    getMember: (name) => members.get(name),
    listMembers: () => members.list(),
    instancesOn: (member) => ledger.keysOn(member).flatMap((key) => instances.get(key) ?? []),
    instancesFrom: indexes.instancesByHome.of,
    listStranded: (member) => listStrandedVolumes({ informers, references }, member),
    instancesIn: indexes.instancesByNamespace.of,
    budgetsIn: indexes.budgetsByNamespace.of,
    forwardsIn: (namespace) =>
      informers.forwards.list().filter(({ metadata }) => metadata.namespace === namespace),
    devicesOf: (instance) => references.expand(instance).devices,
    ...createBootOrderLookups(clusterView),
    modeOf: (instance) =>
      evacuationMode(instance, (name) => profiles.get(formatKey({ ...instance.metadata, name }))),
    rebalancing: () => rebalancingSettings(clusters.get(clusterName)?.spec?.rebalancing),
    reservedBy: (instance) =>
      resourceDemandOf(
        references.expand(instance),
        totalMemoryBytes(informers.members.get(instance.status?.member ?? '')),
      ),
    copiedBytesOf: (instance) =>
      listVolumesCopiedOnMove(instance, { informers, references }).reduce(
        (sum, { spec }) => sum + readBytes(spec.size),
        instance.status?.sharedPool === undefined
          ? resourceDemandOf(references.expand(instance)).diskBytes
          : 0,
      ),
    listShared: (instance) => listSharedVolumes(informers, instance, references.devicesOf(instance)),
    movesLive: (instance) => references.expand(instance).migration?.stateful === true,
    allocatableOf: ({ metadata }) => ledger.getHost(metadata.name) ?? { cpus: 0, memoryBytes: 0 },
    listGroups: () => informers.placementGroups.list(),
    instancesOfGroup: ({ metadata }) => references.instancesOf(placementGroups, metadata),
    nowMs: () => clock.now(),
  };
}

export function createBootOrderLookups({ indexes, informers, references }: ClusterView): {
  readonly bootOf: GetBootSettings;
  readonly findDependency: FindDependency;
  readonly startBlockerOf: (instance: Instance) => StartBlocker | undefined;
} {
  const findDependency: FindDependency = (instance, name) => {
    const found = informers.instances.get(keyInNamespaceOf(instance, name));
    return found === undefined ? indexes.instancesBySet.of(keyInNamespaceOf(instance, name)) : [found];
  };
  const bootOf = withDependencyBootPriority(
    (instance) => bootSettings(references.expand(instance).boot),
    findDependency,
  );
  const startBlockerOf = (instance: Instance): StartBlocker | undefined =>
    findStartBlocker(instance, {
      isProtectedFromStart: references.expand(instance).security.protectedFromStart === true,
      problem: readReportedProblem(instance),
      hasDependency: (name) => findDependency(instance, name).length > 0,
    });
  return { bootOf, findDependency, startBlockerOf };
}

/** The members whose evacuation or restore a change of an instance advances. */
export function listAffectedMaintenanceMembers({
  before,
  after,
}: InformerChange<Instance>): readonly string[] {
  return [before?.status, after?.status].flatMap((status) =>
    status?.evacuation === undefined ? [] : [status.evacuation.from, status.member ?? status.evacuation.from],
  );
}
