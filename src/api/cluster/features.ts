// The one way to ask whether something may be stored or sent that an earlier release cannot read.
import { baseLevel, describeMissingLevel } from './feature-level.ts';

/** The summaries are shown to users while their cluster is below the level. */
const features = {
  changeTracking: { level: 6, summary: 'backups and copies that read only what has changed' },
  degradedCondition: { level: 6, summary: 'the condition Degraded' },
  relayStatus: { level: 6, summary: 'the member that each member follows, in its status' },
  templateRenames: { level: 6, summary: "renames in an InstanceSet's template" },
  trashSwaps: { level: 6, summary: 'swapping a disk with the trash, and strays in the trash' },
  witnesses: { level: 6, summary: 'witnesses' },
  withVolumes: {
    level: 6,
    summary: 'snapshots, copies, exports and rollbacks of an instance with its volumes',
  },
  byteProgress: {
    level: 7,
    summary: 'the bytes of a copy in the status of instances, volumes and operations',
  },
  memberStates: { level: 7, summary: 'the member states Pending and Unreachable' },
  passiveStatus: { level: 7, summary: 'observedGeneration of Identities and ImageRemotes' },
  severalRepositories: { level: 7, summary: "spreading a schedule's disks over several restic repositories" },
  standbyChecks: { level: 7, summary: 'checking that a standby copy exists before a healing' },
  streamedRestores: { level: 7, summary: 'restores that need no staged copy of a disk' },
  aclGates: { level: 8, summary: "ACLs that stay closed when a host's firewall is reloaded" },
  privateSite: { level: 8, summary: 'removing the entry that "muster init" added to gitServers' },
  privateTombstones: { level: 8, summary: 'hiding the digests of revoked Secrets from viewers' },
} as const;

export type Feature = keyof typeof features;

/** The Cluster's status, or a copy of its level. A cluster has no level during its first seconds. */
export type LevelSource = { readonly featureLevel?: number | undefined } | undefined;

/** For a writer: false while the level is unknown, because every release can read the earlier format. */
export function hasFeature(source: LevelSource, feature: Feature): boolean {
  return (source?.featureLevel ?? 0) >= features[feature].level;
}

/** For a refusal, or a default that stays: false while the level is unknown, because a new cluster has all features. */
export function lacksFeature(source: LevelSource, feature: Feature): boolean {
  return source?.featureLevel !== undefined && !hasFeature(source, feature);
}

/** Whether the cluster is still led by a release that this one does not work beside. */
export function lacksBaseLevel(source: LevelSource): boolean {
  return (source?.featureLevel ?? baseLevel) < baseLevel;
}

/** Completes "that …". */
export function describeMissingFeature(source: LevelSource, feature: Feature): string {
  return describeMissingLevel(features[feature].level, source?.featureLevel);
}

/** Returns the summaries of what a cluster gains by rising from one level to another. */
export function listFeaturesBetween(from: number, to: number): string[] {
  return Object.values(features)
    .filter(({ level }) => level > from && level <= to)
    .map(({ summary }) => summary);
}
