import { isDeepStrictEqual } from 'node:util';
import { isApiError } from '../api/api-error.ts';
import type { KubernetesObject } from '../api/meta.ts';
import { keyOf, type Resource } from '../api/resource.ts';
import { withoutManagedFields } from '../api/without-managed-fields.ts';
import type { Clock } from '../base/clock.ts';
import { describeError } from '../base/describe-error.ts';
import type { Logger } from '../base/logger.ts';
import { backoffMs, isAborted, pause, type Random } from './backoff.ts';
import type { ClusterApi, ListOptions, WatchEvent } from './cluster-api.ts';
import type { Informer, InformerChange } from './informer.ts';
import { confineError } from '../base/confine-error.ts';

export interface InformerOptions {
  readonly clusterApi: Pick<ClusterApi, 'list' | 'watch'>;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Watches only a subset of the kind. */
  readonly scope?: Pick<ListOptions, 'fieldSelector' | 'labelSelector' | 'namespace'>;
}

const backoff = { initialMs: 250, maxMs: 15_000 };
// A new cluster defines its kinds within seconds. Exponential backoff could double the time that its first member waits.
const promptTriesForKind = 20;
// A watch that lasted this long was healthy, so its end resets the count of consecutive failures.
const healthyWatchMs = 10_000;
// A periodic relist picks up any change that a watch has silently missed.
const relistMs = 10 * 60_000;

export function createInformer<T extends KubernetesObject>(
  resource: Resource<T>,
  options: InformerOptions,
): Informer<T> {
  return new Reflector(resource, options);
}

class Reflector<T extends KubernetesObject> implements Informer<T> {
  readonly #resource: Resource<T>;
  readonly #options: InformerOptions;
  readonly #logger: Logger;
  readonly #objects = new Map<string, T>();
  readonly #texts = createSharedTexts();
  readonly #subscribers = new Set<(change: InformerChange<T>) => void>();
  readonly #firstList = Promise.withResolvers<undefined>();
  readonly synced: Promise<void> = this.#firstList.promise;
  #listed: readonly T[] | undefined;
  /** Where the next watch starts. Undefined forces a new list. */
  #resourceVersion: string | undefined;
  #failures = 0;
  #triesForKind = 0;
  #started = false;
  #hasSynced = false;

  constructor(resource: Resource<T>, options: InformerOptions) {
    this.#resource = resource;
    this.#options = options;
    this.#logger = options.logger.child({ informer: resource.plural });
  }

