import type { Instance } from '../../api/generated/instance.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { keyOf } from '../../api/resource.ts';
import type { Clock } from '../../base/clock.ts';
import { orderWaiting } from '../../reconcilers/placement/waiting-order.ts';
import type { Informer, InformerChange } from '../../runtime/informer.ts';
import { burstKeys, mergeKeys, type KeyStream } from '../../runtime/key-stream.ts';
import { affectsDependents, isOtherSpec } from '../../runtime/what-changed.ts';
import { hasReservationChanged, isOtherHost, waitsForCapacity } from './bookkeeping.ts';
import type { World } from './world.ts';

// This debounce is shorter than that of the other triggers, which queue instances in no particular order. The instance
// that is queued first is placed first.
const quietMs = 40;

/** Keys of the instances that wait for capacity, in placement order, whenever capacity may have changed. */
export function onCapacity({ informers, listWaiting }: World, clock: Clock): KeyStream {
  const on = <T extends KubernetesObject>(
    source: Informer<T>,
    when: (change: InformerChange<T>) => boolean,
    waits = waitsForCapacity,
  ): KeyStream =>
    burstKeys(source, when, () => orderWaiting(listWaiting().filter(waits)).map(keyOf), { quietMs, clock });
  return mergeKeys(
    on(informers.members, isOtherHost),
    on(informers.clusters, isOtherSpec),
    on(informers.profiles, isOtherSpec),
    on(informers.placementGroups, isOtherSpec),
    on(informers.restrictions, isOtherSpec),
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
