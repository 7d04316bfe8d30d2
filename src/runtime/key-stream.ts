import {
  buffer,
  exhaustMap,
  filter,
  from,
  map,
  merge,
  mergeAll,
  mergeMap,
  Observable,
  partition,
  share,
} from 'rxjs';
import type { KubernetesObject } from '../api/meta.ts';
import { keyOf } from '../api/resource.ts';
import type { Clock } from '../base/clock.ts';
import { alignTimer } from '../base/align-timer.ts';
import { repeat } from '../base/repeat.ts';
import type { ChangeSource } from './create-change-waiter.ts';
import type { Informer, InformerChange } from './informer.ts';
import type { WorkQueue } from './work-queue.ts';
import { confineError } from '../base/confine-error.ts';

/** A source of work-queue keys. Changes are reduced to keys here, so consumers never see events. */
export class KeyStream {
  readonly keys: Observable<string>;

  constructor(keys: Observable<string>) {
    this.keys = keys;
  }

  /** Splits the stream into the keys that pass the test, and the others. */
  split(test: (key: string) => boolean): readonly [KeyStream, KeyStream] {
    const [passed, others] = partition(
      this.keys.pipe(share()),
      (key) => confineError(key, () => test(key)) ?? false,
    );
    return [new KeyStream(passed), new KeyStream(others)];
  }

  /** Emits the keys of each window at its end, without duplicates. */
  inWindows(quietMs: number, clock: Clock): KeyStream {
    return new KeyStream(inWindows(this.keys, quietMs, clock));
  }

  /** Adds keys to the queue until the signal aborts. */
  feed(queue: Pick<WorkQueue, 'add'>, signal: AbortSignal): void {
    if (signal.aborted) return;
    const subscription = this.keys.subscribe((key) => queue.add(key));
    signal.addEventListener('abort', () => subscription.unsubscribe(), { once: true });
  }
}

/** The keys of the informer's own objects: all of them at the start, and then each whose change `matters`. */
export function ownKeys<T extends KubernetesObject>(
  informer: Informer<T>,
  matters: (change: InformerChange<T>) => boolean = () => true,
): KeyStream {
  return new KeyStream(
    new Observable<string>((observer) => {
      const unsubscribe = informer.subscribe((change) => {
        if (confineError(change.key, () => matters(change)) ?? true) observer.next(change.key);
      });
      for (const object of informer.list()) observer.next(keyOf(object));
      return unsubscribe;
    }),
  );
}

/**
 * The keys that a change of another kind concerns. `quietMs` merges a burst: the keys of one window are emitted at its end,
 * without duplicates.
 */
export function relatedKeys<T extends KubernetesObject>(
  informer: Informer<T>,
  toKeys: (change: InformerChange<T>) => Iterable<string>,
  window?: { readonly quietMs: number | (() => number); readonly clock: Clock },
): KeyStream {
  const changes = new Observable<InformerChange<T>>((observer) =>
    informer.subscribe((change) => {
      observer.next(change);
    }),
  );
  const keys = changes.pipe(
    map((change) => collectKeys(change.key, () => toKeys(change))),
    // Drop empty lists early: most changes yield no keys, and `mergeAll` subscribes to each list.
    filter((found) => found.length > 0),
    mergeAll(),
  );
  return new KeyStream(window === undefined ? keys : inWindows(keys, window.quietMs, window.clock));
}

/** Calls `toKeys` once at the end of each burst of changes. For changes that may concern any of thousands of objects. */
export function debouncedKeys<T extends KubernetesObject>(
  informer: Informer<T>,
  matters: (change: InformerChange<T>) => boolean,
  toKeys: () => Iterable<string>,
  { quietMs, clock }: { readonly quietMs: number; readonly clock: Clock },
): KeyStream {
  const marks = relatedKeys(
    informer,
    (change) => ((confineError(change.key, () => matters(change)) ?? true) ? [''] : []),
    { quietMs, clock },
  );
  return new KeyStream(marks.keys.pipe(mergeMap(() => from(collectKeys('debounced keys', toKeys)))));
}

/** Emits the keys periodically, for state that changes without an event. */
export function periodicKeys(
  toKeys: () => Iterable<string>,
  everyMs: number | (() => number),
  clock: Clock,
): KeyStream {
  const nextMs = (): number => alignTimer(clock, typeof everyMs === 'number' ? everyMs : everyMs());
  return new KeyStream(
    new Observable<string>((observer) =>
      repeat(clock, nextMs, () => {
        for (const key of collectKeys('periodic keys', toKeys)) observer.next(key);
      }),
    ),
  );
}

/** Emits the keys on every notification from a source that has no objects of its own. */
export function notifiedKeys(source: ChangeSource, toKeys: () => Iterable<string>): KeyStream {
  return new KeyStream(
    new Observable<string>((observer) =>
      source.subscribe(() => {
        for (const key of collectKeys('notified keys', toKeys)) observer.next(key);
      }),
    ),
  );
}

/** Keys that are looked up once, at the start. The promise must not reject. */
export function initialKeys(keys: Promise<readonly string[]>): KeyStream {
  return new KeyStream(from(keys).pipe(mergeAll()));
}

export function mergeKeys(...streams: readonly KeyStream[]): KeyStream {
  return new KeyStream(merge(...streams.map(({ keys }) => keys)));
}

/**
 * The keys of the objects that pass the test. One for which the test throws is included, so that its own reconcile meets the
 * error and the others are still woken.
 */
export function listKeysWhere<T extends KubernetesObject>(
  objects: Pick<Informer<T>, 'list'>,
  test: (object: T) => boolean | undefined,
): readonly string[] {
  return objects.list().flatMap((object) =>
    confineError(
      object,
      () => test(object),
      () => true,
    ) === true
      ? keyOf(object)
      : [],
  );
}

/** An error in a stream would end it, and with it the process. */
function collectKeys(subject: string, toKeys: () => Iterable<string>): readonly string[] {
  return confineError(subject, () => [...toKeys()]) ?? [];
}

function inWindows(
  keys: Observable<string>,
  quietMs: number | (() => number),
  clock: Clock,
): Observable<string> {
  const shared = keys.pipe(share());
  const ends = shared.pipe(
    exhaustMap(() => afterQuiet(clock, typeof quietMs === 'number' ? quietMs : quietMs())),
  );
  return shared.pipe(
    buffer(ends),
    filter((burst) => burst.length > 0),
    mergeMap((burst) => from(new Set(burst))),
  );
}

function afterQuiet(clock: Clock, ms: number): Observable<undefined> {
  return new Observable((observer) =>
    clock.after(ms, () => {
      observer.next(undefined);
      observer.complete();
    }),
  );
}
