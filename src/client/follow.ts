import { setTimeout as sleep } from 'node:timers/promises';
import { Observable } from 'rxjs';
import { ApiError, isApiError, type Status } from '../api/api-error.ts';
import type { KubernetesObject } from '../api/meta.ts';
import { keyOf, resourcePath, type Resource } from '../api/resource.ts';
import type { Change, ListOptions, WatchOptions } from './client.ts';
import { requestJson, type Request, type Transport } from './transport.ts';

/** `SYNCED` follows the objects of the first list. */
export type ListWatchEvent<T> = Change<T> | { readonly type: 'SYNCED' };

type WatchLine<T> =
  | Change<T>
  | { readonly type: 'BOOKMARK'; readonly object: KubernetesObject }
  | { readonly type: 'ERROR'; readonly object: Status };

// The server ends each watch after a minute, so a connection that has died is noticed soon after.
const watchSeconds = 60;
const watchMs = 75_000;
const backoff = { firstMs: 250, maxMs: 15_000 };

/** Lists all namespaces if `options` names none. */
export async function listObjects<T extends KubernetesObject>(
  send: Transport,
  resource: Resource<T>,
  options: ListOptions,
  signal?: AbortSignal,
): Promise<{ readonly version: string; readonly items: T[] }> {
  type List = { metadata: { resourceVersion: string }; items: T[] };
  const { metadata, items } = await requestJson<List>(send, buildRequest(resource, options), signal);
  const { apiVersion, kind } = resource;
  return { version: metadata.resourceVersion, items: items.map((item) => ({ ...item, apiVersion, kind })) };
}

/** A failure of the first list is final, because it is usually a caller's mistake. Later ones are retried, except refusals. */
export function listAndWatch<T extends KubernetesObject>(
  send: Transport,
  resource: Resource<T>,
  options: WatchOptions,
): Observable<ListWatchEvent<T>> {
  return new Observable((subscriber) => {
    const stopped = new AbortController();
    const follower = new Follower(send, resource, options, (followed) => subscriber.next(followed));
    follower.run(stopped.signal).catch((error: unknown) => subscriber.error(error));
    return () => stopped.abort();
  });
}

class Follower<T extends KubernetesObject> {
  readonly #send: Transport;
  readonly #resource: Resource<T>;
  readonly #options: WatchOptions;
  readonly #emit: (followed: ListWatchEvent<T>) => void;
  readonly #known = new Map<string, T>();
  /** The resourceVersion to resume from. Undefined when it has expired on the server. */
  #version: string | undefined;

  constructor(
    send: Transport,
    resource: Resource<T>,
    options: WatchOptions,
    emit: (followed: ListWatchEvent<T>) => void,
  ) {
    this.#send = send;
    this.#resource = resource;
    this.#options = options;
    this.#emit = emit;
  }

  async run(signal: AbortSignal): Promise<void> {
    await this.#relist(signal);
    this.#emit({ type: 'SYNCED' });
    for (let failures = 0; ;) {
      try {
        await this.#watch(this.#version ?? (await this.#relist(signal)), signal);
        failures = 0;
      } catch (error) {
        signal.throwIfAborted();
        if (!isApiError(error) || (error.code < 500 && ![410, 429].includes(error.code))) throw error;
        if (error.code === 410) this.#version = undefined;
        else this.#options.onRetry?.(error);
        failures += 1;
      }
      await sleep(Math.min(backoff.maxMs, backoff.firstMs * 2 ** failures), undefined, { signal });
    }
  }

  /** Lists again and emits the difference from the known objects, so that a gap in the watch loses no deletion. */
  async #relist(signal: AbortSignal): Promise<string> {
    const { items, version } = await listObjects(this.#send, this.#resource, this.#options, signal);
    const uids = new Set(items.map(({ metadata }) => metadata.uid));
    for (const object of this.#known.values())
      if (!uids.has(object.metadata.uid)) this.#apply({ type: 'DELETED', object });
    for (const object of items) {
      const before = this.#known.get(keyOf(object));
      if (before?.metadata.resourceVersion !== object.metadata.resourceVersion)
        this.#apply({ type: before === undefined ? 'ADDED' : 'MODIFIED', object });
    }
    return (this.#version = version);
  }

  async #watch(resourceVersion: string, signal: AbortSignal): Promise<void> {
    const { query, ...request } = buildRequest(this.#resource, this.#options);
    const watching = {
      watch: 'true',
      resourceVersion,
      allowWatchBookmarks: 'true',
      timeoutSeconds: String(watchSeconds),
    };
    let rest = '';
    for await (const chunk of this.#send({ ...request, query: { ...query, ...watching } }, watchMs, signal)) {
      const lines = (rest + chunk).split('\n');
      rest = lines.pop() ?? '';
      for (const line of lines) {
        const event = JSON.parse(line) as WatchLine<T>; // the server validates what it stores
        if (event.type === 'ERROR') throw new ApiError(event.object);
        this.#version = event.object.metadata.resourceVersion;
        if (event.type !== 'BOOKMARK') this.#apply(event);
      }
    }
  }

  #apply({ type, object }: Change<T>): void {
    if (type === 'DELETED') this.#known.delete(keyOf(object));
    else this.#known.set(keyOf(object), object);
    this.#emit({ type, object });
  }
}

function buildRequest(
  resource: Resource<KubernetesObject>,
  { namespace, labelSelector, fieldSelector }: ListOptions,
): Request {
  return {
    method: 'GET',
    path: resourcePath(resource, namespace === undefined ? {} : { namespace }),
    query: { labelSelector, fieldSelector },
  };
}
