// generated from crds/backup-schedule.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';
import type { BackupRestoreStatusByteProgress } from './backup-restore.ts';

/**
 * Backs up the cluster on a schedule: the store, instance disks, volumes and images. Backups contain every Secret and the CA key, so writing a schedule requires permission to get /muster/v1/backup. Deleting a schedule keeps its backups.
 */
export interface BackupSchedule {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: BackupScheduleSpec;
  status?: BackupScheduleStatus | undefined;
}
/**
 * The destination, schedule and retention.
 */
export interface BackupScheduleSpec {
  /**
   * An existing directory on spec.member, such as /mnt/backups, or an existing S3 bucket, as https://HOST/BUCKET or https://HOST/BUCKET/PREFIX.
   */
  to: string;
  /**
   * The Member that runs the backup. Required for a directory. Default: the leader. In an incremental backup, the other members write their own disks if they can reach the destination.
   */
  member?: string | undefined;
  /**
   * The region of the bucket. Default us-east-1.
   */
  region?: string | undefined;
  /**
   * A Secret in muster-system with the keys accessKeyId and secretAccessKey, for S3, and sessionToken if they are temporary. It is read at the start of each backup.
   */
  credentialsSecretName?: string | undefined;
  /**
   * A Secret in muster-system whose key "key" is an age identity, AGE-SECRET-KEY-1..., with which backups are encrypted. Keep a copy outside the cluster: backups cannot be restored without it. Required unless spec.encryption is None.
   */
  keySecretName?: string | undefined;
  /**
   * None writes backups without a key, so that anyone who can read the destination gets every Secret and the CA key. Default: backups are encrypted, and spec.keySecretName is required.
   */
  encryption?: 'None' | undefined;
  /**
   * The schedule in UTC: five cron fields, or @hourly, @daily, @weekly, @monthly; separate several with ", ". Default: only on request.
   */
  schedule?: string | undefined;
  /**
   * The number of complete backups to keep. Partial backups are counted separately, and never replace a complete one. Default 7, or 1 if keepDaily, keepWeekly or keepMonthly is set.
   */
  keep?: number | undefined;
  /**
   * Also keeps the newest backup of each of the last this many days that have one, in UTC.
   */
  keepDaily?: number | undefined;
  /**
   * Also keeps the newest backup of each of the last this many weeks that have one. Weeks start on Monday.
   */
  keepWeekly?: number | undefined;
  /**
   * Also keeps the newest backup of each of the last this many months that have one.
   */
  keepMonthly?: number | undefined;
  /**
   * After each run, locks all that the retained backups need for at least this many days, and up to a quarter longer, with S3 Object Lock in compliance mode. Nobody can shorten or remove a lock. Default: no locks.
   */
  lockDays?: number | undefined;
  /**
   * Incremental: backups share their data in a restic repository. Full: each backup has a file for each disk. The default is status.format. After a change, earlier backups stay readable until they expire.
   */
  format?: ('Incremental' | 'Full') | undefined;
  /**
   * Backs up only the disks and images in these namespaces. The store is always included. Default: all.
   *
   * @minItems 1
   * @maxItems 1000
   */
  namespaces?: string[] | undefined;
  selector?: BackupScheduleSelector | undefined;
  /**
   * Suspends the schedule. Backups can still be requested with spec.run. Default false.
   */
  suspend?: boolean | undefined;
  /**
   * Any string, such as the time. Each change starts a backup immediately.
   */
  run?: string | undefined;
  drill?: BackupScheduleDrill | undefined;
  /**
   * A free-form description.
   */
  description?: string | undefined;
}
/**
 * Backs up only the instances, volumes and images with these labels, and the volumes and images that those instances use. Default: all.
 */
export interface BackupScheduleSelector {
  /**
   * Labels that the objects must have.
   */
  matchLabels?:
    | {
        [k: string]: string;
      }
    | undefined;
  /**
   * Further requirements, all of which must match.
   *
   * @maxItems 20
   */
  matchExpressions?: BackupScheduleSelectorMatchExpression[] | undefined;
}
/**
 * One requirement.
 */
