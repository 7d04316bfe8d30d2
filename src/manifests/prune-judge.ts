// What a sync asks the planner before it prunes. `src/plan/prune/` answers.
import type { GitRepository } from '../api/generated/git-repository.ts';
import type { KubernetesObject } from '../api/meta.ts';
import type { Effect } from '../api/plan.ts';
import { removedObjectsPseudoFile, type Inventory } from './inventory.ts';
import type { KindResolver } from './kinds.ts';
import { formatRef, keyOfObject, type ObjectRef } from './object-ref.ts';

export interface PruneRequest {
  /** The prefix of the file name in its objects' annotation. */
  readonly source: string;
  /** Absent for a directory of manifests. */
  readonly repository?: GitRepository;
  readonly kinds: KindResolver;
  readonly before: Inventory;
  readonly after: Inventory;
  /** The objects that could not be applied. */
  readonly unapplied?: readonly ObjectRef[];
  /** Validated objects to judge with, as if they were stored. */
  readonly pending?: readonly KubernetesObject[];
}

/** Why a removed object is not deleted. */
export interface Retention {
  readonly reason: 'Exempt' | 'HoldsState' | 'InUse' | 'Limit' | 'NotDeleted' | 'Waiting';
  /** The object that causes it, which a tenant may not be allowed to read. */
  readonly other?: KubernetesObject;
  /** Takes the display name of `other`. */
  readonly describe: (other: string) => string;
  /** A merge patch that removes the part of the object that need not stay. */
  readonly patch?: object;
  /** The harm of its deletion in a later sync. */
  readonly later?: Effect | undefined;
}

export interface PruneJudge {
  /** The removed objects that still exist and belong to the source, in the order of their deletion. */
  readonly objects: readonly KubernetesObject[];
  findRetention(object: KubernetesObject): Retention | undefined;
  /** Returns an object that is leaving too, and has to be gone first: a deletion that waits cannot be withdrawn. */
  findBlocker(object: KubernetesObject): KubernetesObject | undefined;
  /** Records that the object was not deleted after all, so that what it relies on stays too. */
  keep(object: KubernetesObject, retention: Retention): void;
}

export type JudgePruning = (request: PruneRequest, signal: AbortSignal) => Promise<PruneJudge>;

export const unreadableObject = 'an object that you may not read';

/** Returns the harm of the deletions that are put off, for the objects that have only now left the manifests. */
export function listLaterEffects(
  judge: PruneJudge,
  before: Inventory,
): readonly { readonly object: KubernetesObject; readonly effect: Effect }[] {
  const known = new Set(before.get(removedObjectsPseudoFile)?.map(formatRef));
  return judge.objects.flatMap((object) => {
    const effect = known.has(keyOfObject(object)) ? undefined : judge.findRetention(object)?.later;
    return effect === undefined ? [] : [{ object, effect }];
  });
}
