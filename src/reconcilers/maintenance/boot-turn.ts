import type { Instance } from '../../api/generated/instance.ts';
import { bootsBefore, isDelaying } from '../../api/instance/boot-sequence.ts';
import { isHeldForEvacuation, isParked } from '../../api/placement/evacuation.ts';
import type { Entry, MaintenanceDeps } from './plan.ts';

export interface BootTurn {
  /** All instances that are on the member or were evacuated from it. */
  readonly concerned: readonly Instance[];
  /** The instances that are planned so far, which include all with a higher boot priority. */
  readonly decided: readonly Entry[];
  /** Whether the evacuation stops the instance instead of moving it. */
  readonly isToStop: (instance: Instance) => boolean;
}

/** Returns the instance that a due move or stop has to wait for. Moves go by descending boot priority, stops by ascending. */
export function findPredecessor(
  { instance, action }: Entry,
  { concerned, decided, isToStop }: BootTurn,
  { bootOf, nowMs }: Pick<MaintenanceDeps, 'bootOf' | 'nowMs'>,
): Instance | undefined {
  if (action === 'Stop' || action === 'Save')
    return concerned.find(
      (other) =>
        bootsBefore(instance, other, bootOf) &&
        !isParked(other) &&
        (isHeldForEvacuation(other) || isToStop(other)),
    );
  if (action !== 'Move') return undefined;
  const moving = decided.filter((entry) => entry.action === 'Move').map((entry) => entry.instance);
  return (
    moving.find((other) => bootsBefore(other, instance, bootOf)) ??
    concerned.find((other) => bootsBefore(other, instance, bootOf) && isDelaying(other, bootOf, nowMs()))
  );
}
