import { isDeepStrictEqual } from 'node:util';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Member } from '../../api/generated/member.ts';
import { instances, members } from '../../api/generated/resources.ts';
import { findRunLease, isHealedSince } from '../../api/healing/run-lease.ts';
import { formatKey } from '../../api/resource.ts';
import { createDeadline } from '../../base/deadline.ts';
import type { Informer } from '../../runtime/informer.ts';
import { mergeKeys, ownKeys, relatedKeys } from '../../runtime/key-stream.ts';
import { createWorkQueue } from '../../runtime/work-queue.ts';
import { commitDraft, setAgentCondition, uidOf, type AgentTools } from '../shared/agent-tools.ts';
import type { InstanceDriver } from '../instance/driver.ts';
import type { InstanceRecords } from '../storage/instance-records.ts';
import { parseInstanceHostName, volumeName } from '../shared/instance-names.ts';
import type { LeaseWatchdogReport } from '../lease/guard.ts';
import { renewLeases, returnLeases, type RunLeasesDeps } from '../lease/run-leases.ts';

export interface LeaseAgentDeps extends AgentTools, RunLeasesDeps {
  /** This member, and the instances that are placed on it. */
  readonly informers: { readonly instances: Informer<Instance>; readonly members: Informer<Member> };
  readonly driver: Pick<InstanceDriver, 'list'>;
  readonly records: Pick<InstanceRecords, 'get'>;
  /** Requeues an instance, by its name on this host. */
  readonly wake: (hostName: string) => void;
}

const renewEveryMs = 5_000;
const quarantineRecheckMs = 1_000;
// A lease must outlast several renewals that time out.
const deadlineMs = 8_000;
const backoff = { initialMs: 200, maxMs: 2_000 };
const watchdogCondition = 'WatchdogArmed';

/** This host's part of healing. Without a lease or a quarantine, it sends no requests and sets no timer. */
export function createLeaseLoop(deps: LeaseAgentDeps) {
  const { clock, informers, logger, memberName, random } = deps;
  const queue = createWorkQueue({
    name: 'run leases',
    workers: 1,
    deadlineMs,
    backoff,
    clock,
    random,
    logger,
    async handle(_key, signal) {
      const hasLeases =
        deps.guard.list().size > 0 ||
        informers.instances.list().some((one) => findRunLease(one) !== undefined);
      const report = hasLeases ? await renew(deps, signal) : undefined;
      const member = informers.members.get(memberName);
      if (member !== undefined) await notify(deps, member, report, signal);
      if (member?.status?.healing?.state === 'Quarantined') return { recheckMs: quarantineRecheckMs };
      return hasLeases ? { recheckMs: renewEveryMs } : undefined;
    },
  });
  const onLeases = relatedKeys(informers.instances, ({ before, after }) => {
    const lease = after && findRunLease(after);
    const isOffered = lease !== undefined && lease.heldBy === undefined;
    return isOffered || !isDeepStrictEqual(before && findRunLease(before), lease) ? [memberName] : [];
  });
  return { queue, keys: mergeKeys(ownKeys(informers.members), onLeases) };
}

async function renew(deps: LeaseAgentDeps, signal: AbortSignal): Promise<LeaseWatchdogReport | undefined> {
  const { driver, guard, informers, memberName, wake } = deps;
  const watchdog = informers.members.get(memberName)?.spec.watchdog;
  // The guard may have been killed. It is checked first, so that this also happens while the API is unreachable.
  if (guard.list().size > 0) await guard.confirm(watchdog, signal);
  const isDefined = async (name: string): Promise<boolean> => (await driver.list(signal)).includes(name);
  return renewLeases(deps, { watchdog, isDefined, wake }, signal);
}

async function notify(
  deps: LeaseAgentDeps,
  stored: Member,
  report: LeaseWatchdogReport | undefined,
  signal: AbortSignal,
): Promise<void> {
  const draft = structuredClone(stored);
  const status = (draft.status ??= {});
  status.shutDownAt = undefined;
  if (status.healing?.state === 'Quarantined' && !(await hasHealedCopies(deps, signal)))
    status.healing.reconciled = true;
  if (stored.spec.watchdog === undefined) {
    status.conditions = status.conditions?.filter(({ type }) => type !== watchdogCondition);
  } else setAgentCondition(draft, status, watchdogCondition, describeWatchdog(report), deps.clock.now());
  await commitDraft(deps, members, stored, draft, signal);
}

function describeWatchdog(report: LeaseWatchdogReport | undefined): Parameters<typeof setAgentCondition>[3] {
  if (report === undefined)
    return { status: 'False', reason: 'NoLeases', message: 'no instance here has a run lease' };
  if (report.isArmed) return { status: 'True', reason: 'Armed', message: '' };
  return { status: 'False', reason: 'Failed', message: report.problem ?? '' };
}

/** Whether this host still has an instance that was healed onto another member. Queries the API, as the cache may be stale. */
async function hasHealedCopies(deps: LeaseAgentDeps, signal: AbortSignal): Promise<boolean> {
  const { clusterApi, driver, memberName } = deps;
  const { items } = await clusterApi.list(
    instances,
    { fieldSelector: `status.member=${memberName}` },
    signal,
  );
  const placed = new Set(items.map(({ metadata }) => formatKey(metadata)));
  for (const hostName of await driver.list(signal)) {
    const name = parseInstanceHostName(hostName);
    if (name === undefined || placed.has(formatKey(name))) continue;
    const current = await clusterApi.get(instances, name, signal);
    if (current === undefined) continue;
    const record = await deps.records.get(volumeName(hostName, uidOf(current)));
    if (typeof record === 'object' && isHealedSince(current, record.object.status?.epoch)) return true;
  }
  return false;
}

/** Announces a planned shutdown, so that the cluster does not treat it as a failure. The lease loop must have ended. */
export async function announceShutdown(deps: Pick<AgentTools, 'clock'> & RunLeasesDeps): Promise<void> {
  const { clock, clusterApi, memberName } = deps;
  using deadline = createDeadline(clock, deadlineMs, 'announcing the shutdown of this member');
  const patch = { status: { shutDownAt: formatTimestamp(clock.now()) } };
  await clusterApi.mergePatch(
    members,
    { name: memberName },
    patch,
    { subresource: 'status' },
    deadline.signal,
  );
  // Retried, because a write can conflict with another write to the same instance.
  for (let tries = 0; tries < 3 && deps.guard.list().size > 0; tries += 1)
    await returnLeases(deps, deadline.signal);
}
