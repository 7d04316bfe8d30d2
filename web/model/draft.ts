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

/** An object that a person edits while others may change it. */
export interface Draft {
  /** As it is stored. */
  readonly base: KubernetesObject;
  /** With the person's changes. */
  readonly edited: KubernetesObject;
  /** What others have changed since the person began, newest last. */
  readonly theirs: readonly Change[];
  /** Of those, the ones in fields that the person has changed too. Each waits for a word on which value counts. */
  readonly clashes: readonly Change[];
}

export function beginDraft(base: KubernetesObject): Draft {
  return { base, edited: base, theirs: [], clashes: [] };
}

/** Lays the person's changes over what is stored now. */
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

/** What saving has to write. Annotations go one by one: beside those that the form shows there may be kubectl's. */
export function listWrites({ base, edited }: Draft): readonly Change[] {
  const annotations = edited.metadata.annotations ?? (base.metadata.annotations && {});
  return listChanges(base, withValue(edited, ['metadata', 'annotations'], annotations));
}

/** `sent` is stored now. What has changed in the form while that was on its way stays. */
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
