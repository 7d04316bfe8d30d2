import type { KubernetesObject } from '../../../src/api/meta.ts';
import { keyOf } from '../../../src/api/resource.ts';
import type { Informer, InformerChange } from '../../../src/runtime/informer.ts';

/** A cache that the test fills by hand. */
export class InformerCache<T extends KubernetesObject> implements Informer<T> {
  readonly objects = new Map<string, T>();
  readonly subscribers = new Set<(change: InformerChange<T>) => void>();
  readonly synced = Promise.resolve();
  readonly start = (): void => undefined;
  readonly get = (key: string): T | undefined => this.objects.get(key);
  readonly list = (): readonly T[] => [...this.objects.values()];

  subscribe(changed: (change: InformerChange<T>) => void): () => void {
    this.subscribers.add(changed);
    return () => this.subscribers.delete(changed);
  }

  put(after: T): void {
    const key = keyOf(after);
    const before = this.objects.get(key);
    this.objects.set(key, after);
    for (const report of this.subscribers)
      report(before === undefined ? { key, after } : { key, before, after });
  }

  remove(key: string): void {
    const before = this.objects.get(key);
    this.objects.delete(key);
    if (before !== undefined) for (const report of this.subscribers) report({ key, before });
  }
}
