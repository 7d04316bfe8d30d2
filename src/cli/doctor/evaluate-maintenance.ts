import { findShutdown } from '../../api/cluster/shutdown.ts';
import {
  describeEncryptionChoice,
  describeTampering,
  isOverdue,
  explainInactiveSchedule,
  findObjectLockProblem,
  lacksEncryptionChoice,
} from '../../api/cluster/backup.ts';
import { findUpgradeHold } from '../../api/cluster/upgrade-hold.ts';
import { needsRebootCondition } from '../../api/cluster/upgrade.ts';
import { findCondition } from '../../api/conditions.ts';
import type { BackupSchedule } from '../../api/generated/backup-schedule.ts';
import type { Cluster } from '../../api/generated/cluster.ts';
import type { Member } from '../../api/generated/member.ts';
import { bad, good, warning, type Finding } from './finding.ts';

/** Having no schedule is a valid choice, so it is reported without a warning. */
export function evaluateBackups(schedules: readonly BackupSchedule[], nowMs: number): readonly Finding[] {
  if (schedules.length > 0)
    return schedules.flatMap((one) => [
      evaluateSchedule(one, nowMs),
      ...evaluateKey(one),
      ...evaluateDrill(one),
      ...evaluateLock(one, nowMs),
    ]);
  return [good('backups', 'none are scheduled; create a schedule with "muster backup create"')];
}

function evaluateSchedule(schedule: BackupSchedule, nowMs: number): Finding {
  const {
    metadata: { name },
    spec,
    status: { lastComplete, lastRun } = {},
  } = schedule;
  const subject = `backup ${name}`;
  const tampering = describeTampering(schedule);
  if (tampering !== undefined)
    return bad(
      subject,
      tampering,
      `revoke the bucket's credentials, then check from outside the cluster: muster backup list ${spec.to}`,
    );
  const newest =
    lastComplete === undefined
      ? 'there is no complete backup'
      : `the newest complete backup is from ${lastComplete.startedAt}`;
  const { problem } = schedule.status?.destination ?? {};
  if (problem !== undefined)
    return bad(subject, problem, `muster backup list ${spec.to}, on member ${spec.member ?? ''}`);
  if (spec.suspend === true) return warning(subject, `suspended; ${newest}`, `muster backup resume ${name}`);
  const trouble =
    lastRun === undefined || lastRun.state === 'Complete' ? '' : `; ${lastRun.id}: ${lastRun.message}`;
  const help = `fix the problem, then run: muster backup run ${name}`;
  if (isOverdue(schedule, nowMs)) return bad(subject, `overdue: ${newest}${trouble}`, help);
  if (lastComplete === undefined && spec.schedule === undefined && trouble === '')
    return warning(subject, `${newest}, and it has no schedule`, `muster backup run ${name}`);
  const idle = schedule.status?.conditions && explainInactiveSchedule(schedule);
  return trouble === ''
    ? good(subject, idle === undefined ? newest : `${newest}; ${idle}`)
    : warning(subject, `${newest}${trouble}`, help);
}

function evaluateKey(schedule: BackupSchedule): readonly Finding[] {
  const { metadata, spec, status } = schedule;
  const subject = `backup ${metadata.name}`;
  const exposure = `anyone who can read ${spec.to} gets every Secret and the CA key`;
  if (lacksEncryptionChoice(schedule))
    return [bad(subject, `it has no key, so ${exposure}`, describeEncryptionChoice(metadata.name))];
  if (spec.encryption === 'None') return [good(subject, `spec.encryption is None, so ${exposure}`)];
  if (status?.unencryptedUntil === undefined) return [];
  const help = 'if others could read them, change the Secrets, and run: muster cluster rotate-authority';
  return [{ ...good(subject, `its backups from before ${status.unencryptedUntil} are not encrypted`), help }];
}

function evaluateLock(schedule: BackupSchedule, nowMs: number): readonly Finding[] {
  const { name } = schedule.metadata;
  const { lockedUntil } = schedule.status ?? {};
  const gap = findObjectLockProblem(schedule, nowMs);
  if (gap !== undefined)
    return [
      bad(
        `backup ${name}`,
        gap,
        `keep lockDays above the time between runs, fix any failure, then run: muster backup run ${name}`,
      ),
    ];
  return Date.parse(lockedUntil ?? '') > nowMs
    ? [good(`backup ${name}`, `locked until ${lockedUntil ?? ''}`)]
    : [];
}

function evaluateDrill({ metadata: { name }, status }: BackupSchedule): readonly Finding[] {
  const last = status?.drill?.lastRun;
  if (last === undefined) return [];
  const subject = `drill ${name}`;
  const message = `${last.startedAt}: ${last.message}`;
  const command = `muster backup drill ${name}`;
  if (last.state === 'Failed')
    return [bad(subject, message, `fix the problem, take a backup, then run: ${command}`)];
  return [last.state === 'Passed' ? good(subject, message) : warning(subject, message, command)];
}

/** A hold follows every upgrade, so it is not a warning, which would change the exit code. */
export function evaluateFeatureLevelHold(
  cluster: Cluster | undefined,
  members: readonly Member[],
): readonly Finding[] {
  const hold = findUpgradeHold(cluster, members);
  if (hold === undefined) return [];
  return [
    { ...good('upgrade', hold.message), help: hold.advice },
    ...hold.waiting.map((summary) => good('upgrade', `waiting for level ${hold.level}: ${summary}`)),
  ];
}

export function evaluateUpgrade(
  cluster: Cluster | undefined,
  members: readonly Member[],
): readonly Finding[] {
  const { state, message = '' } = cluster?.status?.upgrade ?? {};
  const reboots = members.flatMap(({ metadata: { name }, status }) => {
    const said = findCondition(status, needsRebootCondition);
    const help =
      status?.canUpdate === true
        ? 'muster cluster upgrade'
        : `muster cluster evacuate ${name}, and reboot it`;
    return said?.status === 'True'
      ? [warning(`member ${name}`, `needs a reboot: ${said.message}`, help)]
      : [];
  });
  const shutdown = findShutdown(cluster);
  if (shutdown !== undefined)
    return [
      warning('shutdown', shutdown.message, 'to start the instances: muster cluster shutdown --cancel'),
    ];
  if (state !== 'Paused') return reboots;
  return [
    warning('upgrade', `paused: ${message}`, 'fix the problem, then run: muster cluster upgrade'),
    ...reboots,
  ];
}
