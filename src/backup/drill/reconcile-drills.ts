import { randomBytes } from 'node:crypto';
import { isApiError } from '../../api/api-error.ts';
import type { BackupSchedule, BackupScheduleStatus } from '../../api/generated/backup-schedule.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { backupSchedules as resource, members } from '../../api/generated/resources.ts';
import { isMemberOffline } from '../../api/healing/is-member-offline.ts';
import { orderBootDependencies } from '../../api/instance/boot-dependencies.ts';
import { describeError } from '../../base/describe-error.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import { commit } from '../../runtime/commit.ts';
import { createInformer } from '../../runtime/create-informer.ts';
import { ownKeys } from '../../runtime/key-stream.ts';
import { createChangePredicate } from '../../runtime/what-changed.ts';
import { createWorkQueue, type WorkResult } from '../../runtime/work-queue.ts';
import { openBackupDestination, openBackupAtDestination } from '../open-backup-destination.ts';
import type { BackupDeps } from '../reconcile-backups.ts';
import { withIdleTimeout } from '../idle-timeout.ts';
import { drillInstance } from './drill-instance.ts';
import { deleteDrillNamespaces, removeDrillNamespaces } from './drill-namespaces.ts';
import {
  chooseInstancesToDrill,
  findNewestBackup,
  planDrill,
  reportDrill,
  type DrillOutcome,
  type InstanceResult,
  type RunningDrill,
} from './plan-drill.ts';

const fieldManager = 'muster-drill';
const longestRunMs = 7 * 24 * 3_600_000;
// Caps the wait, because the host's clock may be changed meanwhile.
const longestIdleMs = 10 * 60_000;
const memberCheckMs = 30_000;
const reportTries = 30;
const reportAgainMs = 1_000;

/** Runs the drills that are due, on the member that runs their schedule, until the signal aborts. */
export async function reconcileDrills(deps: BackupDeps, signal: AbortSignal): Promise<void> {
  const { clusterApi, clock, random, logger } = deps;
  const informer = createInformer(resource, { clusterApi, clock, random, logger });
  const queue = createWorkQueue({
    name: 'backup drills',
    workers: 2,
    deadlineMs: longestRunMs,
    clock,
    random,
    logger,
    handle: (name, until) => reconcile(deps, name, until),
  });
  informer.start(signal);
  const isNews = createChangePredicate(({ metadata, spec, status }: BackupSchedule) => [
    ...[metadata.uid, spec],
    ...[status?.running?.id, status?.drill?.running?.id],
  ]);
  ownKeys(informer, isNews).feed(queue, signal);
  await queue.run(signal);
}

async function reconcile(
  deps: BackupDeps,
  name: string,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const { clusterApi, clock } = deps;
  // Reads from the API, because a stale cache could start the same drill twice.
  const stored = await clusterApi.get(resource, { name }, signal);
  if (stored === undefined || (stored.spec.drill ?? stored.status?.drill) === undefined) return undefined;
  if (stored.spec.member !== deps.member)
    return deps.member === undefined ? cleanUpIfOffline(deps, stored, signal) : undefined;
  await deleteDrillNamespaces(deps, name, signal);
  const id = randomBytes(6).toString('hex');
  const status = planDrill(stored, id, clock.now());
  const planned = await commit(
    clusterApi,
    { resource, stored, draft: { ...stored, status }, fieldManager },
    signal,
  );
  if (stored.status?.drill?.running?.repeated === true) announce(deps, planned);
  const { running, nextRunAt } = status.drill ?? {};
  if (running?.id !== id) {
    // The end of a backup requeues a drill that waits for it.
    const dueInMs = Date.parse(nextRunAt ?? '') - clock.now();
    if (Number.isNaN(dueInMs) || (dueInMs <= 0 && status.running !== undefined)) return undefined;
    return { recheckMs: Math.min(Math.max(0, dueInMs), longestIdleMs) };
  }
  const outcome = await run(deps, planned, running, signal).catch((error: unknown): DrillOutcome => {
    signal.throwIfAborted();
    return { state: 'Failed', message: sanitizeAndTruncateLine(describeError(error), 1_000) };
  });
  announce(
    deps,
    await report(
      deps,
      name,
      running,
      (current) => reportDrill(current, running, outcome, clock.now()),
      signal,
    ),
  );
  return { recheckMs: 0 };
}

