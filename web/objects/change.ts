import { signal } from '@preact/signals';

import type { KubernetesObject } from '../../src/api/meta.ts';
import type { Resource } from '../../src/api/resource.ts';
import { applyMergePatch } from '../../src/base/merge-patch.ts';
import { nameClearly } from '../api/namespace.ts';
import { describeError } from '../api/request.ts';
import { mergePatch, writeChanges } from '../api/write.ts';
import { invert, listChanges, type Change } from '../model/changes.ts';
import { count, spellWithin } from '../model/words.ts';
import { report } from '../widgets/toasts.tsx';
import type { Some } from './view.ts';

type Undo = () => Promise<void>;

// The undo functions, by UID. The map is changed in place, because copying it for each of ten thousand stopped
// instances would stall the page.
const undoers = signal({ byUid: new Map<string | undefined, Undo>() });

/** Returns the undo of this page's last change to the object. It is available while the page stays open. */
export function findUndo({ metadata }: KubernetesObject): Undo | undefined {
  return undoers.value.byUid.get(metadata.uid);
}

function setUndo({ metadata }: KubernetesObject, undo: Undo | undefined): void {
  const { byUid } = undoers.peek();
  if (undo === undefined) byUid.delete(metadata.uid);
  else byUid.set(metadata.uid, undo);
  undoers.value = { byUid };
}

export function rememberUndo<T extends KubernetesObject>(
  resource: Resource<T>,
  object: T,
  changes: readonly Change[],
): Undo {
  const undo = async (): Promise<void> => {
    await writeChanges(resource, object, invert(changes));
    if (findUndo(object) === undo) setUndo(object, undefined);
    report({ text: `Reverted the change to ${object.metadata.name}.` });
  };
  setUndo(object, undo);
  return undo;
}

/** `web`, `shop/web`, or `3 instances`. */
export function nameAll(objects: Some<KubernetesObject>): string {
  const [{ kind, metadata }] = objects;
  return objects.length === 1 ? nameClearly(metadata) : count(objects.length, spellWithin(kind));
}

const atOnce = 4;

/** A failure does not stop the other objects. The error then names each failed one. */
export async function forEach<T extends KubernetesObject>(
  objects: readonly T[],
  work: (object: T) => Promise<unknown>,
): Promise<void> {
  const [rest, failures] = [objects.values(), [] as string[]];
  const lane = async (): Promise<void> => {
    for (const object of rest)
      await work(object).catch((error: unknown) => {
        if (objects.length === 1) throw error;
        failures.push(`${object.metadata.name}: ${describeError(error)}`);
      });
  };
  await Promise.all(Array.from({ length: atOnce }, lane));
  if (failures.length > 0)
    throw new Error(`${failures.length} of ${objects.length} failed. ${failures.slice(0, 5).join('; ')}`);
}

/** Writes a merge patch to each object, reports `done`, and offers an undo. */
export async function changeAll<T extends KubernetesObject>(
  resource: Resource<T>,
  objects: Some<T>,
  done: string,
  patchFor: (object: T) => object,
): Promise<void> {
  const undos = new Map<T, Undo>();
  await forEach(objects, async (object) => {
    const patch = patchFor(object);
    await mergePatch(resource, object, patch);
    undos.set(object, rememberUndo(resource, object, listChanges(object, applyMergePatch(object, patch))));
  });
  report({ text: done, undo: () => forEach(objects, async (object) => undos.get(object)?.()) });
}
