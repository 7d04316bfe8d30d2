import type { KubernetesObject } from '../../src/api/meta.ts';
import { valueAt } from '../../src/base/json-object.ts';
import {
  applyChanges,
  isSame,
  listChanges,
  listFineChanges,
  overlaps,
  withValue,
  type Change,
} from './changes.ts';

/** An object that the user edits while other clients may change it. */
export interface Draft {
  /** The stored object. */
  readonly base: KubernetesObject;
  /** The object with the user's changes. */
  readonly edited: KubernetesObject;
  /** Other clients' changes since the edit began, newest last. */
  readonly theirs: readonly Change[];
  /** The changes in `theirs` to fields that the user has changed too. For each, the user has to choose a value. */
  readonly clashes: readonly Change[];
}

export function beginDraft(base: KubernetesObject): Draft {
  return { base, edited: base, theirs: [], clashes: [] };
}

/** Reapplies the user's changes to the newly stored object. */
export function rebase(draft: Draft, stored: KubernetesObject): Draft {
  const arrived = listFineChanges(draft.base, stored);
  if (arrived.length === 0) return draft;
  const mine = listFineChanges(draft.base, draft.edited);
  const edited = applyChanges(stored, mine);
  const clashing = arrived.filter(
    ({ path, after }) =>
      mine.some((own) => overlaps(own.path, path)) && !isSame(valueAt(edited, path), after),
  );
  const isUntouched = ({ path }: Change): boolean => !arrived.some((one) => overlaps(one.path, path));
  return {
    base: stored,
    edited,
    theirs: [...draft.theirs.filter(isUntouched), ...arrived],
    clashes: [...draft.clashes.filter(isUntouched), ...clashing],
  };
}

/** Returns the changes to save. Annotations are written individually, because kubectl's may exist beside those in the form. */
export function listWrites({ base, edited }: Draft): readonly Change[] {
  const annotations = edited.metadata.annotations ?? (base.metadata.annotations && {});
  return listChanges(base, withValue(edited, ['metadata', 'annotations'], annotations));
}

/** Returns the draft after `sent` was stored. Edits made while the request was pending are kept. */
export function afterSaving(draft: Draft, sent: KubernetesObject, stored: KubernetesObject): Draft {
  return { ...beginDraft(stored), edited: applyChanges(stored, listFineChanges(sent, draft.edited)) };
}

export function settleClash(draft: Draft, clash: Change, winner: 'mine' | 'theirs'): Draft {
  return {
    ...draft,
    edited: winner === 'mine' ? draft.edited : withValue(draft.edited, clash.path, clash.after),
    clashes: draft.clashes.filter((one) => one !== clash),
  };
}
