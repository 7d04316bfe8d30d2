import { findCondition, type ConditionText } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Replicator, ReplicatorStatus } from '../../api/generated/replicator.ts';
import type { Transfer } from '../../api/generated/transfer.ts';

const minuteMs = 60_000;
// The time allowed for the copy itself, before a replicator counts as lagging.
const allowanceMs = 5 * minuteMs;

export interface RunReport {
  readonly lastRunStatus: NonNullable<ReplicatorStatus['lastRunStatus']>;
  readonly ready: ConditionText;
}

export function reportRun({ run }: ReplicatorStatus, transfers: readonly Transfer[]): RunReport {
  if (run === undefined)
    return {
      lastRunStatus: 'Pending',
      ready: { status: 'True', reason: 'Pending', message: 'it has not run yet' },
    };
  if (run.refusal !== undefined) return failed('Refused', run.refusal);
  const own = transfers.filter(({ spec }) => spec.request === run.id);
  const troubles = own.flatMap(({ spec, status }) => {
    const ready = findCondition(status, 'Ready');
    const isFailed = status?.request === run.id && status.failure !== undefined;
    return isFailed || ready?.reason === 'Retrying' ? [`${spec.of.name}: ${ready?.message ?? ''}`] : [];
  });
  const { count = 0 } = run;
  const done = own.filter(({ status }) => status?.request === run.id && status.phase === 'Completed').length;
  const ended = own.filter(({ status }) => status?.request === run.id && status.phase === 'Failed').length;
  const [trouble] = troubles;
  if (trouble !== undefined && done + Math.max(ended, troubles.length) >= count)
    return failed('Failed', `${troubles.length} of ${count} not copied; ${trouble}`);
  if (done >= count)
    return { lastRunStatus: 'Completed', ready: { status: 'True', reason: 'Completed', message: '' } };
  const active = own.find(({ status }) => status?.request === run.id && status.phase === 'Copying');
  const detail = findCondition(active?.status, 'Ready')?.message;
  return {
    lastRunStatus: 'Running',
    ready: {
      status: 'False',
      reason: 'Running',
      message: `${done} of ${count} copied${detail ? `; ${detail}` : ''}`,
    },
  };
}

function failed(reason: string, message: string): RunReport {
  return { lastRunStatus: 'Failed', ready: { status: 'False', reason, message, isStalled: true } };
}

/** Returns the time of the oldest copy, or undefined if any transfer has no copy yet. */
export function findOldestCopy(transfers: readonly Transfer[]): string | undefined {
  const times = transfers.map(({ status }) => status?.copiedAt ?? '');
  return times.toSorted()[0] || undefined;
}

/** Tolerates one failed or slow run before it warns. `earlierDueMs` is the second to last time that a run was due. */
export function evaluateLag(
  { metadata, spec: { maxLagSeconds } }: Replicator,
  transfers: readonly Transfer[],
  { nowMs, earlierDueMs }: { readonly nowMs: number; readonly earlierDueMs: number | undefined },
): ConditionText {
  const leastMs =
    maxLagSeconds === undefined ? (earlierDueMs ?? -Infinity) - allowanceMs : nowMs - maxLagSeconds * 1_000;
  // An object that has never been copied lags since its Transfer was created.
  const ages = transfers.map(({ metadata: { creationTimestamp }, spec, status }) => ({
    since: status?.copiedAt ?? creationTimestamp ?? '',
    name: spec.of.name,
  }));
  const late = ages
    .filter(({ since }) => Date.parse(since) < leastMs)
    .toSorted((a, b) => (a.since < b.since ? -1 : 1));
  const [oldest] = late;
  if (oldest !== undefined) {
    const message = `${late.length} of ${ages.length} copies are too old: nothing of ${oldest.name} has been copied since ${oldest.since}`;
    return { status: 'False', reason: 'Lagging', message };
  }
  return ages.length === 0 && Date.parse(metadata.creationTimestamp ?? '') < leastMs
    ? { status: 'Unknown', reason: 'NoCopies', message: 'it has copied nothing' }
    : { status: 'True', reason: 'Fresh', message: '' };
}

/** The disk of an instance that has been stopped since before its copy fits any state of a volume. */
export function findIncompleteCopyCondition(
  transfers: readonly Transfer[],
  getInstance: (name: string) => Instance | undefined,
): ConditionText | undefined {
  const found = transfers.find(
    ({ spec, status }) =>
      status?.capture?.missingVolumes !== undefined &&
      hasRunSince(getInstance(spec.of.name), status.copiedAt),
  );
  if (found === undefined) return undefined;
  const [volume = ''] = found.status?.capture?.missingVolumes ?? [];
  const message = `${found.spec.of.name} was not copied at the same instant as its volume ${volume}, which is shared or on another member`;
  return { status: 'False', reason: 'Incomplete', message };
}

function hasRunSince(instance: Instance | undefined, at = ''): boolean {
  const running = findCondition(instance?.status, 'Running');
  return running?.status === 'True' || Date.parse(running?.lastTransitionTime ?? '') >= Date.parse(at);
}
