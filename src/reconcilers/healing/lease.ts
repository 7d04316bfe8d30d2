import type { Instance } from '../../api/generated/instance.ts';
import { findRunLease, runLeaseMs, watchdogResetMs, type RunLease } from '../../api/healing/run-lease.ts';
import type { MemberStatusHealing } from '../../api/generated/member.ts';

// For the guard to notice and kill, and for two clocks whose speeds differ by up to a tenth.
const marginMs = 8_000;

/** The lease that a healable instance should have, given how its member stands. */
export function decideLease(instance: Instance, state: MemberStatusHealing['state'] | undefined): RunLease {
  const lease = findRunLease(instance) ?? { epoch: instance.status?.epoch ?? 0 };
  if (state === 'Quarantined') return lease;
  const { revocation = instance.metadata.resourceVersion, ...granted } = lease;
  return state === 'Fencing' || state === 'Fenced' ? { ...granted, revocation } : granted;
}

/**
 * So long after a leader has seen the revocation, the instance has stopped. A renewal that did not see it began before it was
 * written, and the host counts from that beginning.
 */
export function takeoverWaitMs({ heldBy }: Pick<RunLease, 'heldBy'>): number {
  return runLeaseMs + marginMs + (heldBy === 'Watchdog' ? watchdogResetMs : 0);
}

export interface TakeoverFacts {
  /** The time since this leader first saw the lease's current revocation. */
  readonly revokedMs: number;
  /** A fence device or an operator has confirmed that the host is off. */
  readonly isOff: boolean;
  /** The weakest holder whose lease expiry counts as proof. With `Nothing`, the host must be off. */
  readonly trusts: 'Guard' | 'Nothing' | 'Watchdog';
}

/** The lease is waited out also when the host is said to be off: devices and people can be wrong. */
export function evaluateTakeover(
  lease: RunLease,
  { revokedMs, isOff, trusts }: TakeoverFacts,
): 'MayRun' | 'Stopped' | 'Unproven' {
  if (lease.revocation === undefined || revokedMs < takeoverWaitMs(lease)) return 'MayRun';
  if (lease.unclaimed === true) return 'Stopped';
  const isTrusted = lease.heldBy === trusts || (lease.heldBy === 'Watchdog' && trusts === 'Guard');
  return isOff || isTrusted ? 'Stopped' : 'Unproven';
}

// One that cannot start must not keep the others down.
const startPatienceMs = 60_000;

/** Whether it counts against the limit of instances that are healed at once. */
export function isBeingHealed({ status }: Instance, nowMs: number): boolean {
  if (status?.healed === undefined) return false;
  const isUnderWay =
    status.state === 'Pending' || status.state === 'Preparing' || status.state === 'Starting';
  return isUnderWay && Math.abs(nowMs - Date.parse(status.healed.at)) < startPatienceMs;
}
