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
  /** Resolves when the watch stands. Its events come in batches, and end or throw when it does. */
  readonly watch: (version: string, signal: AbortSignal) => Promise<AsyncIterable<readonly WatchEvent<T>[]>>;
  readonly sleep: (ms: number) => Promise<void>;
  /** Called for each batch; whoever draws decides how often to look. */
  readonly onChange: () => void;
}

interface Entry<T> {
  readonly key: string;
  readonly sortKey: string;
  object: T;
}

function toEntry<T extends KubernetesObject>(object: T): Entry<T> {
  const key = keyOf(object);
  // A space sorts before all that a name may have, so "a/x" stands before "a-b/x".
  return { key, sortKey: toSortKey(key.replace('/', ' ')), object };
}

const mostPauseMs = 4_000;

/** The objects of one kind, kept as the API has them: a list, then a watch from there. What it has stays while it is cut off. */
export class LiveList<T extends KubernetesObject> {
  /** A whole list has arrived. */
  isLoaded = false;
  /** Why it does not follow the API just now. */
  error: unknown;
  readonly #deps: LiveListDeps<T>;
  #entries = new Map<string, Entry<T>>();
  /** Sorted when somebody asks, and again only after an object has come or gone. */
  #order: Entry<T>[] = [];
  #added: Entry<T>[] = [];
  #version: string | undefined;

  constructor(deps: LiveListDeps<T>) {
    this.#deps = deps;
  }

  get(key: string): T | undefined {
    return this.#entries.get(key)?.object;
  }

  /** By namespace and name. */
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
        // A browser does not tell why a WebSocket was refused. The list does.
        if (isApiError(error) || failures > 1) this.#version = undefined;
        if (!isApiError(error, 'Expired')) this.#report(error);
      }
      await this.#deps.sleep(Math.min(100 * 2 ** failures, mostPauseMs));
    }
  }

  /** The first time each page shows as it comes. Later the old objects stay until all the new ones are there. */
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
