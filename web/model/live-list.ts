import { ApiError, isApiError, type Status } from '../../src/api/api-error.ts';
import type { KubernetesObject } from '../../src/api/meta.ts';
import { keyOf } from '../../src/api/resource.ts';
import { toSortKey } from './words.ts';

export interface Page<T> {
  readonly metadata: { readonly resourceVersion: string; readonly continue?: string };
  readonly items: readonly T[];
}

export type WatchEvent<T> =
  | { readonly type: 'ADDED' | 'BOOKMARK' | 'DELETED' | 'MODIFIED'; readonly object: T }
  | { readonly type: 'ERROR'; readonly object: Status };

export interface LiveListDeps<T> {
  readonly list: (continueToken: string | undefined, signal: AbortSignal) => Promise<Page<T>>;
  /** Resolves when the watch is established. Its events arrive in batches, and end or throw with the watch. */
  readonly watch: (version: string, signal: AbortSignal) => Promise<AsyncIterable<readonly WatchEvent<T>[]>>;
  readonly sleep: (ms: number) => Promise<void>;
  /** Called for each batch. The consumer decides how often to render. */
  readonly onChange: () => void;
}

interface Entry<T> {
  readonly key: string;
  readonly sortKey: string;
  object: T;
}

function toEntry<T extends KubernetesObject>(object: T): Entry<T> {
  const key = keyOf(object);
  // A space sorts before every character of a name, so "a/x" comes before "a-b/x".
  return { key, sortKey: toSortKey(key.replace('/', ' ')), object };
}

const maxPauseMs = 4_000;

/** A cache of one kind's objects: a list, then a watch from its version. It keeps its objects while disconnected. */
export class LiveList<T extends KubernetesObject> {
  /** A complete list has arrived. */
  isLoaded = false;
  /** Why the cache is currently not following the API. */
  error: unknown;
  readonly #deps: LiveListDeps<T>;
  #entries = new Map<string, Entry<T>>();
  /** Sorted on demand, and again only after an object was added or removed. */
  #order: Entry<T>[] = [];
  #added: Entry<T>[] = [];
  #version: string | undefined;

  constructor(deps: LiveListDeps<T>) {
    this.#deps = deps;
  }

  get(key: string): T | undefined {
    return this.#entries.get(key)?.object;
  }

  /** Sorted by namespace and name. */
  list(): readonly T[] {
    if (this.#added.length > 0 || this.#order.length !== this.#entries.size) this.#sort();
    return this.#order.map(({ object }) => object);
  }

  async run(signal: AbortSignal): Promise<void> {
    for (let failures = 0; !signal.aborted; failures += 1) {
      try {
        this.#version ??= await this.#load(signal);
        const batches = await this.#deps.watch(this.#version, signal);
        this.#report(undefined);
        for await (const events of batches) {
          events.forEach((event) => this.#apply(event));
          failures = 0;
          this.#deps.onChange();
        }
      } catch (error) {
        // A browser does not expose why a WebSocket was refused, so list again to get the error.
        if (isApiError(error) || failures > 1) this.#version = undefined;
        if (!isApiError(error, 'Expired')) this.#report(error);
      }
      await this.#deps.sleep(Math.min(100 * 2 ** failures, maxPauseMs));
    }
  }

  /** On the first load each page is shown as it arrives. Later, the old objects stay until the new list is complete. */
  async #load(signal: AbortSignal): Promise<string> {
    const loaded = new Map<string, Entry<T>>();
    for (let token: string | undefined; ;) {
      const { items, metadata } = await this.#deps.list(token, signal);
      for (const entry of items.map(toEntry)) loaded.set(entry.key, entry);
      token = metadata.continue || undefined;
      if (!this.isLoaded || token === undefined) {
        [this.#entries, this.#order, this.#added] = [loaded, [], [...loaded.values()]];
        this.isLoaded ||= token === undefined;
        this.#deps.onChange();
      }
      if (token === undefined) return metadata.resourceVersion;
    }
  }

  #apply({ type, object }: WatchEvent<T>): void {
    if (type === 'ERROR') throw new ApiError(object);
    const version = object.metadata.resourceVersion;
    if (type !== 'BOOKMARK') {
      const known = this.#entries.get(keyOf(object));
      if (Number(version) < Number(known?.object.metadata.resourceVersion)) return;
      if (type === 'DELETED') this.#entries.delete(keyOf(object));
      else if (known !== undefined) known.object = object;
      else this.#add(toEntry(object));
    }
    if (Number(version) > Number(this.#version)) this.#version = version;
  }

  #add(entry: Entry<T>): void {
    this.#entries.set(entry.key, entry);
    this.#added.push(entry);
  }

  #sort(): void {
    const present = [...this.#order, ...this.#added].filter(
      (entry) => this.#entries.get(entry.key) === entry,
    );
    this.#order = present.sort((a, b) => (a.sortKey < b.sortKey ? -1 : 1));
    this.#added = [];
  }

  #report(error: unknown): void {
    this.error = error;
    this.#deps.onChange();
  }
}