export interface BackupScheduleSelectorMatchExpression {
  /**
   * The label.
   */
  key: string;
  /**
   * How the label relates to the values.
   */
  operator: 'In' | 'NotIn' | 'Exists' | 'DoesNotExist';
  /**
   * For In and NotIn.
   *
   * @maxItems 50
   */
  values?: string[] | undefined;
}
/**
 * Tests the newest backup: restores some of its instances into a temporary namespace without a network, starts them, checks their readiness probes, and deletes them. The result is the condition Restorable.
 */
export interface BackupScheduleDrill {
  /**
   * When to run a drill, in the format of spec.schedule. Default: only on request.
   */
  schedule?: string | undefined;
  /**
   * The number of instances in each drill. They take turns in the order of their names. Instances that failed the last drill are tested in addition. Default 1.
   */
  sample?: number | undefined;
  /**
   * How long a restored instance may take to become ready. Default 300.
   */
  timeoutSeconds?: number | undefined;
  /**
   * Any string, such as the time. Each change starts a drill.
   */
  run?: string | undefined;
}
/**
 * What the member that writes the backups reports.
 */
export interface BackupScheduleStatus {
  /**
   * The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  /**
   * The format of the next backup. A new schedule is Incremental. One that was created below feature level 4 is Full until spec.format changes it.
   */
  format?: ('Incremental' | 'Full') | undefined;
  /**
   * When the schedule got its key. The cluster restores an unencrypted backup only if it is older, because anyone who can write to the destination could forge one. Absent once the last of them has expired.
   */
  unencryptedUntil?: string | undefined;
  /**
   * Internal. The member and directory that have got the file .muster-backups. A run fails if that file is missing later, as when a disk is not mounted.
   */
  markedDestination?: string | undefined;
  /**
   * When the next run is due, if that is within a year.
   */
  nextRunAt?: string | undefined;
  /**
   * When the newest complete backup becomes overdue: at the second scheduled run after it. Absent without a schedule.
   */
  overdueAt?: string | undefined;
  /**
   * When the first lock on the retained backups ends, as read back from the bucket. Absent unless the newest backup is locked.
   */
  lockedUntil?: string | undefined;
  versionList?: BackupScheduleStatusVersionList | undefined;
  tampering?: BackupScheduleStatusTampering | undefined;
  destination?: BackupScheduleStatusDestination | undefined;
  /**
   * The last spec.run that was handled.
   */
  request?: string | undefined;
  running?: BackupScheduleStatusRunning | undefined;
  lastRun?: BackupScheduleStatusLastRun | undefined;
  lastComplete?: BackupScheduleStatusLastComplete | undefined;
  drill?: BackupScheduleStatusDrill | undefined;
  /**
   * Ready is True if the last run, if any, produced a complete backup. Restorable is the result of the last drill, and absent before the first.
   */
  conditions?: Condition[] | undefined;
}
/**
 * The newest locked list of the object versions that the retained backups need.
 */
export interface BackupScheduleStatusVersionList {
  /**
   * The destination that has it.
   */
  to: string;
  /**
   * Its path in that destination.
   */
  path: string;
  /**
   * Its version in the bucket.
   */
  versionID: string;
  /**
   * Its SHA-256. Keep it outside the cluster, and pass it as --list-digest after a break-in.
   */
  digest?: string | undefined;
}
/**
 * Present if a run has found that someone else has deleted, overwritten or forged locked backups. It stays until the runs have found no sign for spec.lockDays, or spec.to changes.
 */
export interface BackupScheduleStatusTampering {
  /**
   * When a run first found a sign.
   */
  firstSeenAt: string;
  /**
   * When a run last found one.
   */
  lastSeenAt: string;
  /**
   * What that run found.
   */
  message: string;
}
/**
 * What the schedule's member found when it last listed the destination.
 */
export interface BackupScheduleStatusDestination {
  /**
   * When it listed the backups, renewed about every hour. Absent if the last attempt failed.
   */
  seenAt?: string | undefined;
  /**
   * True for a bucket, and for a directory on NFS, SMB or CephFS. Any other is lost with the member's host.
   */
  remote?: boolean | undefined;
  /**
   * Why the destination cannot be listed, or that the newest complete backup is no longer there.
   */
  problem?: string | undefined;
}
/**
 * The backup in progress.
 */
