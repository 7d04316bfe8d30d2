import { ignoreReasons, isApiError } from '../api/api-error.ts';
import type { KubernetesObject } from '../api/meta.ts';
import type { Resource } from '../api/resource.ts';
import { mergeDiff } from '../runtime/commit.ts';
import { asObject } from '../base/json-object.ts';
import { retryOnConflict } from '../runtime/retry-on-conflict.ts';
import type { Call } from './call.ts';
import { LxdError, notFound } from './reply.ts';

type Client = Pick<Call, 'clusterApi' | 'listProjects' | 'namespace' | 'signal'>;

const fieldManager = 'lxd-api';
/** A name that does not match is reported as not found, and must not reach a path or a selector. */
const possibleName = /^[a-z0-9][a-z0-9.:@-]{0,252}$/;

export function findObject<T extends KubernetesObject>(
  { clusterApi, namespace, signal }: Client,
  resource: Resource<T>,
  name: string,
): Promise<T | undefined> {
  if (!possibleName.test(name)) return Promise.resolve(undefined);
  return clusterApi.get(resource, resource.namespaced ? { namespace, name } : { name }, signal);
}

/** Throws LXD's "`what` not found". */
export async function getObject<T extends KubernetesObject>(
  client: Client,
  resource: Resource<T>,
  name: string,
  what = resource.kind,
): Promise<T> {
  const found = await findObject(client, resource, name);
  if (found === undefined) throw notFound(what);
  return found;
}

/** Lists the project's objects, or those of all projects if `namespace` is empty. */
export async function listObjects<T extends KubernetesObject>(
  client: Client,
  resource: Resource<T>,
  fieldSelector?: string,
): Promise<readonly T[]> {
  const { clusterApi, listProjects, namespace, signal } = client;
  const scope = {
    ...(resource.namespaced && namespace !== '' && { namespace }),
    ...(fieldSelector && { fieldSelector }),
  };
  try {
    return (await clusterApi.list(resource, scope, signal)).items;
  } catch (error) {
    const isAcross = resource.namespaced && namespace === '' && listProjects !== undefined;
    if (!isAcross || !isApiError(error, 'Forbidden')) throw error;
    const parts = [];
    for (const project of listProjects())
      parts.push((await listIfAllowed({ ...client, namespace: project }, resource, fieldSelector)) ?? []);
    return parts.flat();
  }
}

/** Returns undefined if the caller may not list them. */
export function listIfAllowed<T extends KubernetesObject>(
  ...order: Parameters<typeof listObjects<T>>
): Promise<readonly T[] | undefined> {
  return listObjects(...order).catch(ignoreReasons('Forbidden'));
}

/** Sends only what `change` changes, so other fields keep their owners. After a conflict, calls it again with the newer object. */
export async function changeObject<T extends KubernetesObject>(
  client: Client,
  resource: Resource<T>,
  given: T,
  change: (stored: T) => Promise<T> | T,
): Promise<T> {
  let isRetry = false;
  return retryOnConflict(async () => {
    const stored = isRetry ? await getObject(client, resource, given.metadata.name) : given;
    isRetry = true;
    if (stored.metadata.uid !== given.metadata.uid) throw notFound(resource.kind);
    const diff = mergeDiff(stored, await change(stored));
    if (diff === undefined) return stored;
    const { resourceVersion } = stored.metadata;
    const patch = {
      ...asObject(diff),
      metadata: { ...asObject(asObject(diff)['metadata']), resourceVersion },
    };
    return client.clusterApi.mergePatch(resource, stored.metadata, patch, { fieldManager }, client.signal);
  });
}

/** Rejects a new name that Kubernetes does not allow. `what` is a noun for the message, such as `instance`. */
export function checkName(what: string, name: string | undefined): string {
  if (name === undefined) throw new LxdError(400, 'No name provided');
  if (/^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$/.test(name)) return name;
  const rule = 'names consist of lower-case letters, digits and dashes, with no dash first or last';
  throw new LxdError(400, `Invalid ${what} name "${name.slice(0, 300)}": in Muster, ${rule}`);
}
