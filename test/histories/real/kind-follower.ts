import { setTimeout as sleep } from 'node:timers/promises';

import { isApiError } from '../../../src/api/api-error.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import type { Resource } from '../../../src/api/resource.ts';
import type { ClusterApi, ObjectList } from '../../../src/runtime/cluster-api.ts';
import type { Observer } from '../record/observer.ts';

const retryMs = 1_000;
/** Lets the other members' watches deliver the states that a list would skip. */
const listDelayMs = 500;

/**
 * Feeds the observer with one kind of one cluster. It watches all members at once and takes each change from the first that
 * has it, so that no time passes in noticing that a member is stopped or has no quorum.
 */
export class KindFollower {
  readonly #resource: Resource<KubernetesObject>;
  readonly #observer: Observer;
  readonly #onChange: () => void;
  /** The revision of each name's latest change, including its deletion. */
  readonly #revisions = new Map<string, number>();
  #listed = 0;
  #latest = 0;

  constructor(resource: Resource<KubernetesObject>, observer: Observer, onChange: () => void) {
    this.#resource = resource;
    this.#observer = observer;
    this.#onChange = onChange;
  }

  /** Resolves after the first list, and follows until the signal aborts. */
  async start(apis: readonly ClusterApi[], signal: AbortSignal): Promise<void> {
    this.#takeList(await Promise.any(apis.map((api) => api.list(this.#resource, {}, signal))));
    for (const api of apis) void this.#follow(api, signal);
  }

  async #follow(api: ClusterApi, signal: AbortSignal): Promise<void> {
    let isExpired = false;
    while (!signal.aborted) {
      try {
        if (isExpired) {
          const list = await api.list(this.#resource, {}, signal);
          await sleep(listDelayMs, undefined, { signal });
          this.#takeList(list);
          isExpired = false;
        }
        for await (const event of api.watch(this.#resource, { resourceVersion: `${this.#latest}` }, signal)) {
          signal.throwIfAborted();
          if (event.type === 'BOOKMARK') this.#latest = Math.max(this.#latest, Number(event.resourceVersion));
          else this.#takeObject(event.object, event.type === 'DELETED');
        }
      } catch (error) {
        // Any other failure is that of a member with a fault.
        isExpired ||= isApiError(error, 'Expired');
      }
      await sleep(retryMs, undefined, { signal }).catch(() => undefined);
    }
  }

  #takeList({ items, resourceVersion }: ObjectList<KubernetesObject>): void {
    const revision = Number(resourceVersion);
    const names = new Set(items.map(({ metadata }) => metadata.name));
    for (const { metadata } of this.#observer.list(this.#resource))
      if (!names.has(metadata.name)) this.#take(metadata.name, revision, undefined);
    for (const item of items) this.#takeObject(item, false);
    this.#listed = Math.max(this.#listed, revision);
    this.#latest = Math.max(this.#latest, revision);
  }

  #takeObject(object: KubernetesObject, isDeleted: boolean): void {
    const { name, resourceVersion } = object.metadata;
    this.#take(name, Number(resourceVersion), isDeleted ? undefined : object);
  }

  #take(name: string, revision: number, object: KubernetesObject | undefined): void {
    if (revision <= Math.max(this.#listed, this.#revisions.get(name) ?? 0)) return;
    this.#revisions.set(name, revision);
    this.#latest = Math.max(this.#latest, revision);
    this.#observer.note(this.#resource.kind, name, object);
    this.#onChange();
  }
}
