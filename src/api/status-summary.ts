import type { Event } from './builtin.ts';
import { isMemberFailing, isWaitingForHost, memberStateOf } from './cluster/member-state.ts';
import { findCondition, isTrue, clockCondition, degradedCondition } from './conditions.ts';
import { createdExpiredReason, isKeptExpired } from './declared/expired.ts';
import type { Instance } from './generated/instance.ts';
import type { Member } from './generated/member.ts';
import type { Network } from './generated/network.ts';
import type { StorageVolume } from './generated/storage-volume.ts';
import {
  describeMissingProtection,
  findMissingProtection,
  isProtectionUnderWay,
} from './healing/missing-protection.ts';
import { straysOf } from './healing/strays.ts';
import { musterApiVersion, type Condition, type KubernetesObject } from './meta.ts';
import { listNetworkProblems } from './network/network-problems.ts';
import { cannotMoveReason, describeMove } from './placement/move.ts';
import { overSizeCondition } from './storage/disk-space.ts';
import { isJsonObject, valueAt, asText } from '../base/json-object.ts';
import { memoize } from '../base/memoize.ts';
import {
  describeTampering,
  isOverdue,
  explainInactiveSchedule,
  findObjectLockProblem,
} from './cluster/backup.ts';
import { contestedCondition, progressingReason } from './cluster/git.ts';
import { suspendedByRestoreCondition } from './cluster/restored-repository.ts';
import { failingSettingConditions, settingsCondition } from './cluster/settings-applied.ts';
import type { BackupSchedule } from './generated/backup-schedule.ts';
import { confineError } from '../base/confine-error.ts';

/** The five status colours. `busy` ends by itself; `warn` and `bad` need user action. */
export type StatusTone = 'bad' | 'busy' | 'good' | 'idle' | 'warn';

/** An object's status, as one word and a reason. */
export interface StatusSummary {
  readonly tone: StatusTone;
  /** Empty where the kind reports nothing. */
  readonly word: string;
  readonly reason?: string | undefined;
}

/** Conditions besides `Ready` that indicate a working object which needs attention. */
const warnings = ['Healthy', 'Fresh', 'Compliant', 'Restorable', 'Satisfied', 'Survivable'];

/** The conditions of a Member that need attention, with the status that says so. */
const memberWarnings: Readonly<Record<string, Condition['status']>> = {
  DiskPressure: 'True',
  Listening: 'False',
  VirtualAddress: 'False',
  ...Object.fromEntries(failingSettingConditions.map((type) => [type, 'False'])),
  [clockCondition]: 'False',
};
/** The reasons of work that shows its progress, and takes as long as its data needs. */
const longWork = ['Importing', 'Moving', 'Preparing'];
const settlingMs = 30_000;

export const statusSummaryOf = memoize((object: KubernetesObject): StatusSummary => {
  const standing = confineError<StatusSummary>(
    object,
    // oxlint-disable-next-line muster/no-system-time -- only clients call this, and the page has no Clock
    () => withRepositoryState(object, summarizeStatus(object, Date.now())),
    (reason) => ({ tone: 'bad', word: 'Unreadable', reason }),
  );
  if (object.metadata.deletionTimestamp === undefined) return standing;
  const conditions = listConditions(object);
  const held = conditions.find(({ type, status }) => type === 'InUse' && status === 'True');
  return {
    tone: standing.tone === 'bad' ? 'bad' : 'busy',
    word: 'Deleting',
    reason: held?.message ?? standing.reason,
  };
});

/** A suspended repository is `Ready`, and a held one `Stalled`, but neither word tells a user what to do. */
function withRepositoryState(object: KubernetesObject, summary: StatusSummary): StatusSummary {
  if (object.apiVersion !== musterApiVersion || object.kind !== 'GitRepository') return summary;
  if (valueAt(object, ['spec', 'suspend']) === true)
    return { ...summary, word: 'Suspended', tone: summary.tone === 'good' ? 'idle' : summary.tone };
  return valueAt(object, ['status', 'held']) === undefined ? summary : { ...summary, word: 'Held' };
}

/** The one definition of a problem, for `muster doctor` and the page: an object that needs attention, or stays not ready. */
export function isProblem(object: KubernetesObject, nowMs: number): boolean {
  const { tone } = statusSummaryOf(object);
  if (tone !== 'busy') return tone === 'bad' || tone === 'warn';
  const missing = object.kind === 'Instance' ? findMissingProtection(object) : undefined;
  const ready = findCondition({ conditions: listConditions(object) }, 'Ready');
  if (missing !== undefined && ready?.status === 'True')
    return nowMs - Date.parse(missing.lastTransitionTime) >= settlingMs;
  return (
    ready?.status === 'False' &&
    !mayStayUnready(object, ready) &&
    nowMs - Date.parse(ready.lastTransitionTime) >= settlingMs
  );
}

