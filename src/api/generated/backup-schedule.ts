// generated from crds/backup-schedule.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * Has the cluster write backups of itself: the store, the disks of instances, volumes and images. They hold every Secret and the key of the authority, so it takes the right to get /muster/v1/backup. Its backups stay when it is deleted.
 */
export interface BackupSchedule {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: BackupScheduleSpec;
  status?: BackupScheduleStatus | undefined;
}
/**
 * Where to, when, and how many.
 */
export interface BackupScheduleSpec {
  /**
   * A directory that exists on spec.member, such as /mnt/backups, or a bucket of S3 that exists, as https://HOST/BUCKET or https://HOST/BUCKET/FOLDER.
   */
  to: string;
  /**
   * The Member that collects the disks and writes them. A directory needs one. Default: whichever leads.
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
   * A Secret in muster-system whose key "key" is an identity of age, AGE-SECRET-KEY-1..., to which everything is encrypted. Keep a copy outside of the cluster: there is no restore without it. Default: no encryption.
   */
  keySecretName?: string | undefined;
  /**
   * When it runs, in UTC: five fields as cron has them, or @hourly, @daily, @weekly, @monthly; several separated by ", ". Default only by hand.
   */
  schedule?: string | undefined;
  /**
   * How many complete backups stay. Partial ones are counted apart, and never take the place of a complete one. Default 7.
   */
  keep?: number | undefined;
  /**
   * Whether the schedule rests. A run by hand still happens. Default false.
   */
  suspend?: boolean | undefined;
  /**
   * Any text, such as the time. Whenever it changes, a backup is made at once.
   */
  run?: string | undefined;
  /**
   * A note for people.
   */
  description?: string | undefined;
}
/**
 * What the member that writes the backups reports.
 */
export interface BackupScheduleStatus {
  /**
   * The metadata.generation that this was worked out for; -1 until it was looked at for the first time. Older than the object's means that the status is not about what the spec says now.
   */
  observedGeneration?: number | undefined;
  /**
   * When the next run is due, if that is within a year.
   */
  nextRunAt?: string | undefined;
  /**
   * From when on the newest complete backup is too old: the second run that is due after it. Absent without a schedule.
   */
  overdueAt?: string | undefined;
  /**
   * The spec.run that was last taken up.
   */
  request?: string | undefined;
  running?: BackupScheduleStatusRunning | undefined;
  lastRun?: BackupScheduleStatusLastRun | undefined;
  lastComplete?: BackupScheduleStatusLastComplete | undefined;
  /**
   * Ready: its last run, if any, has made a complete backup.
   */
  conditions?: Condition[] | undefined;
}
/**
 * The backup that is being written.
 */
export interface BackupScheduleStatusRunning {
  /**
   * The name of its folder.
   */
  id: string;
  /**
   * When it began.
   */
  startedAt: string;
  /**
   * How far it is.
   */
  message?: string | undefined;
}
/**
 * The last run that has ended.
 */
export interface BackupScheduleStatusLastRun {
  /**
   * The name of its folder.
   */
  id: string;
  /**
   * Complete: everything is written, read back and checked. Partial: so is the store, but something else is missing. Failed: it has left no backup. Interrupted: nor has it, because its member stopped.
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
   * What it holds, or what went wrong.
   */
  message: string;
  /**
   * The first 20 things that it lacks, each with the reason. The backup itself names all.
   */
  missing?: string[] | undefined;
}
/**
 * The newest complete backup.
 */
export interface BackupScheduleStatusLastComplete {
  /**
   * The name of its folder.
   */
  id: string;
  /**
   * When it began, which is the moment of its store.
   */
  startedAt: string;
  /**
   * When all of it had been read back with the right checksums, and its store loaded into a new database.
   */
  verifiedAt: string;
  /**
   * How large its files are, before any encryption.
   */
  sizeBytes: number;
}
