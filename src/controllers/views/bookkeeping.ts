import { isDeepStrictEqual } from 'node:util';
import { findCondition } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Member } from '../../api/generated/member.ts';
import { profiles as profileResource } from '../../api/generated/resources.ts';
import { reservationOfInstance, reservationOfVolume } from '../../api/placement/reservations.ts';
import { keyOf } from '../../api/resource.ts';
import { affinityTraitsOf } from '../../reconcilers/placement/cohorts.ts';
import { ReservationLedger } from '../../reconcilers/placement/ledger.ts';
import type { InformerChange } from '../../runtime/informer.ts';
import { hasSpecChanged } from '../../runtime/what-changed.ts';
import type { ControllerInformers } from '../informers.ts';
import type { References } from './references.ts';
import { totalMemoryBytes } from '../../api/placement/allocatable.ts';
import { followObjects } from '../../runtime/follow-objects.ts';
import { confineError } from '../../base/confine-error.ts';

/** Placements and moves that the cache does not show yet. Without them, a burst of instances would all choose the same member. */
export interface AssumedPlacements {
  readonly assume: (key: string, member: string) => void;
  readonly forget: (key: string) => void;
  /** Returns the instance's current or assumed member. */
  readonly memberOf: (instance: Instance) => string | undefined;
}

export interface PlacementAccounting {
  readonly ledger: ReservationLedger;
  readonly assumed: AssumedPlacements;
  readonly listUnplaced: () => readonly Instance[];
  /** Returns the unplaced instances for which no member was found, but not those that are blocked by something else. */
  readonly listWaiting: () => readonly Instance[];
  readonly close: () => void;
}

/** Keeps the ledger in step with the caches. */
export function createPlacementAccounting(
  { instances, members, profiles, storageVolumes }: ControllerInformers,
  references: References,
): PlacementAccounting {
  const ledger = new ReservationLedger();
  const assumed = new Map<string, string>();
  const unplaced = new Set<string>();
  const waiting = new Set<string>();

  function book(key: string): void {
    const instance = instances.get(key);
    const member = instance?.status?.member;
    const target = assumed.get(key) ?? targetOf(instance);
    if (instance !== undefined && member === undefined) unplaced.add(key);
    else unplaced.delete(key);
    if (instance === undefined || (member ?? target) === undefined) ledger.book(key, undefined);
    else
      confineError(instance, () =>
        ledger.book(key, {
          ...reservationOfInstance(
            instance,
            references.expand(instance),
            totalMemoryBytes(members.get(target ?? member ?? '')),
          ),
          traits: affinityTraitsOf(instance),
          target,
        }),
      );
  }

  const stops = [
    followObjects(members, (change) => {
      if (isRelevantMemberChange(change)) ledger.putMember(change.key, change.after);
      // Memory limits in percent depend on the member's total memory.
      if (totalMemoryBytes(change.before) !== totalMemoryBytes(change.after))
        for (const key of [...ledger.keysOn(change.key)]) book(key);
    }),
    followObjects(instances, (change) => {
      if (isElsewhere(change)) assumed.delete(change.key);
      if (hasReservationChanged(change)) book(change.key);
      if (unplaced.has(change.key) && waitsForCapacity(change.after)) waiting.add(change.key);
      else waiting.delete(change.key);
    }),
    followObjects(storageVolumes, ({ before, after }) => {
      if (before !== undefined)
        confineError(before, () => ledger.reservations.count(reservationOfVolume(before), -1));
      if (after !== undefined) ledger.reservations.count(reservationOfVolume(after), 1);
    }),
    profiles.subscribe((change) => {
      const { before, after = before } = change;
      if (after === undefined || !hasSpecChanged(change)) return;
      for (const instance of references.instancesOf(profileResource, after.metadata)) book(keyOf(instance));
    }),
  ];
  return {
    ledger,
    assumed: {
      assume(key, member) {
        const instance = instances.get(key);
        // If the cache already shows the placement, it is not recorded as assumed, because no later change would clear
        // that record.
        if (instance === undefined || instance.status?.member === member) return;
        assumed.set(key, member);
        book(key);
      },
      forget(key) {
        if (assumed.delete(key)) book(key);
      },
      memberOf: (instance) => instance.status?.member ?? assumed.get(keyOf(instance)),
    },
    listUnplaced: () => [...unplaced].flatMap((key) => instances.get(key) ?? []),
    listWaiting: () => [...waiting].flatMap((key) => instances.get(key) ?? []),
    close() {
      for (const stop of stops) stop();
    },
  };
}

/** Whether placement has been tried and has failed. An instance that has not been tried yet is already queued for placement. */
export function waitsForCapacity(instance: Instance | undefined): boolean {
  return (findCondition(instance?.status, 'Placed')?.status ?? 'True') !== 'True';
}

/** Whether a Member changed, ignoring its instance count and evacuation progress, which change constantly. */
export function isRelevantMemberChange({ before, after }: InformerChange<Member>): boolean {
  if (before === undefined || after === undefined) return true;
  const factsOf = ({ metadata, spec, status }: Member) => [
    metadata.labels,
    metadata.deletionTimestamp,
    spec,
    { ...status, instanceCount: 0, evacuation: undefined },
  ];
  return !isDeepStrictEqual(factsOf(before), factsOf(after));
}

/** Whether an instance's reservation, member or labels may have changed, rather than only its host's reports. */
export function hasReservationChanged(change: InformerChange<Instance>): boolean {
  return (
    hasSpecChanged(change) ||
    isElsewhere(change) ||
    !isDeepStrictEqual(change.before?.status?.runsWith, change.after?.status?.runsWith) ||
    !isDeepStrictEqual(change.before?.metadata.labels, change.after?.metadata.labels)
  );
}

function isElsewhere({ before, after }: InformerChange<Instance>): boolean {
  return (
    after === undefined ||
    before?.status?.member !== after.status?.member ||
    targetOf(before) !== targetOf(after)
  );
}

function targetOf(instance: Instance | undefined): string | undefined {
  return instance?.status?.move?.to;
}
