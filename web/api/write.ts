import { apiError, isApiError } from '../../src/api/api-error.ts';
import type { KubernetesObject } from '../../src/api/meta.ts';
import { resourcePath, type ObjectName, type Resource } from '../../src/api/resource.ts';
import { findOvertaken, formatPath, toMergePatch, withValue, type Change } from '../model/changes.ts';
import { pageManagerPrefix } from '../model/owners.ts';
import { request, sleep } from './request.ts';
import { session } from './session.ts';

interface Trial {
  readonly isDryRun?: boolean;
}

export function nameFieldManager(): string {
  return pageManagerPrefix + (session.peek()?.user?.name ?? '').replace(/[^ -~]/g, '?').slice(0, 100);
}

function queryFor({ isDryRun = false }: Trial = {}) {
  return {
    fieldManager: nameFieldManager(),
    fieldValidation: 'Strict',
    dryRun: isDryRun ? 'All' : undefined,
  };
}

export function readObject<T extends KubernetesObject>(resource: Resource<T>, name: ObjectName): Promise<T> {
  return request(resourcePath(resource, name));
}

export function create<T extends KubernetesObject>(
  resource: Resource<T>,
  object: { readonly metadata: Partial<ObjectName> & Partial<KubernetesObject['metadata']> } & Partial<
    Omit<T, 'metadata'>
  >,
  trial?: Trial,
): Promise<T> {
  const { apiVersion, kind } = resource;
  const { namespace } = object.metadata;
  const path = resourcePath(resource, namespace === undefined ? {} : { namespace });
  return request(path, { method: 'POST', query: queryFor(trial), body: { apiVersion, kind, ...object } });
}

/** Patches only this object, by its uid. An object recreated under the same name is left alone. */
export function mergePatch<T extends KubernetesObject>(
  resource: Resource<T>,
  { metadata }: T,
  patch: object,
  trial?: Trial,
): Promise<T> {
  return request(resourcePath(resource, metadata), {
    method: 'PATCH',
    query: queryFor(trial),
    contentType: 'application/merge-patch+json',
    body: withValue(patch, ['metadata', 'uid'], metadata.uid),
  });
}

export function serverSideApply<T extends KubernetesObject>(
  resource: Resource<T>,
  object: T,
  { force, ...trial }: Trial & { readonly force: boolean },
): Promise<T> {
  const query = queryFor(trial);
  return request(resourcePath(resource, object.metadata), {
    method: 'PATCH',
    query: { ...query, force: `${force}` },
    contentType: 'application/apply-patch+yaml',
    body: object,
  });
}

export async function remove<T extends KubernetesObject>(
  resource: Resource<T>,
  { metadata }: T,
): Promise<void> {
  await request(resourcePath(resource, metadata), {
    method: 'DELETE',
    body: { preconditions: { uid: metadata.uid } },
  });
}

const maxAttempts = 8;

/** Writes only if each changed field still has its old value. Changes to other fields, such as the status, do not conflict. */
export async function writeChanges<T extends KubernetesObject>(
  resource: Resource<T>,
  object: T,
  changes: readonly Change[],
): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    const current = await readObject(resource, object.metadata);
    const overtaken = findOvertaken(current, changes).map(({ path }) => formatPath(path));
    if (current.metadata.uid !== object.metadata.uid)
      throw apiError('Conflict', `Not saved: ${object.metadata.name} was deleted and recreated.`);
    if (overtaken.length > 0)
      throw apiError('Conflict', `Not saved: another client changed ${overtaken.join(', ')}.`);
    const patch = withValue(
      toMergePatch(changes),
      ['metadata', 'resourceVersion'],
      current.metadata.resourceVersion,
    );
    try {
      return await mergePatch(resource, object, patch);
    } catch (error) {
      if (!isApiError(error, 'Conflict') || attempt === maxAttempts) throw error;
    }
  }
}

/** Polls until `evaluate` returns a value or throws. */
export async function waitFor<T extends KubernetesObject, R>(
  resource: Resource<T>,
  { metadata }: T,
  evaluate: (current: T) => R | undefined,
  deadlineMs = 30_000,
): Promise<R> {
  const endMs = performance.now() + deadlineMs;
  for (let pauseMs = 50; performance.now() < endMs; pauseMs = Math.min(2 * pauseMs, 1_000)) {
    await sleep(pauseMs);
    const current = await readObject(resource, metadata).catch((error: unknown) => {
      // Keep polling: the cluster continues the work through a member failure or a leader change.
      if (isApiError(error) && error.code < 500) throw error;
    });
    const answer = current && evaluate(current);
    if (answer !== undefined) return answer;
  }
  throw new Error(`Timed out after ${deadlineMs / 1_000} s waiting for ${resource.kind} ${metadata.name}.`);
}