function mayStayUnready(object: KubernetesObject, { reason }: Condition): boolean {
  if (valueAt(object, ['spec', 'suspend']) === true || longWork.includes(reason)) return true;
  // A volume waits for its first instance, and a replicator is not ready during each run.
  if (object.kind === 'StorageVolume') return valueAt(object, ['status', 'member']) === undefined;
  return object.kind === 'Replicator' && valueAt(object, ['status', 'lastRunStatus']) !== 'Failed';
}

/** Tolerates any shape, because a user-defined kind may have anything in this field. */
export function listConditions(object: KubernetesObject): Condition[] {
  const found = valueAt(object, ['status', 'conditions']);
  return (Array.isArray(found) ? found : []).filter(isJsonObject).map((one) => ({
    type: asText(one['type']),
    status: one['status'] === 'True' || one['status'] === 'False' ? one['status'] : 'Unknown',
    reason: asText(one['reason']),
    message: asText(one['message']),
    lastTransitionTime: asText(one['lastTransitionTime']),
  }));
}

/** Unlike `statusSummaryOf`, it does not look at a deletion. */
export function summarizeStatus(object: KubernetesObject, nowMs: number): StatusSummary {
  const kind = [musterApiVersion, 'v1'].includes(object.apiVersion) ? object.kind : '';
  if (kind === 'Instance') return evaluateInstance(object as Instance); // `kind` was checked
  if (kind === 'Member') return evaluateMember(object as Member); // `kind` was checked
  if (kind === 'Network') return evaluateNetwork(object as Network); // `kind` was checked
  if (kind === 'BackupSchedule') return evaluateSchedule(object as BackupSchedule, nowMs); // `kind` was checked
  if (kind === 'StorageVolume') return evaluateVolume(object as StorageVolume); // `kind` was checked
  if (kind !== 'Event') return evaluateConditions(listConditions(object));
  const { type, reason = '' } = object as Event; // `kind` was checked
  return { tone: type === 'Warning' ? 'warn' : 'idle', word: reason };
}

function evaluateConditions(conditions: Condition[]): StatusSummary {
  const ready = findCondition({ conditions }, 'Ready');
  const stalled = findCondition({ conditions }, 'Stalled');
  const contested = findCondition({ conditions }, contestedCondition);
  if (contested?.status === 'True' && ready?.reason === contestedCondition)
    return { tone: 'warn', word: contestedCondition, reason: ready.message };
  const restored = findCondition({ conditions }, suspendedByRestoreCondition);
  if (restored?.status === 'True') return { tone: 'warn', word: 'Suspended', reason: restored.message };
  if (ready?.reason === createdExpiredReason) return { tone: 'idle', word: 'Expired', reason: ready.message };
  if (stalled?.status === 'True') return { tone: 'bad', word: 'Stalled', reason: stalled.message };
  if (ready !== undefined && ready.status !== 'True')
    return { tone: ready.status === 'False' ? 'busy' : 'warn', word: 'Not ready', reason: ready.message };
  const settings = findCondition({ conditions }, settingsCondition);
  if (settings?.status === 'False') return { tone: 'warn', word: 'Not applied', reason: settings.message };
  const warning = conditions.find(({ type, status }) => warnings.includes(type) && status === 'False');
  if (warning?.reason === progressingReason)
    return { tone: 'busy', word: progressingReason, reason: warning.message };
  if (warning !== undefined)
    return { tone: 'warn', word: `Not ${warning.type.toLowerCase()}`, reason: warning.message };
  return ready === undefined ? { tone: 'idle', word: '' } : { tone: 'good', word: 'Ready' };
}

function evaluateInstance(instance: Instance): StatusSummary {
  const { state: word = 'Pending', move, conditions = [] } = instance.status ?? {};
  const { tone, reason } = evaluateConditions(conditions);
  if (isKeptExpired(instance)) return { tone: 'idle', word: 'Expired', reason };
  if (word === 'Error' || word === 'Unknown' || tone === 'bad') return { tone: 'bad', word, reason };
  const moveFailure = findMoveFailure(instance);
  const trouble =
    moveFailure ??
    (findCondition(instance.status, overSizeCondition) ?? findCondition(instance.status, degradedCondition))
      ?.message;
  if (trouble !== undefined) return { tone: 'warn', word, reason: trouble };
  if (move !== undefined) return { tone: 'busy', word, reason: describeMove(move) };
  if (isUnplaceable(instance)) return { tone: 'warn', word, reason };
  if (tone !== 'good') return { tone: tone === 'idle' ? 'busy' : tone, word, reason };
  const missing = findMissingProtection(instance);
  if (missing !== undefined)
    return {
      tone: isProtectionUnderWay(instance) ? 'busy' : 'warn',
      word,
      reason: describeMissingProtection(missing),
    };
  const waiting = findRestartReason(instance);
  if (waiting !== undefined) return { tone: 'warn', word, reason: waiting };
  return { tone: word === 'Running' ? 'good' : 'idle', word };
}

