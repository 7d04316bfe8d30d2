import type { KubernetesObject } from '../api/meta.ts';
import { keyOf } from '../api/resource.ts';
import { confineError } from '../base/confine-error.ts';
import type { Informer, InformerChange } from './informer.ts';

/** Calls back for each existing object as if it had just been created, and then for every change. An error stays with its object. */
export function followObjects<T extends KubernetesObject>(
  informer: Informer<T>,
  changed: (change: InformerChange<T>) => void,
): () => void {
  for (const after of informer.list()) confineError(after, () => changed({ key: keyOf(after), after }));
  return informer.subscribe(changed);
}
