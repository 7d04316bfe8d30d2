import { ignoreReasons, isApiError } from '../api/api-error.ts';
import { isLxdName, toLxdName, toObjectName } from '../api/formats/lxd-name.ts';
import type { KubernetesObject } from '../api/meta.ts';
import { defaultNamespace, lxdManager } from '../api/names.ts';
import type { Resource } from '../api/resource.ts';
import { asObject } from '../base/json-object.ts';
import { mergeDiff } from '../runtime/commit.ts';
import { retryOnConflict } from '../runtime/retry-on-conflict.ts';
import type { Call } from './call.ts';
import { LxdError, notFound } from './reply.ts';

type Client = Pick<Call, 'clusterApi' | 'listProjects' | 'namespace' | 'signal'>;

/** A name that does not match is reported as not found, and must not reach a path or a selector. */
const possibleName = /^[a-z0-9][a-z0-9.:@-]{0,252}$/;

/** Returns the namespace of `?project=`. A request for shared images or profiles is served from another namespace. */
export function readProjectName(query: URLSearchParams): string {
  return toObjectName(query.get('project') || defaultNamespace, 'project');
}

export function findObject<T extends KubernetesObject>(
  { clusterApi, namespace, signal }: Client,
  resource: Resource<T>,
  given: string,
): Promise<T | undefined> {
  // The names of members and of RBAC objects are never mapped, and may have other characters.
  const isOwn = resource.kind !== 'Namespace' && possibleName.test(given) && !resource.namespaced;
  const name = isOwn ? given : toObjectName(given, resource.kind === 'Namespace' ? 'project' : 'any');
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

export async function requireFreeName(
  client: Client,
  resource: Resource<KubernetesObject>,
  name: string,
  message = `Name "${name}" already in use`,
): Promise<void> {
  if ((await findObject(client, resource, name)) !== undefined) throw new LxdError(409, message);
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
    return client.clusterApi.mergePatch(
      resource,
      stored.metadata,
      patch,
      { fieldManager: lxdManager },
      client.signal,
    );
  });
}

/** These are also the names of interfaces and hosts, so they are not mapped. */
const unmapped = ['network', 'cluster group'];

/** Validates a new name and returns its object name. `what` is a noun for the error message, such as `instance`. */
export function checkName(what: string, name: string | undefined): string {
  if (name === undefined) throw new LxdError(400, 'No name provided');
  const own = toObjectName(name, what === 'project' || what === 'volume' ? what : 'any');
  const isHostname = /^[a-z]([a-z\d-]*[a-z\d])?$/i.test(name);
  const [, rule] =
    [
      [
        what === 'instance' && !isHostname,
        'it can have only letters, digits and dashes, and must begin with a letter and not end with a dash',
      ],
      [
        !isLxdName(name),
        'it cannot be "." or "..", or have slashes, quotes, angle brackets or control characters',
      ],
      [what === 'snapshot' && name.includes(' '), 'it cannot have spaces'],
      [
        what === 'project' && /[ _*]/.test(toLxdName(name)),
        'it cannot have spaces, underscores or asterisks',
      ],
      [
        own !== name && unmapped.includes(what),
        'in Muster, it can have only lower-case letters, digits and dashes',
      ],
      [
        own.length > (own === name ? 253 : 63),
        'it is too long; lower-case letters, digits and dashes take less space than other characters',
      ],
    ].find(([isBroken]) => isBroken) ?? [];
  if (rule === undefined) return own;
  throw new LxdError(400, `Invalid ${what} name ${JSON.stringify(name.slice(0, 300))}: ${rule}`);
}
