import type { Instance } from '../../api/generated/instance.ts';
import { findRunLease, runLeaseMs, watchdogResetMs, type RunLease } from '../../api/healing/run-lease.ts';
import type { MemberStatusHealing } from '../../api/generated/member.ts';
import type { FenceDevice } from '../../api/generated/fence-device.ts';

// Allows for the guard to notice the expiry and kill the instance, and for clock rates that differ by up to 10%.
const marginMs = 8_000;

/** Returns the run lease that a healable instance should have, given the healing state of its member. */
export function decideLease(instance: Instance, state: MemberStatusHealing['state'] | undefined): RunLease {
  const lease = findRunLease(instance) ?? { epoch: instance.status?.epoch ?? 0 };
  if (state === 'Quarantined') return lease;
  const { revocation = instance.metadata.resourceVersion, ...granted } = lease;
  return state === 'Fencing' || state === 'Fenced' ? { ...granted, revocation } : granted;
}

/**
 * Returns how long after a leader has seen the revocation the instance is certain to have stopped. A renewal that missed the
 * revocation began before that was written, and the host counts the lease from the start of the renewal.
 */
export function takeoverWaitMs({ heldBy }: Pick<RunLease, 'heldBy'>): number {
  return runLeaseMs + marginMs + (heldBy === 'Watchdog' ? watchdogResetMs : 0);
}

export interface TakeoverFacts {
  /** The time since this leader first saw the lease's current revocation. */
  readonly revokedMs: number;
  /** A fence device or an operator has confirmed that the host is off. */
  readonly isOff: boolean;
  /** The weakest enforcer of a lease whose expiry proves that the instance has stopped. With `Nothing`, the host must be off. */
  readonly trusts: 'Guard' | 'Nothing' | 'Watchdog';
}

/** The instances of a member with a fence device are healed only once its host is off. */
export function chooseFencingRequirement(
  requiresFencing: boolean,
  devices: readonly FenceDevice[],
): TakeoverFacts['trusts'] {
  if (devices.length > 0) return 'Nothing';
  return requiresFencing ? 'Watchdog' : 'Guard';
}

/** Waits for the lease to expire even if the host is reported to be off, because devices and operators can be wrong. */
export function evaluateTakeover(
  lease: RunLease,
  { revokedMs, isOff, trusts }: TakeoverFacts,
): 'MayRun' | 'Stopped' | 'Unproven' {
  if (lease.revocation === undefined || revokedMs < takeoverWaitMs(lease)) return 'MayRun';
  if (lease.unclaimed === true) return 'Stopped';
  const isTrusted = lease.heldBy === trusts || (lease.heldBy === 'Watchdog' && trusts === 'Guard');
  return isOff || isTrusted ? 'Stopped' : 'Unproven';
}

// After this time, an instance that cannot start no longer blocks the healing of others.
const startTimeoutMs = 60_000;

/** Whether the instance counts against the limit of instances that are healed at once. */
export function isBeingHealed({ status }: Instance, nowMs: number): boolean {
  if (status?.healed === undefined) return false;
  const isUnderWay =
    status.state === 'Pending' || status.state === 'Preparing' || status.state === 'Starting';
  return isUnderWay && Math.abs(nowMs - Date.parse(status.healed.at)) < startTimeoutMs;
}
