import { signal } from '@preact/signals';

import type { KubernetesObject } from '../../src/api/meta.ts';
import type { Resource } from '../../src/api/resource.ts';
import { nameClearly } from '../api/namespace.ts';
import { describeError } from '../api/request.ts';
import { mergePatch, writeChanges } from '../api/write.ts';
import { applyMergePatch, invert, listChanges, type Change } from '../model/changes.ts';
import { count, spellWithin } from '../model/words.ts';
import { tell } from '../widgets/toasts.tsx';
import type { Some } from './view.ts';

/** By uid: takes back the last change that was made here, for as long as the page is open. */
export const undoers = signal<ReadonlyMap<string | undefined, () => Promise<void>>>(new Map());

export function rememberUndo<T extends KubernetesObject>(
  resource: Resource<T>,
  object: T,
  changes: readonly Change[],
): () => Promise<void> {
  const { uid, name } = object.metadata;
  const undo = async (): Promise<void> => {
    await writeChanges(resource, object, invert(changes));
    undoers.value = new Map([...undoers.peek()].filter(([, one]) => one !== undo));
    tell({ text: `The change of ${name} is taken back.` });
  };
  undoers.value = new Map([...undoers.peek(), [uid, undo]]);
  return undo;
}

/** `web`, `shop/web`, or `3 instances`. */
export function nameAll(objects: Some<KubernetesObject>): string {
  const [{ kind, metadata }] = objects;
  return objects.length === 1 ? nameClearly(metadata) : count(objects.length, spellWithin(kind));
}

const atOnce = 4;

/** One that fails keeps none of the others from it; the error then names each. */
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

/** Writes a merge patch to each, says `done`, and offers to take it back. */
export async function changeAll<T extends KubernetesObject>(
  resource: Resource<T>,
  objects: Some<T>,
  done: string,
  patchFor: (object: T) => object,
): Promise<void> {
  const undos = new Map<T, () => Promise<void>>();
  await forEach(objects, async (object) => {
    const patch = patchFor(object);
    await mergePatch(resource, object, patch);
    undos.set(object, rememberUndo(resource, object, listChanges(object, applyMergePatch(object, patch))));
  });
  tell({ text: done, undo: () => forEach(objects, async (object) => undos.get(object)?.()) });
}
