import { isRestoreFinished } from '../../api/cluster/backup.ts';
import { findCondition } from '../../api/conditions.ts';
import type { BackupSchedule } from '../../api/generated/backup-schedule.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { backupRestores, instances } from '../../api/generated/resources.ts';
import { isReady } from '../../api/instance/is-ready.ts';
import type { ObjectMeta } from '../../api/meta.ts';
import { readyCondition } from '../../api/report-condition.ts';
import { longestDiskWorkMs } from '../../api/storage/disk-work.ts';
import { TenantText } from '../../api/tenant-text.ts';
import { describeError } from '../../base/describe-error.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import type { EventRecorder } from '../../runtime/record-event.ts';
import { watchUntil } from '../../runtime/watch-until.ts';
import { createDrillNamespace, type NamespaceDeps, longestRemovalMs } from './drill-namespaces.ts';
import type { DrillCandidate, InstanceResult } from './plan-drill.ts';

interface Trial extends DrillCandidate {
  readonly schedule: BackupSchedule;
  readonly backup: string;
  /** The instances that have to serve before it starts, in order. */
  readonly after: readonly string[];
  /** Reports progress. Throws if the drill was cancelled. */
  readonly report: (message: string) => Promise<unknown>;
}

const pollMs = 250;
const defaultTimeoutSeconds = 300;
// How long an instance must keep running. Without a probe, an instance that crashes at once would otherwise pass.
const steadySeconds = 5;

type DrillDeps = NamespaceDeps & { readonly events: Pick<EventRecorder, 'record'> };

/** Restores one instance after its dependencies into a new namespace, and checks it. The caller removes the namespace. */
export async function drillInstance(
  deps: DrillDeps,
  trial: Trial,
  signal: AbortSignal,
): Promise<InstanceResult> {
  const { clock } = deps;
  const { after, backup, name, namespace, report, schedule } = trial;
  const startMs = clock.monotonicMs();
  const end = (passed: boolean, message: string): InstanceResult => ({
    namespace,
    name,
    backup,
    passed,
    message: sanitizeAndTruncateLine(message, 500),
    durationSeconds: Math.round((clock.monotonicMs() - startMs) / 1_000),
  });
  try {
    const metadata = await createDrillNamespace(deps, schedule, signal);
    const { timeoutSeconds = defaultTimeoutSeconds } = schedule.spec.drill ?? {};
    const test = async (instance: string): Promise<string> => {
      await report(`restoring ${namespace}/${instance}`);
      await restore(deps, { ...trial, name: instance }, metadata, signal);
      await report(`checking ${namespace}/${instance}`);
      return check(
        deps,
        { namespace: metadata.name, name: instance, home: namespace },
        timeoutSeconds,
        signal,
      );
    };
    for (const dependency of after) {
      await test(dependency).catch((error: unknown) => {
        throw new Error(`it starts after ${dependency}, which was ${describeError(error)}`, { cause: error });
      });
      await removeRestore(deps, metadata.name, signal);
    }
    return end(
      true,
      (await test(name)) + (after.length === 0 ? '' : `; it started after ${after.join(', ')}`),
    );
  } catch (error) {
    signal.throwIfAborted();
    return end(false, describeError(error));
  }
}

async function restore(
  { clusterApi, clock }: NamespaceDeps,
  { backup, name, namespace, schedule }: Trial,
  metadata: ObjectMeta,
  signal: AbortSignal,
): Promise<void> {
  const { apiVersion, kind } = backupRestores;
  const spec = {
    backup,
    schedule: schedule.metadata.name,
    isolated: true,
    to: { namespace: metadata.name },
    of: { kind: 'Instance', namespace, name } as const,
  };
  await clusterApi.create(backupRestores, { apiVersion, kind, metadata, spec }, signal);
  const untilMs = clock.monotonicMs() + longestDiskWorkMs;
  await watchUntil({ clusterApi, clock, signal }, backupRestores, { name: metadata.name }, (seen) => {
    if (seen === undefined) throw new Error('not restored: its BackupRestore was deleted');
    if (seen.status?.phase === 'Succeeded') return true;
    if (isRestoreFinished(seen)) {
      const why = findCondition(seen.status, 'Failed') ?? findCondition(seen.status, readyCondition);
      throw new Error(`not restored: ${why?.message ?? 'the restore was cancelled'}`);
    }
    if (clock.monotonicMs() < untilMs) return undefined;
    throw new Error(`not restored in ${longestDiskWorkMs / 3_600_000} hours`);
  });
}

