import { isDeepStrictEqual } from 'node:util';
import type { Cluster } from '../generated/cluster.ts';
import { type Denial, type HostGrant, findHostAccess, listDenied } from './host-access.ts';
import type { Instance } from '../generated/instance.ts';
import type { Profile } from '../generated/profile.ts';
import { expandPresent } from './expand-instance.ts';

// The entries of the Cluster's `spec.hostAccess` that an administrator's request to LXD's API has added for one instance.

/** Returns undefined if nothing is left. */
export function withoutEntries(
  { instances: named, automaticSince, ...rights }: HostGrant,
  unused: readonly Denial[],
): HostGrant | undefined {
  const kept = Object.entries(rights).flatMap(([name, value]: [string, unknown]) => {
    const gone = unused.filter(({ field }) => field === name).map(({ entry }) => entry ?? true);
    const left = [value].flat().filter((one) => !gone.some((entry) => entry === one));
    return left.length === 0 ? [] : [[name, Array.isArray(value) ? left : value] as const];
  });
  return kept.length === 0 ? undefined : { instances: named, automaticSince, ...Object.fromEntries(kept) };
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