function evaluateVolume(volume: StorageVolume): StatusSummary {
  const summary = evaluateConditions(listConditions(volume));
  const trouble = findCondition(volume.status, overSizeCondition) ?? findMissingProtection(volume);
  return summary.tone === 'good' && trouble !== undefined
    ? { ...summary, tone: 'warn', reason: trouble.message }
    : summary;
}

/** The instance stays Ready while its move fails. The failure is also reported during each retry, so that it does not flap. */
function findMoveFailure({ metadata, status = {} }: Instance): string | undefined {
  const { move, lastMove } = status;
  if (move === undefined) {
    const placed = findCondition(status, 'Placed');
    return placed?.reason === cannotMoveReason ? placed.message : undefined;
  }
  const isRetry =
    lastMove?.result === 'Failed' && lastMove.to === move.to && lastMove.generation === metadata.generation;
  return isRetry
    ? `${describeMove(move)}; the last attempt failed: ${lastMove.message ?? 'no reason reported'}`
    : undefined;
}

/**
 * Whether no member can take the instance. The cluster keeps retrying and so does not report `Stalled`, but missing
 * capacity needs user action.
 */
function isUnplaceable({ status }: Instance): boolean {
  return status?.placement !== undefined && status.member === undefined;
}

/** Describes the changes that take effect only after a restart or a rebuild. */
export function findRestartReason({ status }: Instance): string | undefined {
  const { reason = '', message } = findCondition(status, 'Prepared') ?? {};
  return ['NotAppliedByRestart', 'RestartNeeded'].includes(reason) ? message : undefined;
}

/** A backup that has failed is not retried until its next run, so it needs attention at once. */
function evaluateSchedule(schedule: BackupSchedule, nowMs: number): StatusSummary {
  const tampering = describeTampering(schedule);
  if (tampering !== undefined) return { tone: 'bad', word: 'Tampered', reason: tampering };
  const { lastRun } = schedule.status ?? {};
  if (lastRun !== undefined && lastRun.state !== 'Complete')
    return {
      tone: lastRun.state === 'Partial' ? 'warn' : 'bad',
      word: lastRun.state,
      reason: lastRun.message,
    };
  const { problem } = schedule.status?.destination ?? {};
  if (problem !== undefined) return { tone: 'bad', word: 'Missing', reason: problem };
  if (isOverdue(schedule, nowMs))
    return {
      tone: 'bad',
      word: 'Overdue',
      reason: 'two scheduled runs have passed without a complete backup',
    };
  const gap = findObjectLockProblem(schedule, nowMs);
  if (gap !== undefined) return { tone: 'bad', word: 'Unlocked', reason: gap };
  const standing = evaluateConditions(listConditions(schedule));
  const reason = explainInactiveSchedule(schedule);
  return standing.tone === 'good' && reason !== undefined
    ? { tone: 'idle', word: 'Unscheduled', reason }
    : standing;
}

function evaluateMember({ status }: Member): StatusSummary {
  const { state: word, message: reason } = memberStateOf({ status });
  if (isMemberFailing({ status }) || isTrue(status, 'Stalled')) return { tone: 'bad', word, reason };
  if (isWaitingForHost({ status })) return { tone: 'idle', word, reason };
  if (word === 'Evacuated') return { tone: 'idle', word };
  if (word !== 'Online') return { tone: 'busy', word, reason };
  if (straysOf({ status }).length > 0)
    return { tone: 'warn', word, reason: 'the host has orphaned instances or volumes' };
  const warning = status?.conditions?.find(
    (one) => memberWarnings[one.type] === one.status || [contestedCondition, 'Disputed'].includes(one.reason),
  );
  return warning === undefined ? { tone: 'good', word } : { tone: 'warn', word, reason: warning.message };
}

function evaluateNetwork(network: Network): StatusSummary {
  const standing = evaluateConditions(listConditions(network));
  const [trouble] = listNetworkProblems(network);
  return standing.tone === 'good' && trouble !== undefined
    ? { ...standing, tone: 'warn', reason: `on ${trouble.member} ${trouble.what}` }
    : standing;
}
