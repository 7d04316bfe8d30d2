import {
  describeSuspensionByRestore,
  suspendedByRestoreCondition,
} from '../../../api/cluster/restored-repository.ts';
import { setCondition } from '../../../api/conditions.ts';
import { isDeclared } from '../../../api/declared/declaring-managers.ts';
import { isKeptExpired } from '../../../api/declared/expired.ts';
import type { BackupSchedule } from '../../../api/generated/backup-schedule.ts';
import type { CephCluster } from '../../../api/generated/ceph-cluster.ts';
import type { Cluster } from '../../../api/generated/cluster.ts';
import type { GitRepository } from '../../../api/generated/git-repository.ts';
import type { Image } from '../../../api/generated/image.ts';
import type { Instance } from '../../../api/generated/instance.ts';
import type { Replicator } from '../../../api/generated/replicator.ts';
import {
  backupRestores,
  backupSchedules,
  cephClusters,
  clusters,
  gitRepositories,
  images,
  instances,
  replicators,
} from '../../../api/generated/resources.ts';
import { musterGroup, type KubernetesObject } from '../../../api/meta.ts';
import { storagePrefix } from '../../../apiserver/registry/storage-key.ts';
import { decodeStoredJson } from '../../../apiserver/schema/decode-json.ts';
import type { BackupHeader } from '../../../backup/backup-index.ts';
import { buildStatusAfterRestore } from '../../../backup/plan-schedule.ts';
import type { StoredEntry, WriteOperation } from '../../../consensus/store/store.ts';
import { abandonOperations, abandonRestores } from './abandon-work.ts';
import { createObjectRewriter } from './create-object-rewriter.ts';

/** Resets stale status and pending work in a restored cluster. `label` is undefined for a backup of the store alone. */
export function resetRestoredObjects(
  entries: readonly StoredEntry[],
  label: BackupHeader | undefined,
  nowMs: number,
): readonly WriteOperation[] {
  const revise = createObjectRewriter((prefix) => entries.filter(({ key }) => key.startsWith(prefix)));
  const restores = entries.filter(({ key }) =>
    key.startsWith(storagePrefix(musterGroup, backupRestores.plural)),
  );
  return [
    ...revise(backupSchedules, (schedule) =>
      suspend({ ...schedule, status: buildStatusAfterRestore(schedule, label) }),
    ),
    ...revise(replicators, holdBack),
    ...revise(gitRepositories, (repository) => suspendRepository(repository, nowMs)),
    ...revise(cephClusters, doubtReport),
    ...revise(images, forgetCopies),
    ...revise(instances, (instance) => dropPastExpiry(instance, nowMs)),
    ...revise(clusters, endRequests),
    ...abandonOperations(revise, 'restored', nowMs),
    // An unfinished BackupRestore would resume, and reassign the instances of members that have not rejoined yet. One from a
    // manifest stays as failed or finished, because that manifest would start it again.
    ...abandonRestores(
      createObjectRewriter(() => restores.filter(hasManifest)),
      'restored',
      nowMs,
    ),
    ...restores
      .filter((one) => !hasManifest(one))
      .map(({ key }): WriteOperation => ({ kind: 'delete', key })),
  ];
}

function hasManifest({ value }: StoredEntry): boolean {
  return isDeclared(decodeStoredJson(value) as KubernetesObject); // validated when it was stored
}

/**
 * Suspends a BackupSchedule, because its retention would delete the backups being restored from, or in a drill those of
 * the real cluster.
 */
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

/**
 * Suspends a GitRepository. Its stored commit may be as old as the backup, and the newest one describes a cluster whose
 * hosts and disks are not back yet.
 */
function suspendRepository(repository: GitRepository, nowMs: number): GitRepository {
  if (repository.spec.suspend === true) return repository;
  const status = structuredClone(repository.status ?? {});
  setCondition(
    status,
    { type: suspendedByRestoreCondition, ...describeSuspensionByRestore(repository.metadata) },
    nowMs,
  );
  return { ...repository, spec: { ...repository.spec, suspend: true }, status };
}

/** Marks Ceph as not answering. If Ceph has survived, the member that polls it clears the problem with its first report. */
function doubtReport({ status, ...rest }: CephCluster): CephCluster {
  const problem =
    'it has not answered since the cluster was restored; if it is lost, "muster cloud init --anew" creates a new one';
  return { ...rest, status: { ...status, report: status?.report && { ...status.report, problem } } };
}

/** Clears the image's list of local copies. A host that still has its copy reports it again at once. */
function forgetCopies(image: Image): Image {
  return { ...image, status: { ...image.status, members: undefined } };
}

/** The new cluster would otherwise delete the instance before anybody has seen it. */
function dropPastExpiry(instance: Instance, nowMs: number): Instance {
  const { expiresAt = '', ...spec } = instance.spec;
  return Date.parse(expiresAt) <= nowMs && !isKeptExpired(instance) ? { ...instance, spec } : instance;
}

/** The keys of the tunnels go too, because a member may have been removed since the backup. */
function endRequests({ spec, status, ...rest }: Cluster): Cluster {
  return {
    ...rest,
    spec: {
      ...spec,
      shutdown: undefined,
      upgrade: undefined,
      upgradeHold: spec?.upgradeHold && { hours: spec.upgradeHold.hours },
    },
    status: { ...status, wireGuardPeers: undefined },
  };
}
