import type { KubernetesObject } from '../meta.ts';

/** A label on a Namespace: `leader` or `standby`. LXD: replica_mode. */
export const replicaModeLabel = 'muster.dev/replica-mode';
/** An annotation on a Namespace: the ClusterLink from which it receives instances as a standby. LXD: replica.cluster. */
export const replicaClusterAnnotation = 'muster.dev/replica-cluster';
/**
 * An annotation on a standby Namespace, set by the API server: when it became a standby. On a replica: its namespace's
 * value at the time when the replica was last written.
 */
export const standbySinceAnnotation = 'muster.dev/standby-since';
/** An annotation on a replica or a copy: the uid of its original. */
export const replicaOfAnnotation = 'muster.dev/replica-of';
/** An annotation on a replica: the point in time of its data. */
export const replicatedAtAnnotation = 'muster.dev/replicated-at';
/** An annotation on a replica whose original was stopped by a demotion: when the original's namespace became a standby. */
export const finalReplicaAnnotation = 'muster.dev/replica-final';

/** A label on a Transfer: the Replicator that created it. */
export const replicatorLabel = 'muster.dev/replicator';

/** A label on the Snapshots that a transfer deletes when it is done: its `status.run`. */
export const transferLabel = 'muster.dev/transfer';

/** A reason of the condition `Running`: the instance is held stopped on behalf of another cluster. */
export const heldStoppedReason = 'Held';

/**
 * The user and group under which Transfers write, so that data from another cluster never gets a controller's permissions.
 */
export const transferUser = 'system:transfers';

export type ReplicaMode = 'leader' | 'standby';

export interface ReplicaState {
  readonly mode: ReplicaMode | undefined;
  readonly cluster: string | undefined;
  /** When the namespace became a standby. The value changes with each demotion. */
  readonly since: string | undefined;
}

export function readReplicaState(namespace: Pick<KubernetesObject, 'metadata'> | undefined): ReplicaState {
  const { labels = {}, annotations = {} } = namespace?.metadata ?? {};
  const mode = labels[replicaModeLabel];
  return {
    mode: mode === 'leader' || mode === 'standby' ? mode : undefined,
    cluster: annotations[replicaClusterAnnotation],
    since: mode === 'standby' ? annotations[standbySinceAnnotation] : undefined,
  };
}

/** Whether the object has never been able to run since it was replicated, and so has no data that the original lacks. */
export function isUnmodifiedReplica({ metadata }: KubernetesObject, since: string | undefined): boolean {
  return since !== undefined && metadata.annotations?.[standbySinceAnnotation] === since;
}

/** Whether the replica has a later pass than the last one that its source knows of, as after the source's cluster was restored. */
export function isAheadOfSource({ metadata }: KubernetesObject, copiedAt: string | undefined): boolean {
  return Date.parse(metadata.annotations?.[replicatedAtAnnotation] ?? '') > Date.parse(copiedAt ?? '');
}

export interface Replication {
  readonly local: ReplicaMode | undefined;
  readonly remote: ReplicaMode | undefined;
  readonly isRestore: boolean;
}

/**
 * Returns why the namespaces' modes forbid replication in this direction. A restore may also read from a standby, which is
 * the final pass that loses no data.
 */
export function findReplicaModeProblem(
  { local, remote, isRestore }: Replication,
  cluster: string,
): string | undefined {
  if (local === 'leader' && remote === 'leader')
    return `the namespace is the leader both here and in cluster ${cluster}, so neither overwrites the other; demote the one that should be overwritten`;
  if (!isRestore && local !== 'leader')
    return 'the namespace must be in leader mode here to be replicated; run "muster project promote-replica"';
  if (!isRestore && remote !== 'standby')
    return `the namespace must be in standby mode in cluster ${cluster}; run "muster project demote-replica" there`;
  if (isRestore && local !== 'standby') return 'the namespace must be in standby mode here to be restored';
  return isRestore && remote === undefined
    ? `the namespace must be in leader mode in cluster ${cluster}, or demoted from it`
    : undefined;
}

/** The namespace with the same name in another cluster, with the instances and volumes on both sides. */
export interface RemoteNamespace extends Pick<ReplicaState, 'mode' | 'since'> {
  /** A replicator targets that cluster. */
  readonly isTarget: boolean;
  /** The local namespace is a standby. Only a standby can fetch from the other cluster. */
  readonly isStandbyHere: boolean;
  readonly theirs: readonly KubernetesObject[];
  readonly ours: readonly KubernetesObject[];
}

/** Returns why the local namespace should not be promoted to leader. Completes "in cluster NAME …". */
export function findPromotionProblem(other: RemoteNamespace): string | undefined {
  const { mode, since, isTarget, isStandbyHere, theirs, ours } = other;
  if (mode === 'leader') return 'the namespace is still in leader mode; demote it first';
  if (mode === undefined)
    return isTarget ? 'the namespace is not in standby mode; demote it first' : evaluateOriginals(other);
  const finals = new Set(
    ours.filter(({ metadata }) => metadata.annotations?.[finalReplicaAnnotation] === since).map(nameOf),
  );
  const newer = theirs.find((one) => !isUnmodifiedReplica(one, since) && !finals.has(nameOf(one)));
  if (newer === undefined) return undefined;
  return isStandbyHere
    ? `${nameOf(newer)} may have data that the local copy lacks; fetch it with "muster replicator run NAME --restore"`
    : `${nameOf(newer)} is not a replica, and replication may snapshot and overwrite it; delete it there if it is only a copy`;
}

/** A namespace whose mode was cleared runs its instances as a leader does. */
function evaluateOriginals({ theirs, ours }: RemoteNamespace): string | undefined {
  const replicas = new Set(
    ours.filter(({ metadata }) => metadata.annotations?.[standbySinceAnnotation] !== undefined).map(nameOf),
  );
  const original = theirs.find((one) => one.kind === 'Instance' && replicas.has(nameOf(one)));
  return (
    original &&
    `${nameOf(original)} may still run, and would start here too; demote the namespace there first`
  );
}

function nameOf({ kind, metadata }: KubernetesObject): string {
  return `${kind} ${metadata.name}`;
}
