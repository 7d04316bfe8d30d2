import type { InstanceSet, InstanceSetStatusRollout } from '../../api/generated/instance-set.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Operation } from '../../api/generated/operation.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import type { RolloutSettings } from '../../api/instance/rollout.ts';
import type { Outcome } from '../step.ts';
import type { ReplicasPlan } from './plan-replicas.ts';

export type RolloutManagedObject = Instance | Operation | Snapshot | StorageVolume;

/** Each write can be repeated: names are deterministic, and an update is conditional on the version of `before`. */
export type RolloutWrite =
  /** A conditional deletion fails if the object has changed, as when another disruption has claimed it. */
  | {
      readonly verb: 'create' | 'delete';
      readonly object: RolloutManagedObject;
      readonly isConditional?: true;
    }
  | { readonly verb: 'update'; readonly before: RolloutManagedObject; readonly object: RolloutManagedObject };

/** The cached objects in the set's namespace. */
export interface NamespaceObjects {
  /** When the cluster started after all hosts were off, if this leader has seen that. */
  readonly coldStartedMs?: number | undefined;
  readonly listOwned: () => readonly Instance[];
  readonly hasInstance: (name: string) => boolean;
  readonly hasVolume: (name: string) => boolean;
  readonly listSnapshots: (instance: string) => readonly Snapshot[];
  readonly getOperation: (name: string) => Operation | undefined;
}

export interface RolloutInput extends NamespaceObjects {
  readonly set: InstanceSet;
  readonly settings: RolloutSettings;
  readonly plan: ReplicasPlan;
  /** The replicas that the set keeps, from the highest ordinal down. */
  readonly kept: readonly Instance[];
  /** The number of available temporary replicas. */
  readonly surgeCount: number;
  readonly nowMs: number;
}

export interface RolloutStep {
  readonly writes: readonly RolloutWrite[];
  readonly outcome: Outcome;
  /** The next `status.rollout`. */
  readonly rollout?: InstanceSetStatusRollout | undefined;
}

/** The polling interval while idle, because no event announces that a quota has capacity again, or that a name is free. */
const idleRecheckMs = 10_000;
/** The polling interval for `minReadySeconds` and the deadlines of an in-place rollout. */
export const timedRecheckMs = 1_000;

export function waitingOutcome(reason: string, message: string, recheckMs = idleRecheckMs): Outcome {
  return { kind: 'waiting', reason, message, recheckMs };
}
