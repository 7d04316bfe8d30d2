import type { DisruptionBudget } from '../../api/generated/disruption-budget.ts';
import type { Instance, InstanceStatus } from '../../api/generated/instance.ts';
import type { Member, MemberStatusEvacuationInstance } from '../../api/generated/member.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import type { StartBlocker } from '../../api/instance/start-blocker.ts';
import { defaultNamespace } from '../../api/names.ts';
import { computeBudgetMargin, findDisruptionCost } from '../../api/placement/disruption.ts';
import type { EvacuationMode } from '../../api/placement/evacuation.ts';
import { keyOf } from '../../api/resource.ts';
import type { Devices } from '../instance/devices.ts';
import type { FindPlacement } from '../placement/place.ts';
import type { GetBootSettings } from '../../api/instance/boot-sequence.ts';
import type { NetworkForward } from '../../api/generated/network-forward.ts';

/** A local volume whose only user has no member, such as that of a replica which a rollout has replaced. */
export interface StrandedVolume {
  readonly volume: StorageVolume;
  readonly user: Instance;
}

export interface MaintenanceDeps {
  readonly getMember: (name: string) => Member | undefined;
  readonly listMembers: () => readonly Member[];
  readonly instancesOn: (member: string) => readonly Instance[];
  /** Returns the instances that were evacuated from the member, wherever they are now. */
  readonly instancesFrom: (member: string) => readonly Instance[];
  /** Returns one entry for each instance that lacks a member, and needs volumes on this one. */
  readonly listStranded: (member: string) => readonly StrandedVolume[];
  readonly instancesIn: (namespace: string) => readonly Instance[];
  readonly budgetsIn: (namespace: string) => readonly DisruptionBudget[];
  readonly forwardsIn: (namespace: string) => readonly NetworkForward[];
  readonly devicesOf: (instance: Instance) => Devices;
  readonly modeOf: (instance: Instance) => EvacuationMode;
  readonly bootOf: GetBootSettings;
  readonly startBlockerOf: (instance: Instance) => StartBlocker | undefined;
  readonly findPlace: FindPlacement;
  readonly nowMs: () => number;
}

/** The planned action for one instance, used for execution, progress and reviews. */
export interface InstancePlanEntry extends Omit<MemberStatusEvacuationInstance, 'name'> {
  readonly instance: Instance;
  readonly stage: 'done' | 'due' | 'underWay' | 'waiting';
  /** The change to write to the instance's status now. */
  readonly change?: Pick<InstanceStatus, 'evacuation' | 'move'> | undefined;
}

/** The decisions that the pass has made for earlier instances. */
export interface EarlierDecisions {
  readonly planned: ReadonlyMap<string, string>;
  /** No more moves can start now, so placement can be skipped. */
  readonly isFull: boolean;
}

export function describeEntry({
  instance,
  action,
  to,
  message,
}: InstancePlanEntry): MemberStatusEvacuationInstance {
  return {
    name: keyOf(instance),
    action,
    ...(to === undefined ? {} : { to }),
    ...(message === undefined ? {} : { message }),
  };
}

/** Tracks what the decisions of one pass have used up, because the caches do not show that yet. */
export class PassReservations {
  /** Where instances are going, by their keys. */
  readonly planned = new Map<string, string>();
  /** The instances whose moves begin in this round. */
  readonly begun = new Set<Instance>();
  readonly #deps: MaintenanceDeps;
  readonly #margins = new Map<DisruptionBudget, number>();

  constructor(deps: MaintenanceDeps) {
    this.#deps = deps;
  }

  /** Takes one disruption from each of the instance's budgets. If one is exhausted, takes none and returns its name. */
  charge(instance: Instance): string | undefined {
    const { namespace = defaultNamespace } = instance.metadata;
    const margins = this.#deps.budgetsIn(namespace).flatMap((budget) => {
      const cost = findDisruptionCost(budget, instance);
      if (cost === undefined) return [];
      const margin =
        this.#margins.get(budget) ?? computeBudgetMargin(budget, this.#deps.instancesIn(namespace));
      this.#margins.set(budget, margin);
      return { budget, left: margin - cost };
    });
    const spent = margins.find(({ left }) => left < 0);
    if (spent !== undefined) return spent.budget.metadata.name;
    for (const { budget, left } of margins) this.#margins.set(budget, left);
    return undefined;
  }
}
