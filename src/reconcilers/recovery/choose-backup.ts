import { findInconsistency } from '../../api/capture/consistency.ts';
import { sortNewestFirst, type RestorePointItem } from '../../api/cluster/restore-point.ts';
import type { BackupSchedule } from '../../api/generated/backup-schedule.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { MaintenanceReviewStatus } from '../../api/generated/maintenance-review.ts';
import type { Member } from '../../api/generated/member.ts';
import type { RestorePoint } from '../../api/generated/restore-point.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { isMemberOffline } from '../../api/healing/is-member-offline.ts';
import { identityOf } from '../../api/identity.ts';
import { findCopyProblem, type CopyState } from './find-copy-problem.ts';

export type BackupVerdict = NonNullable<NonNullable<MaintenanceReviewStatus['instances']>[number]['backup']>;

interface IndexedBackup {
  readonly point: RestorePoint;
  readonly schedule: BackupSchedule;
  readonly find: (object: Instance | StorageVolume) => RestorePointItem | undefined;
}

/** The backups of each namespace, newest first. */
export type BackupIndex = ReadonlyMap<string, readonly IndexedBackup[]>;

export interface BackupFacts {
  /** All volumes of the instance that have a disk. */
  readonly volumes: readonly StorageVolume[];
  readonly getMember: (name: string) => Member | undefined;
  readonly nowMs: number;
}

/** A member lists its destinations every hour. The backups in a bucket still count for a while after that member has failed. */
const seenValidMs = 24 * 3_600_000;

export function indexBackups(
  points: readonly RestorePoint[],
  schedules: readonly BackupSchedule[],
): BackupIndex {
  const byName = new Map(schedules.map((one) => [one.metadata.name, one]));
  const backups = sortNewestFirst(points).flatMap((point): readonly IndexedBackup[] => {
    const schedule = byName.get(point.spec.schedule);
    // An item has no identity if it is missing, or of an earlier release.
    const items = new Map(
      point.spec.items.map((one) => [`${one.kind} ${one.identity ?? `named ${one.name}`}`, one]),
    );
    const find: IndexedBackup['find'] = ({ kind, metadata }) =>
      items.get(`${kind} ${identityOf(metadata)}`) ??
      (Date.parse(metadata.creationTimestamp ?? '') > Date.parse(point.spec.takenAt)
        ? undefined
        : items.get(`${kind} named ${metadata.name}`));
    return schedule === undefined ? [] : [{ point, schedule, find }];
  });
  return Map.groupBy(backups, ({ point }) => point.metadata.namespace ?? '');
}

/** Returns the newest backup that brings the instance back after the loss of these members. */
export function chooseBackup(
  instance: Instance,
  backups: BackupIndex,
  facts: BackupFacts,
  lost: ReadonlySet<string>,
): BackupVerdict {
  const passedOver: { problem?: string } = {};
  for (const backup of backups.get(instance.metadata.namespace ?? '') ?? []) {
    if (backup.find(instance) === undefined) continue;
    const { metadata, spec } = backup.point;
    const cause = findProblem(instance, backup, facts, lost);
    if (cause === undefined) return { id: metadata.name, takenAt: spec.takenAt, ...passedOver };
    passedOver.problem ??= `backup ${metadata.name} does not count: ${cause}`;
  }
  return passedOver;
}

function findProblem(
  instance: Instance,
  { find, schedule }: IndexedBackup,
  facts: BackupFacts,
  lost: ReadonlySet<string>,
): string | undefined {
  const isSaved = (one: Instance | StorageVolume): boolean =>
    find(one) !== undefined && find(one)?.missing !== true;
  if (!isSaved(instance)) return 'it lacks the root disk';
  const lackingVolume = facts.volumes.find((one) => !isSaved(one))?.metadata.name;
  const problem = findCopyProblem({ lackingVolume, ...describeDestination(schedule, facts) }, lost);
  const isTorn = [instance, ...facts.volumes].some(
    (one) => findInconsistency(find(one)?.capture) !== undefined,
  );
  return problem?.cause ?? (isTorn ? 'it may be torn' : undefined);
}

function describeDestination(
  { spec: { member = '', to }, status }: BackupSchedule,
  { getMember, nowMs }: BackupFacts,
): Pick<CopyState, 'doubt' | 'host'> {
  // A member of release 0.5.0 does not report on the destination.
  const { destination } = status ?? {};
  const host = (destination?.remote ?? !to.startsWith('/')) ? undefined : member;
  if (host !== undefined && (getMember(host) === undefined || isMemberOffline(getMember(host))))
    return { host, doubt: `it is on member ${host}, which is offline` };
  const isSeen = destination === undefined || nowMs - Date.parse(destination.seenAt ?? '') <= seenValidMs;
  const cause = destination?.problem === undefined ? '' : ` (${destination.problem})`;
  return { host, doubt: isSeen ? undefined : `member ${member} has not seen it recently${cause}` };
}