  start(signal: AbortSignal): void {
    if (this.#started) return;
    this.#started = true;
    void this.#follow(signal);
  }

  get(key: string): T | undefined {
    return this.#objects.get(key);
  }

  list(): readonly T[] {
    this.#listed ??= [...this.#objects.values()];
    return this.#listed;
  }

  subscribe(changed: (change: InformerChange<T>) => void): () => void {
    this.#subscribers.add(changed);
    return () => this.#subscribers.delete(changed);
  }

  async #follow(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const startedMs = this.#options.clock.monotonicMs();
      let isKindAwaited = false;
      try {
        this.#resourceVersion ??= await this.#relist(signal);
        await this.#watch(this.#resourceVersion, signal);
      } catch (error) {
        if (isAborted(signal)) return;
        this.#note(error);
        isKindAwaited = this.#isKindMissing(error) && (this.#triesForKind += 1) <= promptTriesForKind;
      }
      const livedMs = this.#options.clock.monotonicMs() - startedMs;
      this.#failures = livedMs >= healthyWatchMs || isKindAwaited ? 1 : this.#failures + 1;
      if (!(await pause(this.#options.clock, this.#pauseMs(), signal))) return;
    }
  }

  #pauseMs(): number {
    return backoffMs(backoff, this.#failures, this.#options.random);
  }

  #isKindMissing(error: unknown): boolean {
    return !this.#hasSynced && isApiError(error, 'NotFound');
  }

  #note(error: unknown): void {
    // If the server was only unavailable, the watch can resume at the same version. Other errors need a new list.
    if (!isApiError(error, 'ServiceUnavailable', 'TooManyRequests')) this.#resourceVersion = undefined;
    const fields = { reason: describeError(error), failures: this.#failures };
    const message = 'watching the API failed, retrying';
    // Expired history after a long absence is normal, as is a kind that a new cluster has not defined yet. An outage logs one
    // warning.
    const isUsual = isApiError(error, 'Expired') || this.#isKindMissing(error);
    if (isUsual || this.#failures > 0) this.#logger.debug(fields, message);
    else this.#logger.warn(fields, message);
  }

  async #relist(signal: AbortSignal): Promise<string> {
    const { clusterApi, scope } = this.#options;
    // The first list may be stale, so that it works on a member without quorum. Later lists must not be older than what was
    // seen.
    const version = this.#hasSynced ? {} : { resourceVersion: '0' };
    const { items, resourceVersion } = await clusterApi.list(
      this.#resource,
      { ...scope, ...version },
      signal,
    );
    const gone = new Set(this.#objects.keys());
    for (const item of items) {
      gone.delete(keyOf(item));
      this.#put(item);
    }
    for (const key of gone) this.#remove(key);
    this.#hasSynced = true;
    this.#firstList.resolve(undefined);
    return resourceVersion;
  }

  async #watch(resourceVersion: string, signal: AbortSignal): Promise<void> {
    const { clock, clusterApi, scope } = this.#options;
    const ended = new AbortController();
    const cancel = clock.after(relistMs, () => {
      this.#resourceVersion = undefined;
      ended.abort();
    });
    const either = AbortSignal.any([signal, ended.signal]);
    try {
      for await (const event of clusterApi.watch(this.#resource, { ...scope, resourceVersion }, either)) {
        this.#apply(event);
      }
    } finally {
      cancel();
    }
  }

  #apply(event: WatchEvent<T>): void {
    if (event.type === 'BOOKMARK') {
      this.#resourceVersion = event.resourceVersion;
      return;
    }
    if (event.type === 'DELETED') this.#remove(keyOf(event.object), event.object);
    else this.#put(event.object);
    this.#resourceVersion = event.object.metadata.resourceVersion;
  }

  #put(received: T): void {
    const after = withoutManagedFields(received);
    const key = keyOf(after);
    const before = this.#objects.get(key);
    if (before !== undefined && isSame(before, after)) return;
    this.#shareTexts(after);
    this.#objects.set(key, after);
    this.#report(before === undefined ? { key, after } : { key, before, after });
  }

  /** Skips the metadata, where most strings are unique to the object. */
  #shareTexts({ metadata: _own, ...content }: T): void {
    this.#texts.share(content);
  }

  #remove(key: string, last = this.#objects.get(key)): void {
    this.#objects.delete(key);
    if (last !== undefined) this.#report({ key, before: last });
  }

  #report(change: InformerChange<T>): void {
    this.#listed = undefined;
    const subject = `${this.#resource.kind} ${change.key}`;
    for (const changed of this.#subscribers) confineError(subject, () => changed(change));
  }
}

function isSame(before: KubernetesObject, after: KubernetesObject): boolean {
  const { resourceVersion } = after.metadata;
  if (resourceVersion === undefined) return isDeepStrictEqual(before, after);
  return resourceVersion === before.metadata.resourceVersion && before.metadata.uid === after.metadata.uid;
}

/** Interns the strings that objects have in common. Parsing JSON from the API creates a new copy for each object. */
interface SharedTexts {
  /** Replaces the value's strings with their interned copies, in place. */
  share(value: object): void;
}

// Common strings are rarely long, and long ones would take most of the table's memory.
const maxTexts = 4_096;
const lengths = { min: 4, max: 256 };

/**
 * Thousands of objects of one kind repeat the same strings: condition types, reasons and messages, times and digests. These
 * make up half of a cache's memory.
 */
function createSharedTexts(): SharedTexts {
  const texts = new Map<string, string>();
  const one = (text: string): string => {
    if (text.length < lengths.min || text.length > lengths.max) return text;
    const known = texts.get(text);
    if (known !== undefined) return known;
    if (texts.size >= maxTexts) texts.clear();
    texts.set(text, text);
    return text;
  };
  const share = (value: object): void => {
    if (Object.isFrozen(value)) return;
    const members = value as Record<string, unknown>; // arrays too: their indexes are keys
    for (const key of Object.keys(members)) {
      const member = members[key];
      if (typeof member === 'string') members[key] = one(member);
      else if (typeof member === 'object' && member !== null) share(member);
    }
  };
  return { share };
}