export interface BackupScheduleStatusRunning {
  /**
   * The name of the backup's directory.
   */
  id: string;
  /**
   * When it began.
   */
  startedAt: string;
  /**
   * The progress.
   */
  message?: string | undefined;
  byteProgress?: BackupScheduleStatusRunningByteProgress | undefined;
  items?: BackupScheduleStatusRunningItems | undefined;
}
/**
 * The progress in disks and images, once they are listed.
 */
export interface BackupScheduleStatusRunningItems {
  /**
   * How many are saved, or have failed.
   */
  done: number;
  /**
   * How many the backup covers.
   */
  total: number;
}
/**
 * The last finished run.
 */
export interface BackupScheduleStatusLastRun {
  /**
   * The name of the backup's directory.
   */
  id: string;
  /**
   * Complete: everything was written, read back and verified. Partial: the store was, but something else is missing. Failed: no backup was written. Interrupted: no backup was written, because the member stopped.
   */
  state: 'Complete' | 'Partial' | 'Failed' | 'Interrupted';
  /**
   * When it began.
   */
  startedAt: string;
  /**
   * When it ended.
   */
  endedAt: string;
  /**
   * What the backup contains, or what went wrong.
   */
  message: string;
  /**
   * The first 20 missing items, each with the reason. The backup itself lists all of them.
   */
  missing?: string[] | undefined;
}
/**
 * The newest complete backup.
 */
export interface BackupScheduleStatusLastComplete {
  /**
   * The name of the backup's directory.
   */
  id: string;
  /**
   * When it began, which is the point in time of its store.
   */
  startedAt: string;
  /**
   * When it was verified: all files that it wrote were read back with the right checksums, and the store was loaded into a new database.
   */
  verifiedAt: string;
  /**
   * Total size of its files, before deduplication and encryption.
   */
  sizeBytes: number;
  /**
   * For an incremental backup, how much it has added to the destination.
   */
  addedBytes?: number | undefined;
}
/**
 * The state of the drills.
 */
export interface BackupScheduleStatusDrill {
  /**
   * When the next drill is due, if that is within a year.
   */
  nextRunAt?: string | undefined;
  /**
   * The last spec.drill.run that was handled.
   */
  request?: string | undefined;
  /**
   * The NAMESPACE/NAME of the instance after which the next sample begins.
   */
  cursor?: string | undefined;
  running?: BackupScheduleStatusDrillRunning | undefined;
  lastRun?: BackupScheduleStatusDrillLastRun | undefined;
}
/**
 * The drill in progress.
 */
export interface BackupScheduleStatusDrillRunning {
  /**
   * Identifies this drill.
   */
  id: string;
  /**
   * When it began.
   */
  startedAt: string;
  /**
   * It repeats a drill that was interrupted. A second interruption is a failure.
   */
  repeated?: boolean | undefined;
  /**
   * The progress.
   */
  message?: string | undefined;
}
/**
 * The last finished drill.
 */
export interface BackupScheduleStatusDrillLastRun {
  /**
   * Skipped means that there was no backup, or no instance in it.
   */
  state: 'Passed' | 'Failed' | 'Skipped';
  /**
   * When it began.
   */
  startedAt: string;
  /**
   * How long the whole drill took.
   */
  durationSeconds: number;
  /**
   * A summary of the result.
   */
  message: string;
  /**
   * The instances that were tested.
   */
  instances?: BackupScheduleStatusDrillLastRunInstance[] | undefined;
}
/**
 * The result of one instance.
 */
export interface BackupScheduleStatusDrillLastRunInstance {
  /**
   * Its namespace in the backup.
   */
  namespace: string;
  /**
   * Its name.
   */
  name: string;
  /**
   * The ID of the backup from which it was restored.
   */
  backup: string;
  /**
   * Whether it was restored and became ready.
   */
  passed: boolean;
  /**
   * The time from the start of its restore until it was ready, or had failed.
   */
  durationSeconds: number;
  /**
   * What was checked, or what failed.
   */
  message: string;
}
export type BackupScheduleStatusRunningByteProgress = BackupRestoreStatusByteProgress;
