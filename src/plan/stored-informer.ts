import type { KubernetesObject } from '../api/meta.ts';
import { keyOf, parseKey, type Resource } from '../api/resource.ts';
import type { StoreView } from '../apiserver/admission/store-view.ts';
import type { Informer, InformerChange } from '../runtime/informer.ts';

/** Gives the planners of controllers and host agents their usual cache, filled from a view of the store. */
export class StoredInformer<T extends KubernetesObject> implements Informer<T> {
  readonly synced = Promise.resolve();
  readonly #resource: Resource<T>;
  readonly #view: StoreView;
  readonly #replaced = new Map<string, T>();
  readonly #subscribers = new Set<(change: InformerChange<T>) => void>();
  #listed: readonly T[] | undefined;

  constructor(resource: Resource<T>, view: StoreView) {
    this.#resource = resource;
    this.#view = view;
  }

  start(): void {
    // There is nothing to start, because this informer reads on demand.
  }

  get(key: string): T | undefined {
    return this.#replaced.get(key) ?? this.#view.get(this.#resource, parseKey(key));
  }

  list(): readonly T[] {
    this.#listed ??= this.#view.list(this.#resource).map((one) => this.#replaced.get(keyOf(one)) ?? one);
    return this.#listed;
  }

  subscribe(changed: (change: InformerChange<T>) => void): () => void {
    this.#subscribers.add(changed);
    return () => void this.#subscribers.delete(changed);
  }

  /** Replaces an existing object, as a controller's write would. */
  replace(after: T): void {
    const key = keyOf(after);
    const before = this.get(key);
    this.#replaced.set(key, after);
    this.#listed = undefined;
    for (const changed of this.#subscribers) changed({ key, after, ...(before && { before }) });
  }
}
