// generated from crds/replicator.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * Keeps copies of all instances and volumes of its namespace, which has to be the leader, in the standby namespace of the same name in a linked cluster. It makes a Transfer for each of them, and deletes nothing there.
 */
export interface Replicator {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: ReplicatorSpec;
  status?: ReplicatorStatus | undefined;
}
/**
 * Where to, and when.
 */
export interface ReplicatorSpec {
  /**
   * The ClusterLink to the other cluster; one replicator for each in a namespace. It takes the right "use" on that link. LXD: cluster.
   */
  cluster: string;
  /**
   * When it runs, in UTC: five fields as cron has them, or @hourly, @daily, @midnight, @weekly, @monthly, @annually, @yearly; several separated by ", ". Default only by hand. LXD: schedule.
   */
  schedule?: string | undefined;
  run?: ReplicatorRun | undefined;
  /**
   * The StoragePool there for disks that are new. Default: what their devices and the profiles there say.
   */
  pool?: string | undefined;
  /**
   * How old the oldest copy may be before Fresh is False. Default: since the last run but one that was due, and five minutes; without a schedule there is no limit.
   */
  maxLagSeconds?: number | undefined;
  /**
   * A note for people.
   */
  description?: string | undefined;
  /**
   * Free-form keys for your own use; each starts with "user.".
   */
  config?:
    | {
        [k: string]: string;
      }
    | undefined;
}
/**
 * Runs it by hand, once whenever the request changes. LXD: lxc replicator run.
 */
export interface ReplicatorRun {
  /**
   * Any text, such as the time.
   */
  request: string;
  /**
   * Whether it runs the other way, into this namespace, which has to be a standby. Default false. LXD: --restore.
   */
  restore?: boolean | undefined;
}
/**
 * What the controller reports.
 */
export interface ReplicatorStatus {
  /**
   * The metadata.generation that this was worked out for; -1 until it was looked at for the first time. Older than the object's means that the status is not about what the spec says now.
   */
  observedGeneration?: number | undefined;
  /**
   * Pending: it never ran. Failed: it was refused, or one of its Transfers has failed or meets an error; the others go on. LXD: last_run_status.
   */
  lastRunStatus?: ('Pending' | 'Running' | 'Completed' | 'Failed') | undefined;
  /**
   * When the last run began. LXD: last_run_at.
   */
  lastRunAt?: string | undefined;
  /**
   * When the next one is due, if that is within a year.
   */
  nextRunAt?: string | undefined;
  run?: ReplicatorStatusRun | undefined;
  /**
   * The spec.run.request that was last taken up.
   */
  request?: string | undefined;
  /**
   * The moment that the oldest copy holds. Absent while something has none yet.
   */
  copiedAt?: string | undefined;
  /**
   * Ready: its last run has not failed and is not under way. Fresh: no copy is older than it may be.
   */
  conditions?: Condition[] | undefined;
}
/**
 * The last run.
 */
export interface ReplicatorStatusRun {
  /**
   * The spec.request of its Transfers.
   */
  id: string;
  /**
   * Whether it goes the other way.
   */
  restore?: boolean | undefined;
  /**
   * How many Transfers it has.
   */
  count?: number | undefined;
  /**
   * Why it did not begin.
   */
  refusal?: string | undefined;
}
