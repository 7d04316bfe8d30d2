import { findCondition, type ConditionText, type ObjectWithConditions } from '../api/conditions.ts';
import type { KubernetesObject } from '../api/meta.ts';
import { inUseFinalizer } from '../api/names.ts';
import { addFinalizer, isDeleting, removeFinalizer } from './finalizers.ts';
import { settled, type Step } from './step.ts';

export interface InUseDeps {
  /** Returns display names of the object's users, such as `instance default/web1`. */
  readonly listUsers: (object: KubernetesObject) => readonly string[];
  /** Returns the members that still have the object and can tear it down. */
  readonly listHolders: (object: KubernetesObject) => readonly string[];
}

const namesShown = 3;

/** Keeps the object from disappearing while something refers to it or a member still has to clean up. */
export const inUseProtectionStep: Step<KubernetesObject, InUseDeps> = {
  run(draft, { listUsers, listHolders }) {
    const { metadata } = draft;
    if (!isDeleting(metadata)) addFinalizer(metadata, inUseFinalizer);
    else if (listUsers(draft).length === 0 && listHolders(draft).length === 0) {
      removeFinalizer(metadata, inUseFinalizer);
    }
    return settled;
  },
};

/** Reports which objects refer to this one and, during deletion, which members still have to clean up. */
export const inUseStep: Step<KubernetesObject, InUseDeps> = {
  condition: 'InUse',
  isBookkeeping: true,
  run(draft, { listUsers, listHolders }) {
    const users = listUsers(draft);
    const deleting = isDeleting(draft.metadata);
    if (users.length > 0) {
      const message = deleting
        ? `Deleting: used by ${formatTruncatedNames(users)}`
        : `used by ${nameSome(users)}`;
      return { kind: 'settled', reason: deleting ? 'DeletionBlocked' : 'Referenced', message };
    }
    const holders = deleting ? listHolders(draft) : [];
    if (holders.length === 0)
      return { kind: 'settled', status: 'False', reason: 'Unused', message: 'nothing refers to it' };
    return {
      kind: 'settled',
      reason: 'CleaningUp',
      message: `Deleting: being removed from ${formatTruncatedNames(holders)}`,
    };
  },
};

/** Returns `Ready` for an object that is being deleted, so that listings show what blocks it. Undefined if nothing does. */
export function summarizeDeletion({ metadata, status }: ObjectWithConditions): ConditionText | undefined {
  const condition = findCondition(status, 'InUse');
  if (!isDeleting(metadata) || condition?.status !== 'True') return undefined;
  return { status: 'False', reason: condition.reason, message: condition.message };
}

export function formatTruncatedNames(names: readonly string[]): string {
  const shown = firstOf(names).join(', ');
  return names.length > namesShown ? `${shown} and ${names.length - namesShown} more` : shown;
}

/**
 * Lists some of the names. Omits their count, because each launch would otherwise cause a write to its image, its pool
 * and its network.
 */
function nameSome(names: readonly string[]): string {
  return `${firstOf(names).join(', ')}${names.length > namesShown ? ' and others' : ''}`;
}

/** Returns the first names in sort order, without sorting thousands to get three. */
function firstOf(names: readonly string[]): readonly string[] {
  let first: readonly string[] = [];
  for (const name of names) {
    const last = first.at(-1);
    if (first.length < namesShown || last === undefined || name < last) {
      first = [...first, name].toSorted().slice(0, namesShown);
    }
  }
  return first;
}
