import { isApiError } from '../../api/api-error.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { instances as resource } from '../../api/generated/resources.ts';
import { findRunLease, isRunLeaseUnclaimed, runLeaseMs, type RunLease } from '../../api/healing/run-lease.ts';
import { commitDraft, type AgentTools } from '../shared/agent-tools.ts';
import { hostNameOf } from '../shared/instance-names.ts';
import type { LeaseWatchdog, LeaseWatchdogReport } from './guard.ts';

export interface RunLeasesDeps extends Pick<AgentTools, 'clusterApi' | 'memberName'> {
  readonly guard: LeaseWatchdog;
}

export interface LeaseRenewal {
  readonly watchdog: string | undefined;
  /** Whether this host has a startable instance with that name. */
  readonly isDefined: (hostName: string) => Promise<boolean>;
  /** Called for each instance that has just become allowed to start. */
  readonly wake: (hostName: string) => void;
}

/**
 * Renews leases by reading: the list is linearizable, so any revocation that it lacks was written after the request was
 * sent. A lease is reported as held only once the guard has it. Must not run concurrently with itself or `returnLeases`.
 */
export async function renewLeases(
  deps: RunLeasesDeps,
  { watchdog, isDefined, wake }: LeaseRenewal,
  signal: AbortSignal,
): Promise<LeaseWatchdogReport | undefined> {
  const { guard } = deps;
  const askedMs = guard.nowMs();
  const placed = await listPlaced(deps, signal);
  for (const [name, instance] of placed) {
    const couldRun = mayRun(guard, instance);
    if (findRunLease(instance) === undefined) guard.remove(name);
    else if (isGranted(instance)) guard.put(name, askedMs + runLeaseMs);
    if (!couldRun && mayRun(guard, instance)) wake(name);
  }
  for (const name of guard.list().keys()) {
    if (!placed.has(name) && !(await isDefined(name))) guard.remove(name);
  }
  if (guard.list().size === 0) return undefined;
  const report = await guard.confirm(watchdog, signal);
  for (const instance of placed.values())
    await describeHeld(deps, instance, report.isArmed ? 'Watchdog' : 'Guard', signal);
  return report;
}

/**
 * Returns the leases before a planned stop of musterd. The instances keep running, and the cluster no longer
 * assumes they stop.
 */
export async function returnLeases(deps: RunLeasesDeps, signal: AbortSignal): Promise<void> {
  const returns = [...(await listPlaced(deps, signal))].map(async ([name, instance]) => {
    if (await describeHeld(deps, instance, undefined, signal)) deps.guard.remove(name);
  });
  await Promise.allSettled(returns);
}

/** Whether the instance needs no lease, or has one that has not expired. */
export function mayRun(guard: Pick<LeaseWatchdog, 'list' | 'nowMs'>, instance: Instance): boolean {
  if (isRunLeaseUnclaimed(instance)) return false;
  const untilMs = guard.list().get(hostNameOf(instance));
  return untilMs === undefined ? findRunLease(instance) === undefined : guard.nowMs() < untilMs;
}

async function listPlaced(
  { clusterApi, memberName }: RunLeasesDeps,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, Instance>> {
  const { items } = await clusterApi.list(resource, { fieldSelector: `status.member=${memberName}` }, signal);
  return new Map(items.map((instance) => [hostNameOf(instance), instance]));
}

function isGranted(instance: Instance): boolean {
  const lease = findRunLease(instance);
  return lease !== undefined && lease.revocation === undefined;
}

/**
 * Writes the lease's `heldBy`, and returns true if it did. No earlier write from this member can take effect after this write.
 */
async function describeHeld(
  deps: RunLeasesDeps,
  stored: Instance,
  heldBy: RunLease['heldBy'],
  signal: AbortSignal,
): Promise<boolean> {
  const lease = findRunLease(stored);
  if (lease === undefined || !isGranted(stored) || lease.heldBy === heldBy) return false;
  const draft = { ...stored, status: { ...stored.status, runLease: { epoch: lease.epoch, heldBy } } };
  try {
    await commitDraft(deps, resource, stored, draft, signal);
    return true;
  } catch (error) {
    if (isApiError(error, 'Conflict', 'Forbidden', 'NotFound')) return false;
    throw error;
  }
}
