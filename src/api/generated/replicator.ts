// generated from crds/replicator.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';
import type { InstanceStatusStandbyCopyCapture } from './instance.ts';

/**
 * Replicates all instances and volumes of its namespace, which must be the leader, to the standby namespace with the same name in a linked cluster. It creates a Transfer for each of them, and deletes nothing in the other cluster.
 */
export interface Replicator {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: ReplicatorSpec;
  status?: ReplicatorStatus | undefined;
}
/**
 * The target and schedule.
 */
export interface ReplicatorSpec {
  /**
   * The ClusterLink to the other cluster; a namespace can have one replicator for each link. Requires the permission "use" on that link. LXD: cluster.
   */
  cluster: string;
  /**
   * The schedule in UTC: five cron fields, or @hourly, @daily, @midnight, @weekly, @monthly, @annually, @yearly; separate several with ", ". Default: only on request. LXD: schedule.
   */
  schedule?: string | undefined;
  run?: ReplicatorRun | undefined;
  /**
   * The StoragePool for new disks in the other cluster. Default: the one in their devices and that cluster's profiles.
   */
  pool?: string | undefined;
  /**
   * The maximum age of the oldest copy before Fresh is False. Default: the time since the second-last scheduled run, plus five minutes; without a schedule there is no limit.
   */
  maxLagSeconds?: number | undefined;
  /**
   * A free-form description.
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
 * Starts a run each time request changes. LXD: lxc replicator run.
 */
export interface ReplicatorRun {
  /**
   * Any string, such as the time.
   */
  request: string;
  /**
   * Copies in reverse, into this namespace, which must be a standby. Default false. LXD: --restore.
   */
  restore?: boolean | undefined;
}
/**
 * What the controller reports.
 */
export interface ReplicatorStatus {
  /**
   * The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  /**
   * The state of the last run. Pending: it has never run. Failed: the run was refused, or one of its Transfers failed or has an error; the others continue. LXD: last_run_status.
   */
  lastRunStatus?: ('Pending' | 'Running' | 'Completed' | 'Failed') | undefined;
  /**
   * When the last run began. LXD: last_run_at.
   */
  lastRunAt?: string | undefined;
  /**
   * When the next run is due, if that is within a year.
   */
  nextRunAt?: string | undefined;
  run?: ReplicatorStatusRun | undefined;
  /**
   * The last spec.run.request that was handled.
   */
  request?: string | undefined;
  capture?: ReplicatorStatusCapture | undefined;
  /**
   * The point in time of the oldest copy. Absent while something has no copy yet.
   */
  copiedAt?: string | undefined;
  /**
   * Ready: the last run has finished without failure. Fresh: no copy is older than allowed.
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
   * Whether it copies in reverse.
   */
  restore?: boolean | undefined;
  /**
   * The number of its Transfers.
   */
  count?: number | undefined;
  /**
   * Why it did not begin.
   */
  refusal?: string | undefined;
}
export type ReplicatorStatusCapture = InstanceStatusStandbyCopyCapture;
