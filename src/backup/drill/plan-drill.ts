import { restorableCondition } from '../../api/cluster/drill.ts';
import { findScheduledTimeMs, parseSchedule } from '../../api/formats/schedule.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { BackupSchedule, BackupScheduleStatus } from '../../api/generated/backup-schedule.ts';
import { reportCondition } from '../../api/report-condition.ts';
import { formatKey } from '../../api/resource.ts';
import { withoutTenantText } from '../../api/tenant-text.ts';
import { compareText } from '../../base/compare-text.ts';

type DrillStatus = NonNullable<BackupScheduleStatus['drill']>;
export type RunningDrill = NonNullable<DrillStatus['running']>;
type LastDrill = NonNullable<DrillStatus['lastRun']>;
export type InstanceResult = NonNullable<LastDrill['instances']>[number];

export interface DrillCandidate {
  readonly namespace: string;
  readonly name: string;
}

export type DrillOutcome =
  | { readonly results: readonly InstanceResult[]; readonly cursor: string | undefined }
  | { readonly state: 'Failed' | 'Skipped'; readonly message: string };

// The maximum number of failed instances that are retested in addition to the sample. It bounds the size of the status
// and the duration of a drill.
const maxRetested = 20;

/**
 * Returns the status of a schedule for which no drill is running on this member. If a drill is to start, the status has
 * `drill.running` with this `id`. An interrupted drill is repeated only once, because the drill itself may be what
 * kills its member.
 */
export function planDrill(stored: BackupSchedule, id: string, nowMs: number): BackupScheduleStatus {
  const { spec, status = {} } = stored;
  const { running, ...drill } = status.drill ?? {};
  if (running?.repeated === true) {
    const message = 'it was interrupted twice: its member stopped, or another took over';
    return reportDrill(stored, running, { state: 'Failed', message }, nowMs);
  }
  const { run = drill.request, schedule } = spec.drill ?? {};
  const isScheduled = schedule !== undefined && Date.parse(drill.nextRunAt ?? '') <= nowMs;
  const isDue = run !== drill.request || (spec.suspend !== true && (running !== undefined || isScheduled));
  // A drill waits for the running backup, which may prune the newest one.
  if (isDue && status.running !== undefined) return status;
  const next: DrillStatus = { ...drill, nextRunAt: findNextRun(stored, nowMs) };
  if (isDue) {
    next.request = run;
    next.running = { id, startedAt: formatTimestamp(nowMs), ...(running && { repeated: true }) };
  }
  return spec.drill === undefined && status.drill === undefined ? status : { ...status, drill: next };
}

/** Returns the status after a drill. */
export function reportDrill(
  stored: BackupSchedule,
  { startedAt }: RunningDrill,
  outcome: DrillOutcome,
  nowMs: number,
): BackupScheduleStatus {
  const status = structuredClone(stored.status ?? {});
  const { running: _ended, ...drill } = status.drill ?? {};
  const durationSeconds = Math.max(0, Math.round((nowMs - Date.parse(startedAt)) / 1_000));
  const lastRun = {
    startedAt,
    durationSeconds,
    ...('results' in outcome ? summarize(outcome.results, durationSeconds) : outcome),
  };
  const cursor = 'results' in outcome ? outcome.cursor : drill.cursor;
  status.drill = { ...drill, cursor, lastRun, nextRunAt: findNextRun(stored, nowMs) };
  const { state, message } = lastRun;
  const verdict = ({ Passed: 'True', Failed: 'False', Skipped: 'Unknown' } as const)[state];
  reportCondition(
    stored.metadata,
    status,
    restorableCondition,
    { status: verdict, reason: state, message },
    nowMs,
  );
  return status;
}

/**
 * Returns the instances to test, which are those that failed the last drill and the next ones in round-robin order, and
 * the cursor for the following drill.
 */
export function chooseInstancesToDrill(
  candidates: readonly DrillCandidate[],
  { spec, status }: BackupSchedule,
): { readonly sample: readonly DrillCandidate[]; readonly cursor: string | undefined } {
  const { cursor = '', lastRun } = status?.drill ?? {};
  const sorted = candidates.toSorted((a, b) => compareText(formatKey(a), formatKey(b)));
  // Instances that failed are tested again. Otherwise the success of other instances would clear the alert.
  const failed = new Set(lastRun?.instances?.filter(({ passed }) => !passed).map(formatKey));
  const retested = sorted.filter((one) => failed.has(formatKey(one))).slice(0, maxRetested);
  const isLater = (one: DrillCandidate): boolean => compareText(formatKey(one), cursor) > 0;
  const rotated = [...sorted.filter(isLater), ...sorted.filter((one) => !isLater(one))]
    .filter((one) => !retested.includes(one))
    .slice(0, spec.drill?.sample ?? 1);
  const last = rotated.at(-1);
  return { sample: [...retested, ...rotated], cursor: last === undefined ? cursor : formatKey(last) };
}

/** Returns the ID of the newest backup that has disks, even if it is partial. */
export function findNewestBackup({ status }: BackupSchedule): string | undefined {
  return status?.lastRun?.state === 'Partial' ? status.lastRun.id : status?.lastComplete?.id;
}

function summarize(
  results: readonly InstanceResult[],
  durationSeconds: number,
): Pick<LastDrill, 'instances' | 'message' | 'state'> {
  const instances = [...results];
  const failed = results.filter(({ passed }) => !passed);
  const [first] = failed;
  if (first === undefined) {
    const message = `${results.length} of ${results.length} instances of ${results[0]?.backup ?? ''} passed in ${durationSeconds} s`;
    return { state: 'Passed', message, instances };
  }
  const message = `${failed.length} of ${results.length} instances of ${first.backup} failed in ${durationSeconds} s; ${formatKey(first)}: ${withoutTenantText(first.message)}`;
  return { state: 'Failed', message, instances };
}

function findNextRun({ metadata, spec }: BackupSchedule, nowMs: number): string | undefined {
  const { schedule = '' } = spec.drill ?? {};
  if (schedule === '' || spec.suspend === true) return undefined;
  // Drills have their own seed. With the seed of the backups, "@daily" would start a drill and a backup in the same minute.
  const dueMs = findScheduledTimeMs(parseSchedule(schedule, `${metadata.uid ?? ''} drill`), nowMs, 1);
  return dueMs === undefined ? undefined : formatTimestamp(dueMs);
}
