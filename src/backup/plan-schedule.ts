import { explainInactiveSchedule } from '../api/cluster/backup.ts';
import { findCondition, type ConditionText } from '../api/conditions.ts';
import { humanizeBytes } from '../api/formats/quantity.ts';
import { findScheduledTimeMs, parseSchedule } from '../api/formats/schedule.ts';
import { formatTimestamp } from '../api/formats/timestamp.ts';
import type { BackupSchedule, BackupScheduleStatus } from '../api/generated/backup-schedule.ts';
import { readyCondition, reportCondition } from '../api/report-condition.ts';
import { withoutTenantText } from '../api/tenant-text.ts';
import { mebibyte } from '../base/sizes.ts';
import { listMissingBackupItems, type BackupHeader } from './backup-index.ts';
import type { LockStatus } from './lock/lock-backups.ts';
import type { CompletedBackup } from './take-backup.ts';

type Running = NonNullable<BackupScheduleStatus['running']>;

export interface FinishedRun extends CompletedBackup {
  /** Present if the schedule locks its backups. */
  readonly lock?: Error | (LockStatus & { readonly to: string });
  /** What someone else has done to the locked backups. */
  readonly tampering?: string | undefined;
}

/** What keeps a schedule from working, whatever its last run did. */
export type ScheduleProblem = Omit<ConditionText, 'status'>;

const maxNamed = 20;
const dayMs = 86_400_000;

/**
 * Returns the status of a schedule for which no backup is running on this member. If a backup is to start, the status
 * has `running` with this `id`. One run makes up for all missed times.
 */
export function planSchedule(
  stored: BackupSchedule,
  id: string,
  nowMs: number,
  problem?: ScheduleProblem,
): BackupScheduleStatus {
  const { spec } = stored;
  const { running, ...status } = structuredClone(stored.status ?? {});
  // An interrupted backup is repeated only once, because the backup itself may be what kills its member.
  const isRepeated = running !== undefined && status.lastRun?.state !== 'Interrupted';
  if (running !== undefined)
    status.lastRun = endRun(running, 'Interrupted', 'its member stopped, or another took over', nowMs);
  const isDue = spec.suspend !== true && (isRepeated || Date.parse(status.nextRunAt ?? '') <= nowMs);
  if (!isDue && (spec.run ?? status.request) === status.request)
    return complete(stored, status, nowMs, problem);
  const begun = { id, startedAt: formatTimestamp(nowMs), message: 'the store' };
  return complete(stored, { ...status, request: spec.run, running: begun }, nowMs, problem);
}

/** A schedule that was reconciled before formats were recorded stays Full until its spec says otherwise. */
export function chooseFormat({ spec, status }: BackupSchedule): NonNullable<BackupScheduleStatus['format']> {
  return (
    spec.format ??
    status?.format ??
    (findCondition(status, readyCondition) === undefined ? 'Incremental' : 'Full')
  );
}

/** Returns the status after a run, with its backup or its failure. */
export function buildStatusAfterRun(
  stored: BackupSchedule,
  running: Running,
  outcome: FinishedRun | { readonly failure: string },
  nowMs: number,
): BackupScheduleStatus {
  const { running: _ended, ...status } = structuredClone(stored.status ?? {});
  if ('failure' in outcome) {
    status.lastRun = endRun(running, 'Failed', outcome.failure, nowMs);
    return complete(stored, status, nowMs);
  }
  const {
    label: { sizeBytes = 0, addedBytes },
    index,
    lock,
  } = outcome;
  const missing = [
    ...(lock instanceof Error ? [`its lock: ${lock.message}`] : []),
    ...listMissingBackupItems(index),
  ];
  // The date is about the newest backup too, so it goes if that one is not locked.
  status.lockedUntil = lock instanceof Error ? undefined : lock?.lockedUntil;
  if (!(lock instanceof Error)) status.versionList = lock && { ...lock.versionList, to: lock.to };
  status.tampering = followTampering(stored, outcome, nowMs);
  const digest =
    status.versionList?.digest === undefined ? '' : `, with the list digest ${status.versionList.digest}`;
  const locked = status.lockedUntil === undefined ? '' : `; locked until ${status.lockedUntil}${digest}`;
  const added = addedBytes === undefined ? '' : `of which ${humanizeBytes(addedBytes)} were new, `;
  const held = `the store and ${index.items.length} disks and images, ${humanizeBytes(sizeBytes)}, ${added}read back and verified${locked}${describeReading(outcome)}`;
  if (missing.length === 0) {
    status.lastRun = endRun(running, 'Complete', held, nowMs);
    status.lastComplete = {
      id: running.id,
      startedAt: running.startedAt,
      verifiedAt: formatTimestamp(nowMs),
      sizeBytes,
      ...(addedBytes !== undefined && { addedBytes }),
    };
  } else {
    const message = `${missing.length} missing, starting with ${withoutTenantText(missing[0] ?? '')}; it contains ${held}`;
    status.lastRun = { ...endRun(running, 'Partial', message, nowMs), missing: missing.slice(0, maxNamed) };
  }
  return complete(stored, status, nowMs);
}

