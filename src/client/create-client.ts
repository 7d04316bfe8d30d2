import { KubeConfig } from '@kubernetes/client-node';
import { filter, Observable, Subject } from 'rxjs';
import { isApiError } from '../api/api-error.ts';
import type { KubernetesObject } from '../api/meta.ts';
import { defaultNamespace } from '../api/names.ts';
import { formatKey, keyOf, resourcePath, type ObjectName, type Resource } from '../api/resource.ts';
import type {
  ApplyOptions,
  Change,
  Client,
  Informer,
  ListOptions,
  Manifest,
  WatchOptions,
} from './client.ts';
import { listAndWatch, listObjects, type ListWatchEvent } from './follow.ts';
import { createTransport, requestJson } from './transport.ts';
import { waitForCondition } from './wait-for.ts';

type AnyResource = Resource<KubernetesObject>;

/** Uses the current context of the kubeconfig: by default that of `KUBECONFIG`, or `~/.kube/config`. */
export function createClient(kubeConfig: KubeConfig = loadKubeConfig()): Client {
  const send = createTransport(kubeConfig);
  const home = kubeConfig.getContextObject(kubeConfig.getCurrentContext())?.namespace ?? defaultNamespace;
  const pathOf = (resource: AnyResource, name: ObjectName | string): string =>
    resourcePath(resource, locate(resource, name, home));

  function watch<T extends KubernetesObject>(
    resource: Resource<T>,
    options: WatchOptions = {},
  ): Observable<Change<T>> {
    return listAndWatch(send, resource, scope(options, home)).pipe(
      filter((event) => event.type !== 'SYNCED'),
    );
  }

  async function apply<T extends KubernetesObject>(
    resource: Resource<T>,
    object: Manifest<T>,
    { fieldManager, force, dryRun }: ApplyOptions,
    subresource = '',
  ): Promise<T> {
    const { apiVersion, kind } = resource;
    const metadata = { ...object.metadata, ...locate(resource, object.metadata, home) };
    const query = {
      fieldManager,
      fieldValidation: 'Strict',
      force: force?.toString(),
      dryRun: dryRun === true ? 'All' : undefined,
    };
    const path = pathOf(resource, metadata) + subresource;
    return requestJson(send, {
      method: 'PATCH',
      path,
      query,
      body: { apiVersion, kind, ...object, metadata },
    });
  }

  return {
    namespace: home,
    get: async <T extends KubernetesObject>(resource: Resource<T>, name: ObjectName | string) =>
      requestJson<T>(send, { method: 'GET', path: pathOf(resource, name) }).catch(ignoreMissingObject),
    list: async (resource, options = {}) => (await listObjects(send, resource, scope(options, home))).items,
    apply: (resource, object, options) => apply(resource, object, options),
    applyStatus: (resource, object, options) => apply(resource, object, options, '/status'),
    async delete(resource, name) {
      await requestJson(send, { method: 'DELETE', path: pathOf(resource, name) }).catch(ignoreMissingObject);
    },
    watch,
    informer: async (resource, options = {}) =>
      startInformer(listAndWatch(send, resource, scope(options, home)), (name) =>
        locate(resource, name, options.namespace ?? home),
      ),
    async waitFor(resource, given, condition, options = {}) {
      const { name, ...place } = locate(resource, given, home);
      const fieldSelector = `metadata.name=${name.replaceAll(/[\\,=]/g, '\\$&')}`;
      const title = `${resource.kind} ${formatKey({ name, ...place })}`;
      return waitForCondition(watch(resource, { ...place, fieldSelector }), title, condition, options);
    },
  };
}

function loadKubeConfig(): KubeConfig {
  const kubeConfig = new KubeConfig();
  kubeConfig.loadFromDefault();
  return kubeConfig;
}

/** Rejects an empty name or a dot: its path would address the whole collection or the namespace, which `delete` would remove. */
function locate({ kind, namespaced }: AnyResource, given: ObjectName | string, home: string): ObjectName {
  const { name, namespace = home } = typeof given === 'string' ? { name: given } : given;
  if (![name, namespace].every(isPathSegment))
    throw new TypeError(`${JSON.stringify(given)} is not a valid ${kind} name`);
  return namespaced ? { name, namespace } : { name };
}

function isPathSegment(text: unknown): boolean {
  return typeof text === 'string' && !['', '.', '..'].includes(text);
}

function scope<T extends ListOptions>(options: T, home: string): T {
  if (options.allNamespaces !== true) {
    const { namespace = home } = options;
    if (!isPathSegment(namespace)) throw new TypeError(`"${namespace}" is not the name of a namespace`);
    return { ...options, namespace };
  }
  if (options.namespace !== undefined) throw new TypeError('set either namespace or allNamespaces');
  return options;
}

/** An unknown kind is also a 404, but without details. It is rethrown, because it does not mean that the object is absent. */
function ignoreMissingObject(error: unknown): undefined {
  if (isApiError(error, 'NotFound') && error.status.details?.name !== undefined) return undefined;
  throw error;
}

function startInformer<T extends KubernetesObject>(
  followed: Observable<ListWatchEvent<T>>,
  locate: (name: ObjectName | string) => ObjectName,
): Promise<Informer<T>> {
  const cache = new Map<string, T>();
  const live = new Subject<Change<T>>();
  const changes = new Observable<Change<T>>((subscriber) => {
    for (const object of [...cache.values()]) subscriber.next({ type: 'ADDED', object });
    return live.subscribe(subscriber);
  });
  return new Promise((resolve, reject: (error: Error) => void) => {
    const stop = (): void => {
      subscription.unsubscribe();
      live.complete();
    };
    const subscription = followed.subscribe({
      next(event) {
        if (event.type === 'SYNCED') {
          resolve({
            changes,
            stop,
            get: (name) => cache.get(formatKey(locate(name))),
            list: () => [...cache.values()],
          });
          return;
        }
        if (event.type === 'DELETED') cache.delete(keyOf(event.object));
        else cache.set(keyOf(event.object), event.object);
        live.next(event);
      },
      error(error: Error) {
        reject(error);
        live.error(error);
      },
    });
  });
}