/** Frees the name for the next restore. The cleanup of a drill knows only this name. */
async function removeRestore(deps: NamespaceDeps, name: string, signal: AbortSignal): Promise<void> {
  await deps.clusterApi.delete(backupRestores, { name }, {}, signal);
  const untilMs = deps.clock.monotonicMs() + longestRemovalMs;
  await watchUntil({ ...deps, signal }, backupRestores, { name }, (seen) => {
    if (seen === undefined) return true;
    if (deps.clock.monotonicMs() < untilMs) return undefined;
    throw new Error(`BackupRestore ${name} was not removed in time`);
  });
}

/** Returns what was checked. Throws if the instance is not ready in time. */
async function check(
  deps: DrillDeps,
  { home, ...restored }: DrillCandidate & { readonly home: string },
  timeoutSeconds: number,
  signal: AbortSignal,
): Promise<string> {
  const { clusterApi, clock } = deps;
  const untilMs = clock.monotonicMs() + timeoutSeconds * 1_000;
  let steady: { readonly startedAt: string; readonly sinceMs: number } | undefined;
  for (;;) {
    const instance = await clusterApi.get(instances, restored, signal);
    if (instance === undefined) throw new Error('restored, but deleted before it was ready');
    const { exit, startedAt, state } = instance.status ?? {};
    const nowMs = clock.monotonicMs();
    if (state === 'Stopped' && exit?.code === 0) return 'restored, started, and exited with 0';
    if (isReady(instance) && startedAt !== undefined) {
      const probe = describeProbe(instance);
      if (probe !== undefined) return `restored, started, and ${probe}`;
      if (steady?.startedAt !== startedAt) steady = { startedAt, sinceMs: nowMs };
      if (nowMs - steady.sinceMs >= steadySeconds * 1_000)
        return `restored, and ran for ${steadySeconds} s; it has no readiness probe`;
    }
    // An instance that started in time may finish its `steadySeconds` after the timeout.
    const isSettling =
      steady !== undefined && steady.sinceMs <= untilMs && nowMs <= untilMs + steadySeconds * 1_000 + pollMs;
    if (nowMs > untilMs && !isSettling)
      throw new Error(
        `restored, but not ready after ${timeoutSeconds} s: ${explainUnready(deps, instance, home)}`,
      );
    await clock.sleep(pollMs, signal);
  }
}

/** Describes the probe that the instance passed. Profiles need no lookup: the drill's restore merged them into the spec. */
function describeProbe({ spec }: Instance): string | undefined {
  if (spec.backup?.drillCommand !== undefined) return 'passed backup.drillCommand';
  const { command, port } = spec.readiness ?? {};
  const parts = [
    ...(port === undefined ? [] : [`port ${port}`]),
    ...(command === undefined ? [] : ['command']),
  ];
  return parts.length === 0 ? undefined : `passed its readiness probe (${parts.join(', ')})`;
}

/** The condition's message may repeat the tenant's text, so it goes into an Event of the original instance. */
function explainUnready(
  { events }: DrillDeps,
  { apiVersion, kind, metadata: { name }, status }: Instance,
  namespace: string,
): string {
  const ready = findCondition(status, readyCondition);
  if (ready === undefined) return 'it has no status';
  if (ready.status === 'True') return 'it does not keep running';
  const original = { apiVersion, kind, metadata: { name, namespace } };
  const cause = new TenantText(ready.message, namespace);
  events.record(
    original,
    'Warning',
    'DrillFailed',
    cause.appendTo('its restored backup was not ready', original),
  );
  return `${ready.reason}; the Events of namespace ${namespace} have the cause`;
}
