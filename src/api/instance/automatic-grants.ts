import { isDeepStrictEqual } from 'node:util';
import type { Cluster } from '../generated/cluster.ts';
import { type Denial, type HostGrant, findHostAccess, listDenied, isGrantFor } from './host-access.ts';
import type { Instance } from '../generated/instance.ts';
import type { Profile } from '../generated/profile.ts';
import { expandPresent } from './expand-instance.ts';
import type { JsonObject } from '../../base/json-object.ts';
import { formatTimestamp } from '../formats/timestamp.ts';
import { keyOf } from '../resource.ts';

// The entries of the Cluster's `spec.hostAccess` that an administrator's request to LXD's API has added for one instance.

/** Returns the grant without the `unused` entries, or undefined if it then grants nothing. */
export function withoutEntries(
  { instances: named, automaticSince, instanceUID, ...rights }: HostGrant,
  unused: readonly Denial[],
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

export function listUngranted(
  cluster: Cluster | undefined,
  instance: Instance,
  known: readonly Profile[],
): readonly Denial[] {
  const expanded = expandPresent(instance, (name) => known.find(({ metadata }) => metadata.name === name));
  return listDenied(expanded, findHostAccess(cluster, instance.metadata));
}

export function isAmong({ field, entry }: Denial, others: readonly Denial[]): boolean {
  return others.some((other) => other.field === field && other.entry === entry);
}

export function isAutomaticFor({ automaticSince, instances: named }: HostGrant, key: string): boolean {
  return automaticSince !== undefined && isDeepStrictEqual(named, [key]);
}

/** Adds entries to the instance's automatic grant. The grant of an earlier instance with the same name is dropped. */
export function withEntries(
  grants: readonly HostGrant[],
  instance: Instance,
  added: readonly Denial[],
  nowMs: number,
): HostGrant[] {
  const key = keyOf(instance);
  const grant: JsonObject = {
    ...grants.find((one) => isAutomaticFor(one, key) && isGrantFor(one, instance.metadata)),
    instances: [key],
    instanceUID: instance.metadata.uid,
    automaticSince: formatTimestamp(nowMs),
  };
  for (const { field, entry } of added)
    grant[field] = entry === undefined || [...new Set([grant[field] ?? [], entry].flat())];
  return [...grants.filter((one) => !isAutomaticFor(one, key)), grant];
}