/** On the leader: removes the drill of a member that is offline, so that its restored instance does not keep running. */
async function cleanUpIfOffline(
  deps: BackupDeps,
  { metadata, spec, status }: BackupSchedule,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  if (status?.drill?.running === undefined) return undefined;
  const member = await deps.clusterApi.get(members, { name: spec.member ?? '' }, signal);
  if (member === undefined || isMemberOffline(member))
    await deleteDrillNamespaces(deps, metadata.name, signal);
  return { recheckMs: memberCheckMs };
}

async function run(
  deps: BackupDeps,
  stored: BackupSchedule,
  running: RunningDrill,
  signal: AbortSignal,
): Promise<DrillOutcome> {
  const { name } = stored.metadata;
  let backup = findNewestBackup(stored);
  if (backup === undefined) return { state: 'Skipped', message: 'there is no backup yet' };
  const items = await listInstances(deps, stored, backup, signal);
  const { sample, cursor } = chooseInstancesToDrill(items, stored);
  if (sample.length === 0) return { state: 'Skipped', message: `backup ${backup} has no instance` };
  const results: InstanceResult[] = [];
  await removeDrillNamespaces(deps, name, signal);
  for (const [at, { namespace, name: instance }] of sample.entries()) {
    const beside = items.flatMap((item) => (item.namespace === namespace ? (item.object ?? []) : []));
    const after = orderBootDependencies(instance, beside as Instance[]); // the items are instances
    const notify = (step: string): Promise<BackupSchedule> => {
      const progress = { ...running, message: `${at + 1} of ${sample.length}: ${step}` };
      return report(
        deps,
        name,
        running,
        ({ status }) => ({ ...status, drill: { ...status?.drill, running: progress } }),
        signal,
      );
    };
    const attempt = async (
      id: string,
    ): Promise<{ readonly result: InstanceResult; readonly newest: string }> => {
      const trial = { schedule: stored, backup: id, namespace, name: instance, after, report: notify };
      const result = await drillInstance(deps, trial, signal);
      const current = await notify(`removing ${namespace}/${instance}`);
      await removeDrillNamespaces(deps, name, signal);
      return { result, newest: findNewestBackup(current) ?? id };
    };
    const { result, newest } = await attempt(backup);
    // A newer backup may have pruned this one during the drill.
    const isRepeated = !result.passed && newest !== backup;
    if (isRepeated) backup = newest;
    results.push(isRepeated ? (await attempt(newest)).result : result);
  }
  return { results, cursor };
}

function listInstances(deps: BackupDeps, stored: BackupSchedule, backup: string, signal: AbortSignal) {
  return withIdleTimeout(
    deps.clock,
    async (_moved, until) => {
      const { index } = await openBackupAtDestination(
        await openBackupDestination(deps, stored, until),
        backup,
        until,
      );
      return index.items.filter(({ kind }) => kind === 'Instance');
    },
    signal,
  );
}

/** Retries, because backups write the same status. Throws once the schedule no longer lists this drill as running. */
async function report(
  { clusterApi, clock }: BackupDeps,
  name: string,
  { id }: RunningDrill,
  change: (current: BackupSchedule) => BackupScheduleStatus,
  signal: AbortSignal,
): Promise<BackupSchedule> {
  for (let tries = 1; ; tries += 1) {
    try {
      const stored = await clusterApi.get(resource, { name }, signal);
      if (stored?.status?.drill?.running?.id !== id)
        throw new Error(`schedule ${name} was deleted, or assigned to another member`);
      const draft = { ...stored, status: change(stored) };
      return await commit(clusterApi, { resource, stored, draft, fieldManager }, signal);
    } catch (error) {
      if (!isApiError(error) || tries === reportTries) throw error;
      await clock.sleep(reportAgainMs, signal);
    }
  }
}

function announce({ events }: BackupDeps, schedule: BackupSchedule): void {
  const { state, message = '' } = schedule.status?.drill?.lastRun ?? {};
  if (state !== undefined)
    events.record(schedule, state === 'Failed' ? 'Warning' : 'Normal', `Drill${state}`, message);
}