/** A finding stays for a lock period after its last sign, so that a later run does not hide it from an operator. */
function followTampering(
  { spec: { lockDays = 0 }, status }: BackupSchedule,
  { lock, tampering: message }: FinishedRun,
  nowMs: number,
): BackupScheduleStatus['tampering'] {
  const known = status?.tampering;
  const now = formatTimestamp(nowMs);
  if (message !== undefined) return { firstSeenAt: known?.firstSeenAt ?? now, lastSeenAt: now, message };
  const isOver = !(lock instanceof Error) && Date.parse(known?.lastSeenAt ?? '') + lockDays * dayMs <= nowMs;
  return isOver ? undefined : known;
}

function describeReading({ index, warning }: CompletedBackup): string {
  if (warning !== undefined) return `; warning: ${warning}`;
  const skippedBytes = index.items.reduce(
    (sum, { sizeBytes, restic }) => sum + sizeBytes - (restic?.pieces?.readBytes ?? sizeBytes),
    0,
  );
  return skippedBytes < mebibyte
    ? ''
    : `; ${humanizeBytes(skippedBytes)} of the disks were unchanged and not read`;
}

/**
 * Returns a schedule's status for a cluster restored from one of its backups. That backup's copy of the store was taken
 * mid-run, so it shows the run as in progress; this marks it as finished.
 */
export function buildStatusAfterRestore(
  { status = {} }: BackupSchedule,
  label: BackupHeader | undefined,
): BackupScheduleStatus {
  const { running, ...rest } = status;
  if (label === undefined || running?.id !== label.id || label.state === 'Unfinished') return status;
  const { id, startedAt } = running;
  const { state, sizeBytes = 0 } = label;
  // The backup's end time is not recorded, so its start time is used.
  const lastRun = endRun(running, state, 'this cluster was restored from it', Date.parse(startedAt));
  const lastComplete = { id, startedAt, verifiedAt: startedAt, sizeBytes };
  return { ...rest, lastRun, ...(state === 'Complete' && { lastComplete }) };
}

type LastRun = NonNullable<BackupScheduleStatus['lastRun']>;

function endRun(
  { id, startedAt }: Running,
  state: LastRun['state'],
  message: string,
  nowMs: number,
): LastRun {
  return { id, state, startedAt, endedAt: formatTimestamp(nowMs), message };
}

/** Returns the status with the progress of its run. It also answers an edit, which would otherwise wait for the run's end. */
export function buildStatusDuringRun(
  stored: BackupSchedule,
  running: BackupScheduleStatus['running'],
  nowMs: number,
): BackupScheduleStatus {
  const status = { ...structuredClone(stored.status), running };
  return status.observedGeneration === stored.metadata.generation ? status : complete(stored, status, nowMs);
}

/** Adds the fields that derive from the runs: the next run, the overdue time and `Ready`. */
function complete(
  { metadata, spec }: BackupSchedule,
  status: BackupScheduleStatus,
  nowMs: number,
  problem?: ScheduleProblem,
): BackupScheduleStatus {
  const { schedule = '', suspend = false } = spec;
  if ((status.versionList?.to ?? spec.to) !== spec.to) {
    status.lockedUntil = undefined;
    status.versionList = undefined;
    status.tampering = undefined;
  }
  const isDue = parseSchedule(schedule, metadata.uid ?? '');
  const after = (ms: number | undefined) =>
    ms === undefined || schedule === '' ? undefined : findScheduledTimeMs(isDue, ms, 1);
  const format = (ms: number | undefined) => (ms === undefined ? undefined : formatTimestamp(ms));
  status.nextRunAt = suspend ? undefined : format(after(nowMs));
  // The overdue time is set even for a suspended schedule, because its backups still age.
  status.overdueAt = format(
    after(after(Date.parse(status.lastComplete?.verifiedAt ?? metadata.creationTimestamp ?? ''))),
  );
  const ready: ConditionText =
    problem === undefined ? describeReady({ spec, status }) : { status: 'False', ...problem };
  reportCondition(metadata, status, readyCondition, ready, nowMs);
  return status;
}

function describeReady(schedule: Pick<BackupSchedule, 'spec' | 'status'>): ConditionText {
  const { lastRun } = schedule.status ?? {};
  const idle = explainInactiveSchedule(schedule);
  const note = idle === undefined ? '' : `; ${idle}`;
  if (lastRun === undefined)
    return { status: 'True', reason: 'Pending', message: `no backup has run yet${note}` };
  const { id, state, message } = lastRun;
  return {
    status: state === 'Complete' ? 'True' : 'False',
    reason: state,
    message: `${id}: ${message}${note}`,
  };
}
