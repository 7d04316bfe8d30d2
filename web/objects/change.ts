import { signal } from '@preact/signals';

import type { KubernetesObject } from '../../src/api/meta.ts';
import type { Resource } from '../../src/api/resource.ts';
import { applyMergePatch } from '../../src/base/merge-patch.ts';
import { nameClearly } from '../api/namespace.ts';
import { invert, listChanges, type Change } from '../model/changes.ts';
import { count, spellWithin } from '../model/words.ts';
import { toChange, toPatch, type Write } from '../model/writes.ts';
import { report, withdrawUndo } from '../widgets/toasts.tsx';
import { commitAll, type Intent } from './commit.tsx';
import type { Some } from './view.ts';

type Undo = () => Promise<void>;

interface Reversal {
  readonly write: Write;
  /** The undo in the notice of the change, which may cover other objects too. */
  readonly offer: Undo;
}

// The last change of each object, by UID. The map is changed in place, because copying it for each of ten thousand stopped
// instances would stall the page.
const reversals = signal({ byUid: new Map<string | undefined, Reversal>() });

/** Returns the undo of this page's last change to the object. It is available while the page stays open. */
export function findUndo({ metadata }: KubernetesObject): Undo | undefined {
  const reversal = reversals.value.byUid.get(metadata.uid);
  return reversal && (() => revert([reversal.write], reversal.offer));
}

async function revert(writes: readonly Write[], offer: Undo): Promise<void> {
  const { byUid } = reversals.peek();
  await commitAll(writes, { verb: 'Revert' }, ({ object: { metadata } }) => {
    if (byUid.get(metadata.uid)?.offer === offer) byUid.delete(metadata.uid);
  });
  reversals.value = { byUid };
  withdrawUndo(offer);
  const [first, ...rest] = writes.map(({ object }) => object);
  if (first !== undefined) report({ text: `Reverted the change to ${nameAll([first, ...rest])}.` });
}

/** Returns one undo for all these changes. */
export function rememberUndo<T extends KubernetesObject>(
  resource: Resource<T>,
  made: ReadonlyMap<T, readonly Change[]>,
): Undo {
  const writes = [...made].map(([object, changes]) => toChange(resource, object, invert(changes)));
  const offer: Undo = () => revert(writes, offer);
  const { byUid } = reversals.peek();
  for (const write of writes) byUid.set(write.object.metadata.uid, { write, offer });
  reversals.value = { byUid };
  return offer;
}

/** `web`, `shop/web`, or `3 instances`. */
export function nameAll(objects: Some<KubernetesObject>): string {
  const [{ kind, metadata }] = objects;
  return objects.length === 1 ? nameClearly(metadata) : count(objects.length, spellWithin(kind));
}

/** Writes a merge patch to each object, reports `done`, and offers an undo. */
export async function changeAll<T extends KubernetesObject>(
  resource: Resource<T>,
  objects: Some<T>,
  done: string,
  patchFor: (object: T) => object,
  intent: Intent = { verb: 'Change' },
): Promise<void> {
  const made = new Map<T, readonly Change[]>();
  let undo: Undo;
  try {
    await commitAll(
      objects.map((object) => toPatch(resource, object, patchFor(object))),
      { subject: nameAll(objects), ...intent },
      ({ object, patch }) => made.set(object, listChanges(object, applyMergePatch(object, patch))),
    );
  } finally {
    undo = rememberUndo(resource, made);
  }
  report({ text: done, undo });
}
