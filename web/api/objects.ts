// The source of all rendered objects. The first query for a kind starts its watch, and components then update with it.
import { signal, type ReadonlySignal } from '@preact/signals';

import { secrets } from '../../src/api/builtin.ts';
import type { KubernetesObject } from '../../src/api/meta.ts';
import { formatKey, resourcePath, type Resource } from '../../src/api/resource.ts';
import { isSameResource, type Reference } from '../model/kinds.ts';
import { LiveList, type Page } from '../model/live-list.ts';
import { describeLack } from '../model/rules.ts';
import { onDemand, share } from './on-demand.ts';
import { request, sleep, withQuery } from './request.ts';
import { may } from './rights.ts';
import { openWatch } from './watch.ts';

export interface Objects<T> {
  readonly items: readonly T[];
  readonly isLoaded: boolean;
  /** Why the user may not list these objects. */
  readonly refusal?: string;
  readonly error?: unknown;
  get(key: string): T | undefined;
}

// The minimum time between renders. The first change of a burst is shown at once, and later ones wait for the next render.
const leastPauseMs = 80;
const nothing: Objects<never> = { items: [], isLoaded: false, get: () => undefined };
const known = new Map<string, ReadonlySignal<Objects<KubernetesObject>>>();

/** For each disconnected watch, the time when it was lost. */
export const staleSinceMs = signal<ReadonlyMap<string, number>>(new Map());

/** Watches all namespaces if the user may list them all, and otherwise only `namespace`. */
function watchObjects<T extends KubernetesObject>(
  resource: Resource<T>,
  namespace: string | undefined,
): Objects<T> {
  const mayAll = may({ verb: 'list', resource });
  const right = { verb: 'list', resource, namespace };
  const isAllowed = mayAll === false ? may(right) : mayAll;
  if (isAllowed === undefined) return nothing;
  if (!isAllowed) return { ...nothing, isLoaded: true, refusal: describeLack(right) };
  const path = resourcePath(resource, mayAll === true || namespace === undefined ? {} : { namespace });
  const objects = share(known, path, () =>
    onDemand<Objects<KubernetesObject>>(nothing, (set, stopped) => follow(resource, path, set, stopped)),
  );
  return objects.value as Objects<T>; // the path is of this resource
}

export function listObjects<T extends KubernetesObject>(
  resource: Resource<T>,
  namespace?: string,
): Objects<T> {
  const all = watchObjects(resource, namespace);
  if (namespace === undefined || !resource.namespaced) return all;
  return { ...all, items: all.items.filter(({ metadata }) => metadata.namespace === namespace) };
}

export interface Found<T> {
  readonly object: T | undefined;
  /** The object is known not to exist, as opposed to not being loaded or visible. */
  readonly isMissing: boolean;
  readonly refusal: string | undefined;
}

export function findObject<T extends KubernetesObject = KubernetesObject>(
  reference: Reference & { readonly resource: Resource<T> },
): Found<T> {
  const all = watchObjects<T>(reference.resource, reference.namespace);
  const object = all.get(formatKey(reference));
  return {
    object,
    isMissing: object === undefined && all.isLoaded && all.refusal === undefined,
    refusal: all.refusal,
  };
}

export function getObject<T extends KubernetesObject>(
  resource: Resource<T>,
  name: string,
  namespace?: string,
): T | undefined {
  return watchObjects(resource, namespace).get(resource.namespaced ? `${namespace ?? ''}/${name}` : name);
}

export function listNames(resource: Resource<KubernetesObject>, namespace?: string): readonly string[] {
  return [...new Set(listObjects(resource, namespace).items.map(({ metadata }) => metadata.name))];
}

async function follow(
  resource: Resource<KubernetesObject>,
  path: string,
  set: (objects: Objects<KubernetesObject>) => void,
  stopped: AbortSignal,
): Promise<void> {
  let isDue = false;
  let drawnMs = 0;
  const draw = (): void => {
    [isDue, drawnMs] = [false, performance.now()];
    const { isLoaded, error } = live;
    // Keep showing an earlier watch's objects until the new list is complete.
    const isBeginning = !isLoaded && error === undefined && known.get(path)?.peek().isLoaded === true;
    if (!isBeginning) set({ items: live.list(), isLoaded, error, get: (key) => live.get(key) });
    markStale(path, error !== undefined && !stopped.aborted);
  };
  const live: LiveList<KubernetesObject> = new LiveList({
    ...openSource(resource, path),
    sleep,
    onChange() {
      if (isDue) return;
      isDue = true;
      setTimeout(draw, drawnMs + leastPauseMs - performance.now());
    },
  });
  await live.run(stopped);
  markStale(path, false);
}

function openSource(resource: Resource<KubernetesObject>, path: string) {
  const { apiVersion, kind } = resource;
  // Secrets are listed without their values, which stay on the member until the user requests one.
  const acceptOf = (as: string): string | undefined =>
    isSameResource(resource, secrets) ? `application/json;as=${as};g=meta.k8s.io;v=v1` : undefined;
  const drop = 'metadata.managedFields';
  const stamp = (object: KubernetesObject): void => {
    Object.assign(object, { apiVersion, kind });
    if (kind === secrets.kind)
      delete object.metadata.annotations?.['kubectl.kubernetes.io/last-applied-configuration'];
  };
  return {
    async list(token: string | undefined) {
      // resourceVersion 0 reads the member's cache, which works without a quorum. A small first page renders quickly.
      const query =
        token === undefined ? { resourceVersion: '0', limit: '200' } : { continue: token, limit: '2500' };
      const accept = acceptOf('PartialObjectMetadataList') ?? 'application/json';
      const page = await request<Page<KubernetesObject>>(path, { query: { ...query, drop }, accept });
      page.items.forEach(stamp);
      return page;
    },
    async watch(resourceVersion: string, stopped: AbortSignal) {
      const address = withQuery(path, { watch: '1', allowWatchBookmarks: 'true', resourceVersion, drop });
      const batches = await openWatch<KubernetesObject>(address, acceptOf('PartialObjectMetadata'), stopped);
      return (async function* () {
        for await (const events of batches) {
          for (const event of events) if (event.type !== 'ERROR') stamp(event.object);
          yield events;
        }
      })();
    },
  };
}

function markStale(path: string, isStale: boolean): void {
  const before = staleSinceMs.peek();
  if (before.has(path) === isStale) return;
  staleSinceMs.value = new Map(
    isStale ? [...before, [path, Date.now()]] : [...before].filter(([one]) => one !== path),
  );
}
