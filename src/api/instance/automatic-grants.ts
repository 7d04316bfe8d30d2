import { isDeepStrictEqual } from 'node:util';
import type { Cluster } from '../generated/cluster.ts';
import {
  type HostAccessDenial,
  type HostGrant,
  findHostAccess,
  listDeniedHostAccess,
  isGrantFor,
} from './host-access.ts';
import type { Instance } from '../generated/instance.ts';
import type { Profile } from '../generated/profile.ts';
import { expandWithExistingProfiles } from './expand-instance.ts';
import type { JsonObject } from '../../base/json-object.ts';
import { formatTimestamp } from '../formats/timestamp.ts';
import { keyOf } from '../resource.ts';

// The entries of the Cluster's `spec.hostAccess` that an administrator's request to LXD's API has added for one instance.

/** Returns the grant without the `unused` entries, or undefined if it then grants nothing. */
export function withoutGrantEntries(
  { instances: named, automaticSince, instanceUID, ...rights }: HostGrant,
  unused: readonly HostAccessDenial[],
): HostGrant | undefined {
  const kept = Object.entries(rights).flatMap(([name, value]: [string, unknown]) => {
    const gone = unused.filter(({ field }) => field === name).map(({ entry }) => entry ?? true);
    const left = [value].flat().filter((one) => !gone.some((entry) => entry === one));
    return left.length === 0 ? [] : [[name, Array.isArray(value) ? left : value] as const];
  });
  return kept.length === 0
    ? undefined
    : { instances: named, automaticSince, instanceUID, ...Object.fromEntries(kept) };
}

export function listUngrantedHostAccess(
  cluster: Cluster | undefined,
  instance: Instance,
  known: readonly Profile[],
): readonly HostAccessDenial[] {
  const expanded = expandWithExistingProfiles(instance, (name) =>
    known.find(({ metadata }) => metadata.name === name),
  );
  return listDeniedHostAccess(expanded, findHostAccess(cluster, instance.metadata));
}

export function isDenialInList(
  { field, entry }: HostAccessDenial,
  others: readonly HostAccessDenial[],
): boolean {
  return others.some((other) => other.field === field && other.entry === entry);
}

export function isAutomaticGrantFor({ automaticSince, instances: named }: HostGrant, key: string): boolean {
  return automaticSince !== undefined && isDeepStrictEqual(named, [key]);
}

/** Adds entries to the instance's automatic grant. The grant of an earlier instance with the same name is dropped. */
export function withGrantEntries(
  grants: readonly HostGrant[],
  instance: Instance,
  added: readonly HostAccessDenial[],
  nowMs: number,
): HostGrant[] {
  const key = keyOf(instance);
  const grant: JsonObject = {
    ...grants.find((one) => isAutomaticGrantFor(one, key) && isGrantFor(one, instance.metadata)),
    instances: [key],
    instanceUID: instance.metadata.uid,
    automaticSince: formatTimestamp(nowMs),
  };
  for (const { field, entry } of added)
    grant[field] = entry === undefined || [...new Set([grant[field] ?? [], entry].flat())];
  return [...grants.filter((one) => !isAutomaticGrantFor(one, key)), grant];
}
