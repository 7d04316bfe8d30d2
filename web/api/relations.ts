import { computed } from '@preact/signals';

import type { Profile } from '../../src/api/generated/profile.ts';
import * as kinds from '../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../src/api/meta.ts';
import { listReferringKinds } from '../../src/api/references/find-references.ts';
import { memoize } from '../../src/base/memoize.ts';
import { identify, referTo, type AnyResource, type Reference } from '../model/kinds.ts';
import { listNeeds, isShownNeed } from '../model/needs.ts';
import { isProblem, statusSummaryOf, type StatusSummary } from '../../src/api/status-summary.ts';
import { nowMs } from '../model/now.ts';
import { namespace as chosenNamespace } from './namespace.ts';
import { findObject, getObject, listObjects } from './objects.ts';
import { may } from './rights.ts';

export function profilesInNamespaceOf({ metadata }: KubernetesObject): (name: string) => Profile | undefined {
  return (name) => getObject(kinds.profiles, name, metadata.namespace);
}

export function needsOf(object: KubernetesObject): readonly Reference[] {
  return listNeeds(object, profilesInNamespaceOf(object));
}

export function standingAt(reference: Reference): StatusSummary {
  const { object, isMissing } = findObject(reference);
  if (object !== undefined) return statusSummaryOf(object);
  return isMissing ? { tone: 'bad', word: 'Missing', reason: 'not found' } : { tone: 'idle', word: '' };
}

export interface Cause {
  readonly reference: Reference;
  readonly standing: StatusSummary;
}

const maxCauses = 4;

/** Returns the chain of causes for an object that is not ready: its first unhealthy dependency, then that one's, and so on. */
export function findCauses(object: KubernetesObject, seen: readonly string[] = []): readonly Cause[] {
  if (statusSummaryOf(object).reason === undefined || seen.length === maxCauses) return [];
  const cause = needsOf(object)
    .filter((reference) => !seen.includes(identify(reference)))
    .map((reference) => ({ reference, standing: standingAt(reference) }))
    .find(({ standing }) => standing.reason !== undefined && standing.tone !== 'warn');
  if (cause === undefined) return [];
  const next = findObject(cause.reference).object;
  return [cause, ...(next === undefined ? [] : findCauses(next, [...seen, identify(cause.reference)]))];
}

const { instances, profiles, storageVolumes } = kinds;
/** For each kind, the kind that it owns. */
const ownedKinds: Readonly<Record<string, AnyResource>> = {
  Instance: kinds.snapshots,
  InstanceSet: instances,
  StorageVolume: kinds.snapshots,
};

// Memoized, because it is slow for ten thousand instances. A result is valid until its instance or a profile changes.
const needIds = computed(() => {
  listObjects(profiles, chosenNamespace.value);
  return memoize((object: KubernetesObject) => needsOf(object).map(identify));
});

/** Returns the objects that depend on this one. For a cluster-scoped object, searches every namespace that the user may see. */
export function listUsers(reference: Reference): readonly Reference[] {
  const id = identify(reference);
  const idsOf = needIds.value;
  const widestFor = (resource: AnyResource): string | undefined =>
    may({ verb: 'list', resource }) === false ? chosenNamespace.value : undefined;
  const { kind } = reference.resource;
  return [listReferringKinds(kind, isShownNeed), ownedKinds[kind] ?? []].flat().flatMap((resource) =>
    listObjects(resource, reference.namespace ?? widestFor(resource))
      .items.filter((object) => idsOf(object).includes(id))
      .map((object) => referTo(resource, object)),
  );
}

export interface Problem {
  readonly resource: AnyResource;
  readonly object: KubernetesObject;
}

/** Causes before their effects. */
const watchedForProblems: readonly AnyResource[] = [
  kinds.clusters,
  kinds.members,
  kinds.storagePools,
  kinds.networks,
  kinds.clusterLinks,
  kinds.gitRepositories,
  kinds.replicators,
  kinds.backupSchedules,
  kinds.images,
  kinds.placementGroups,
  storageVolumes,
  instances,
  kinds.instanceSets,
];

export const problems = computed((): readonly Problem[] =>
  watchedForProblems.flatMap((resource) =>
    listObjects(resource, chosenNamespace.value)
      .items.filter((object) => isProblem(object, nowMs.value))
      .map((object) => ({ resource, object })),
  ),
);

/** Until these lists are loaded, an empty problem list does not mean that there are no problems. */
export const areProblemsKnown = computed(() =>
  watchedForProblems.every((resource) => listObjects(resource, chosenNamespace.value).isLoaded),
);
