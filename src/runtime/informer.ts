import type { KubernetesObject } from '../api/meta.ts';

/** A local cache of one kind. It may lag, but never goes back in time. */
export interface Informer<T extends KubernetesObject> {
  /** Lists, then watches, and restarts after any error until the signal aborts. */
  start(signal: AbortSignal): void;
  /** Resolves after the first complete list. */
  readonly synced: Promise<void>;
  /** Takes `namespace/name` or `name`. The result must not be modified. */
  get(key: string): T | undefined;
  list(): readonly T[];
  /** Calls back with the old and the new object; one of them is absent on create and delete. An error affects only that call. */
  subscribe(changed: (change: InformerChange<T>) => void): () => void;
}

export interface InformerChange<T> {
  readonly key: string;
  readonly before?: T;
  readonly after?: T;
}
