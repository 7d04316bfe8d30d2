import type { Instance } from '../../api/generated/instance.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { keyOf } from '../../api/resource.ts';
import type { Clock } from '../../base/clock.ts';
import { sortPendingInstances } from '../../reconcilers/placement/waiting-order.ts';
import type { Informer, InformerChange } from '../../runtime/informer.ts';
import { debouncedKeys, mergeKeys, type KeyStream } from '../../runtime/key-stream.ts';
import { affectsDependents, hasSpecChanged } from '../../runtime/what-changed.ts';
import { hasReservationChanged, isRelevantMemberChange, waitsForCapacity } from './bookkeeping.ts';
import type { ClusterView } from './cluster-view.ts';

// This debounce is shorter than that of the other triggers, which queue instances in no particular order. The instance
// that is queued first is placed first.
const quietMs = 40;

/** Keys of the instances that wait for capacity, in placement order, whenever capacity may have changed. */
export function enqueueOnCapacityChange({ informers, listWaiting }: ClusterView, clock: Clock): KeyStream {
  const on = <T extends KubernetesObject>(
    source: Informer<T>,
    when: (change: InformerChange<T>) => boolean,
    waits = waitsForCapacity,
  ): KeyStream =>
    debouncedKeys(source, when, () => sortPendingInstances(listWaiting().filter(waits)).map(keyOf), {
      quietMs,
      clock,
    });
  return mergeKeys(
    on(informers.members, isRelevantMemberChange),
    on(informers.clusters, hasSpecChanged),
    on(informers.profiles, hasSpecChanged),
    on(informers.placementGroups, hasSpecChanged),
    on(informers.restrictions, hasSpecChanged),
    on(informers.storageVolumes, affectsDependents),
    on(informers.storagePools, affectsDependents),
    on(informers.networks, affectsDependents),
    // An instance that was deleted before the cache showed its placement has also freed capacity.
    on(informers.instances, (change) =>
      change.after === undefined
        ? !waitsForCapacity(change.before)
        : change.before?.status?.member !== undefined && hasReservationChanged(change),
    ),
    on(
      informers.instances,
      ({ before, after }) => before?.status?.member !== after?.status?.member,
      waitsForOthers,
    ),
  );
}

/** Whether the placement of another instance may make this one placeable. */
function waitsForOthers(instance: Instance | undefined): boolean {
  const { affinity, topologySpreadConstraints } = instance?.spec.placement ?? {};
  return (affinity ?? topologySpreadConstraints) !== undefined && waitsForCapacity(instance);
}
