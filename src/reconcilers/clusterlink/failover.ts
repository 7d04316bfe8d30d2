import { findCondition, type ConditionText } from '../../api/conditions.ts';
import type { ClusterLink } from '../../api/generated/cluster-link.ts';
import type { FenceDevice } from '../../api/generated/fence-device.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import {
  failoverCondition,
  fencingReason,
  isStandbyOf,
  emptyFailoverScope,
} from '../../api/link/failover.ts';
import { isUnmodifiedReplica, readReplicaState, replicatedAtAnnotation } from '../../api/link/replica.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { isDiskMissing } from '../../api/storage/describe-unusable-disk.ts';
import { findUnusableReason, groupFenceDevices } from '../healing/fence-groups.ts';
import { shouldRun } from '../../api/instance/should-run.ts';

export interface FailoverFacts {
  readonly getNamespace: (name: string) => KubernetesObject | undefined;
  readonly instancesIn: (namespace: string) => readonly Instance[];
  readonly volumesOf: (instance: Instance) => readonly StorageVolume[];
  readonly devices: readonly FenceDevice[];
  /** How long `findUnreachableSince` has returned the same result on this leader. */
  readonly silentMs: number;
  readonly nowMs: number;
}

export interface Takeover {
  readonly namespaces: readonly KubernetesObject[];
  /** The fence devices of each remote member, in the order to try them. */
  readonly devices: ReadonlyMap<string, readonly FenceDevice[]>;
}

export interface FailoverVerdict {
  readonly conditionText: ConditionText;
  /** Set when a takeover is due. */
  readonly takeover?: Takeover;
}

/** Returns since when no remote member has responded, or undefined. A member that rejects our key counts as responding. */
export function findUnreachableSince({ status }: ClusterLink): string | undefined {
  const ready = findCondition(status, 'Ready');
  const isSilent = ready?.reason === 'Unreachable' && status?.identityStatus === 'active';
  return isSilent ? ready.lastTransitionTime : undefined;
}

export function isFencing({ status }: ClusterLink): boolean {
  return findCondition(status, failoverCondition)?.reason === fencingReason;
}

/** Decides whether to fence the other cluster now. Returns undefined if the link has no `spec.failover`. */
export function evaluateFailover(link: ClusterLink, facts: FailoverFacts): FailoverVerdict | undefined {
  const { metadata, spec, status } = link;
  if (spec.failover === undefined) return undefined;
  const { afterSeconds, maxAgeSeconds = 86_400 } = spec.failover;
  const { namespaces: left, members } = status?.estate ?? emptyFailoverScope;
  const namespaces = left
    .flatMap((name) => facts.getNamespace(name) ?? [])
    .filter((one) => isStandbyOf(metadata.name, one));
  if (namespaces.length === 0 || members.length === 0)
    return unarmed(
      'NothingToTakeOver',
      'no local standby namespace has a leader in the other cluster that names this cluster as its heir',
    );
  const devices = new Map(members.map((member) => [member, listDevices(link, member, facts)]));
  const bare = members.find((member) => devices.get(member)?.length === 0);
  if (bare !== undefined)
    return unarmed(
      'NoFenceDevice',
      `member ${bare} of cluster ${metadata.name} has no FenceDevice that is Ready${describeGroups(bare, facts)}`,
    );
  // The age of the replicas is ignored once fencing has begun: hosts may be off by then, and an old copy is better than none.
  const stale = isFencing(link) ? undefined : findStale(namespaces, maxAgeSeconds, facts);
  if (stale !== undefined) return unarmed('ReplicasTooOld', stale);
  const what = `namespace ${namespaces.map((one) => one.metadata.name).join(', ')} when cluster ${metadata.name} has been unreachable for ${afterSeconds} s`;
  if (findUnreachableSince(link) === undefined) return armed('Armed', `takes over ${what}`);
  if (facts.silentMs < afterSeconds * 1_000) return armed('Waiting', `takes over ${what}`);
  return { ...armed(fencingReason, `powers off ${members.join(', ')}`), takeover: { namespaces, devices } };
}

function describeGroups(member: string, { devices }: FailoverFacts): string {
  const hasGroups = devices.some(({ spec }) => spec.remote?.member === member && spec.group !== undefined);
  return hasGroups ? ' with all others of its group' : '';
}

function listDevices({ metadata }: ClusterLink, member: string, { devices }: FailoverFacts): FenceDevice[] {
  const own = devices.filter(
    ({ spec: { remote } }) => remote?.cluster === metadata.name && remote.member === member,
  );
  return groupFenceDevices(own)
    .filter((group) => findUnusableReason(group) === undefined)
    .flat();
}

/**
 * Returns why the replicas are too old to justify fencing a cluster that may be alive, or undefined. Objects with `spec.hold`
 * are ignored, because they have not been copied completely and do not start.
 */
function findStale(
  namespaces: readonly KubernetesObject[],
  maxAgeSeconds: number,
  { instancesIn, volumesOf, nowMs }: FailoverFacts,
): string | undefined {
  for (const namespace of namespaces) {
    const { name } = namespace.metadata;
    const { since } = readReplicaState(namespace);
    const all = instancesIn(name).filter(({ spec }) => spec.hold === undefined);
    if (all.length === 0) return `namespace ${name} has no complete replica`;
    const isFresh = (one: KubernetesObject): boolean =>
      isUnmodifiedReplica(one, since) &&
      nowMs - Date.parse(one.metadata.annotations?.[replicatedAtAnnotation] ?? '') <= maxAgeSeconds * 1_000;
    // A volume that several instances use has its own Transfer, which can fail independently.
    const needed = all
      .filter(shouldRun)
      .flatMap((one) => [one, ...volumesOf(one).filter(({ spec }) => spec.hold === undefined)]);
    const gone = needed.find(isDiskMissing);
    if (gone !== undefined)
      return `the disk of ${gone.kind} ${name}/${gone.metadata.name} is missing from its pool`;
    const old = needed.find((one) => !isFresh(one));
    if (old === undefined) continue;
    const when = isUnmodifiedReplica(old, since)
      ? `within maxAgeSeconds, ${maxAgeSeconds}`
      : 'since its namespace became a standby; run the replicator of the leader';
    return `${old.kind} ${name}/${old.metadata.name} has not been replicated ${when}`;
  }
  return undefined;
}

function armed(reason: string, message: string): FailoverVerdict {
  return { conditionText: { status: 'True', reason, message } };
}

function unarmed(reason: string, message: string): FailoverVerdict {
  return { conditionText: { status: 'False', reason, message } };
}
