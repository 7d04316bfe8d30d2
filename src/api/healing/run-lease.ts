import type { Instance, InstanceStatusHealed, InstanceStatusRunLease } from '../generated/instance.ts';

export type RunLease = InstanceStatusRunLease;

/**
 * How long a host may run an instance after it last asked the cluster about it. Hosts and leaders of all releases count on the
 * same number, so it is no setting.
 */
export const runLeaseMs = 30_000;
/** The longest timeout of a watchdog that counts as armed. A guard keeps it across an upgrade, so it must not shrink. */
export const watchdogMs = 20_000;
/** How long a watchdog may go unfed before it resets its host: Intel's chipset watchdog (iTCO_wdt) counts down twice. */
export const watchdogResetMs = 2 * watchdogMs;

/** A lease of an earlier epoch was another member's, and says nothing about the one that has the instance now. */
export function findRunLease({ status }: Pick<Instance, 'status'>): RunLease | undefined {
  return status?.runLease?.epoch === status?.epoch ? status?.runLease : undefined;
}

/** Its member has been given it and has not answered. It runs nowhere, and so can be healed without that member's word. */
export function isUnclaimed(instance: Pick<Instance, 'status'>): boolean {
  return findRunLease(instance)?.unclaimed === true;
}

/** The healing by which its present member got it, if it was one. */
export function findHealing({ status }: Pick<Instance, 'status'>): InstanceStatusHealed | undefined {
  return status?.healed?.epoch === status?.epoch ? status?.healed : undefined;
}

/** Whether a healing has ended all need for what a host had of it at this epoch. One from a copy has not: that disk is newer. */
export function isHealedSince({ status }: Pick<Instance, 'status'>, epoch: number | undefined): boolean {
  const { disk = 'Image', epoch: healedEpoch = 0 } = status?.healed ?? {};
  return (disk === 'Image' || disk === 'Shared') && epoch !== undefined && epoch < healedEpoch;
}

/** Whether it went on from a standby copy after this epoch. The disk of then may have writes that no other has. */
export function isSetBackSince({ status }: Pick<Instance, 'status'>, epoch: number | undefined): boolean {
  return epoch !== undefined && epoch < (status?.setBackEpoch ?? 0);
}

/** True while an instance would go on elsewhere after a failure of its member. */
export const healableCondition = 'Healable';
