import { Observable } from 'rxjs';
import type { KubernetesObject } from '../api/meta.ts';
import { keyOf } from '../api/resource.ts';
import type { Clock } from '../base/clock.ts';
import type { Informer } from './informer.ts';
import { KeyStream } from './key-stream.ts';
import { hasSpecChanged } from './what-changed.ts';

// A leaky bucket per namespace: 16 new or changed specs at once, or ten per second, are not a burst.
const writeMs = 100;
const bucketMs = 16 * writeMs;
// A pause of this length ends a burst.
const quietMs = 500;
// The longest delay while a burst goes on: half the time after which a missing dependency makes an object `Stalled`.
const limitMs = 5_000;

interface Bucket {
  readonly held: Set<string>;
  emptyMs: number;
  lastMs: number;
  releaseMs: number;
  cancel?: () => void;
}

/**
 * Like `ownKeys`, but holds back the keys of a burst of writes until it ends. Controllers share the API server's thread, so
 * their writes would slow down the client that is still sending. An object that changed many times is also reconciled only
 * once, and one whose dependencies come later in the same apply is not reported as blocked first.
 */
export function debouncedOwnKeys<T extends KubernetesObject>(informer: Informer<T>, clock: Clock): KeyStream {
  return new KeyStream(
    new Observable<string>((observer) => {
      const buckets = new Map<string, Bucket>();

      function add(namespace: string, key: string): void {
        const nowMs = clock.monotonicMs();
        const known = buckets.get(namespace);
        const bucket: Bucket = known ?? {
          held: new Set(),
          emptyMs: nowMs,
          lastMs: nowMs,
          releaseMs: nowMs + limitMs,
        };
        const emptyMs = Math.max(bucket.emptyMs, nowMs) + writeMs;
        bucket.emptyMs = Math.min(emptyMs, nowMs + bucketMs);
        bucket.lastMs = nowMs;
        buckets.set(namespace, bucket);
        if (known === undefined) review(namespace, bucket);
        // Keys stay in order, because the instance that is queued first is placed first.
        if (emptyMs > bucket.emptyMs || bucket.held.size > 0) bucket.held.add(key);
        else observer.next(key);
      }

      function review(namespace: string, bucket: Bucket): void {
        const nowMs = clock.monotonicMs();
        if (nowMs >= Math.min(bucket.lastMs + quietMs, bucket.releaseMs)) {
          bucket.releaseMs = nowMs + limitMs;
          for (const key of bucket.held) observer.next(key);
          bucket.held.clear();
        }
        const nextMs = Math.min(bucket.lastMs + quietMs, bucket.releaseMs) - nowMs;
        if (nextMs <= 0) buckets.delete(namespace);
        else bucket.cancel = clock.after(nextMs, () => review(namespace, bucket));
      }

      const unsubscribe = informer.subscribe((change) => {
        const { key, after } = change;
        const { namespace = '', deletionTimestamp } = after?.metadata ?? {};
        if (after === undefined || deletionTimestamp !== undefined) observer.next(key);
        else if (hasSpecChanged(change)) add(namespace, key);
        // A held key must not pass here, or the echo of each status write would reconcile the next spec at once.
        else if (buckets.get(namespace)?.held.has(key) !== true) observer.next(key);
      });
      for (const object of informer.list()) observer.next(keyOf(object));
      return () => {
        unsubscribe();
        for (const { cancel } of buckets.values()) cancel?.();
      };
    }),
  );
}
