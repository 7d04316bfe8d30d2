import type { Instance, InstanceStatusHealed, InstanceStatusRunLease } from '../generated/instance.ts';

export type RunLease = InstanceStatusRunLease;

/**
 * How long a host may run an instance after it last confirmed it with the cluster. Hosts and leaders of all releases rely
 * on the same value, so it is not configurable.
 */
export const runLeaseMs = 30_000;
/**
 * The longest watchdog timeout that counts as armed. A running guard process keeps the value that it was started with across
 * an upgrade, so a later release must not lower it.
 */
export const watchdogMs = 20_000;
/** How long a watchdog may go unfed before it resets its host: Intel's chipset watchdog (iTCO_wdt) counts down twice. */
export const watchdogResetMs = 2 * watchdogMs;

/** Returns the run lease of the current epoch. One from an earlier epoch belonged to another member. */
export function findRunLease({ status }: Pick<Instance, 'status'>): RunLease | undefined {
  return status?.runLease?.epoch === status?.epoch ? status?.runLease : undefined;
}

/** Whether the instance's member has not claimed it yet. It is then not running, and can be healed without that member. */
export function isRunLeaseUnclaimed(instance: Pick<Instance, 'status'>): boolean {
  return findRunLease(instance)?.unclaimed === true;
}

/** Returns the healing that placed the instance on its current member, if any. */
export function findHealing({ status }: Pick<Instance, 'status'>): InstanceStatusHealed | undefined {
  return status?.healed?.epoch === status?.epoch ? status?.healed : undefined;
}

/**
 * Whether a later healing has made a host's data from `epoch` obsolete. Healing from a standby copy does not, because
 * the host's data is newer than the copy.
 */
export function isHealedSince({ status }: Pick<Instance, 'status'>, epoch: number | undefined): boolean {
  const { disk = 'Image', epoch: healedEpoch = 0 } = status?.healed ?? {};
  return (disk === 'Image' || disk === 'Shared') && epoch !== undefined && epoch < healedEpoch;
}

/**
 * Whether the instance was restarted from a standby copy after `epoch`. The disk of that epoch may hold writes that
 * exist nowhere else.
 */
export function isHealedFromStandbySince(
  { status }: Pick<Instance, 'status'>,
  epoch: number | undefined,
): boolean {
  return epoch !== undefined && epoch < (status?.setBackEpoch ?? 0);
}

/** True while the instance would be restarted on another member if its own failed. */
export const healableCondition = 'Healable';
