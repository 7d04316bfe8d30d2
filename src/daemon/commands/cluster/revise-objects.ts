import type { BackupSchedule } from '../../../api/generated/backup-schedule.ts';
import type { CephCluster } from '../../../api/generated/ceph-cluster.ts';
import type { Cluster } from '../../../api/generated/cluster.ts';
import type { Image } from '../../../api/generated/image.ts';
import type { Operation } from '../../../api/generated/operation.ts';
import type { Replicator } from '../../../api/generated/replicator.ts';
import {
  backupRestores,
  backupSchedules,
  cephClusters,
  clusters,
  images,
  instances,
  operations,
  replicators,
  storageVolumes,
} from '../../../api/generated/resources.ts';
import { musterGroup, type KubernetesObject } from '../../../api/meta.ts';
import type { Resource } from '../../../api/resource.ts';
import { storagePrefix } from '../../../apiserver/registry/storage-key.ts';
import type { BackupLabel } from '../../../backup/backup-index.ts';
import { reportRestored } from '../../../backup/plan-schedule.ts';
import type { StoredEntry, WriteOperation } from '../../../consensus/store/store.ts';

/** Resets stale status and pending work in a restored cluster. `label` is undefined for a backup of the store alone. */
export function reviseObjects(
  entries: readonly StoredEntry[],
  label: BackupLabel | undefined,
): readonly WriteOperation[] {
  const revise = <T extends KubernetesObject>({ plural }: Resource<T>, change: (object: T) => T) =>
    entries
      .filter(({ key }) => key.startsWith(storagePrefix(musterGroup, plural)))
      .map(({ key, value }): WriteOperation => {
        const object = JSON.parse(Buffer.from(value).toString()) as T; // validated when it was stored
        return { kind: 'put', key, value: Buffer.from(JSON.stringify(change(object))) };
      });
  return [
    ...revise(backupSchedules, (schedule) =>
      suspend({ ...schedule, status: reportRestored(schedule, label) }),
    ),
    ...revise(replicators, holdBack),
    ...revise(cephClusters, doubtReport),
    ...revise(images, forgetCopies),
    ...revise(clusters, endUpgrade),
    ...revise(operations, abandon),
    ...revise(instances, withdrawOperation),
    ...revise(storageVolumes, withdrawOperation),
    // An unfinished BackupRestore would resume, and reassign the instances of members that have not rejoined yet.
    ...entries
      .filter(({ key }) => key.startsWith(storagePrefix(musterGroup, backupRestores.plural)))
      .map(({ key }): WriteOperation => ({ kind: 'delete', key })),
  ];
}

/** A running schedule's retention would delete the backups being restored from, or in a drill those of the real cluster. */
function suspend({ spec, status, ...rest }: BackupSchedule): BackupSchedule {
  return {
    ...rest,
    spec: { ...spec, suspend: true },
    status: { ...status, running: undefined, request: spec.run },
  };
}

/** Removes a Replicator's schedule, because the replicas in the other cluster may be newer than the restored data. */
function holdBack({ metadata, spec: { schedule, ...spec }, status, ...rest }: Replicator): Replicator {
  const kept = schedule === undefined ? {} : { 'muster.dev/schedule-before-restore': schedule };
  const annotations = { ...metadata.annotations, ...kept };
  return {
    ...rest,
    metadata: { ...metadata, annotations },
    spec,
    status: { ...status, nextRunAt: undefined },
  };
}

/** Marks Ceph as not answering. If Ceph has survived, its keeper clears the problem with its first report. */
function doubtReport({ status, ...rest }: CephCluster): CephCluster {
  const problem =
    'it has not answered since the cluster was restored; if it is lost, "muster cloud init --anew" creates a new one';
  return { ...rest, status: { ...status, report: status?.report && { ...status.report, problem } } };
}

/** Clears the image's list of local copies. A host that still has its copy reports it again at once. */
function forgetCopies(image: Image): Image {
  return { ...image, status: { ...image.status, members: undefined } };
}

/**
 * Fails an unfinished Operation, which could erase or delete disks that were used after the backup. The old `finishedAt`
 * prevents its cleanup too.
 */
function abandon(operation: Operation): Operation {
  const { metadata, spec, status } = operation;
  if ((status?.outcome ?? spec.request) !== undefined) return operation;
  const message = 'the cluster was restored from a backup, so its result is unknown';
  const outcome = { phase: 'Failed', reason: 'ClusterRestored', message } as const;
  return { ...operation, status: { ...status, outcome, finishedAt: metadata.creationTimestamp } };
}

function withdrawOperation<T extends { readonly status?: object | undefined }>(target: T): T {
  return { ...target, status: target.status && { ...target.status, operation: undefined } };
}

function endUpgrade(cluster: Cluster): Cluster {
  return { ...cluster, spec: { ...cluster.spec, upgrade: undefined } };
}
