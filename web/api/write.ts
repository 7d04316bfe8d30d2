import { apiError, isApiError } from '../../src/api/api-error.ts';
import type { KubernetesObject } from '../../src/api/meta.ts';
import { resourcePath } from '../../src/api/resource.ts';
import { findConflictingChanges, formatPath, withValue } from '../model/changes.ts';
import { pageManagerPrefix } from '../model/owners.ts';
import type { Write } from '../model/writes.ts';
import { readObject } from './read.ts';
import { request } from './request.ts';
import { session } from './session.ts';

const maxAttempts = 8;

export function nameFieldManager(): string {
  return pageManagerPrefix + (session.peek()?.user?.name ?? '').replace(/[^ -~]/g, '?').slice(0, 100);
}

/** Sends the write as a dry run. */
export function tryWrite<T extends KubernetesObject>(
  write: Write<T>,
  onWarning?: (warning: string) => void,
): Promise<T> {
  return submit(write, 'All', onWarning);
}

/** Only for `objects/commit.tsx`, which shows the plan first. Changes to other fields than the write's own do not conflict. */
export async function sendWrite<T extends KubernetesObject>(write: Write<T>): Promise<T> {
  const { resource, object, changes } = write;
  if (changes === undefined) return submit(write);
  for (let attempt = 1; ; attempt += 1) {
    const current = await readObject(resource, object.metadata);
    const overtaken = findConflictingChanges(current, changes).map(({ path }) => formatPath(path));
    if (current.metadata.uid !== object.metadata.uid)
      throw apiError('Conflict', `Not saved: ${object.metadata.name} was deleted and recreated.`);
    if (overtaken.length > 0)
      throw apiError('Conflict', `Not saved: another client changed ${overtaken.join(', ')}.`);
    const patch = withValue(
      write.patch ?? {},
      ['metadata', 'resourceVersion'],
      current.metadata.resourceVersion,
    );
    try {
      return await submit({ ...write, patch });
    } catch (error) {
      if (!isApiError(error, 'Conflict') || attempt === maxAttempts) throw error;
    }
  }
}

/** A patch and a deletion name their object by its UID, so one that was recreated under the same name is left alone. */
function submit<T extends KubernetesObject>(
  { action, resource, object, patch }: Write<T>,
  dryRun?: 'All',
  onWarning?: (warning: string) => void,
): Promise<T> {
  const { namespace, uid } = object.metadata;
  const query = { fieldManager: nameFieldManager(), fieldValidation: 'Strict', dryRun };
  const path = resourcePath(resource, object.metadata);
  switch (action) {
    case 'Create':
      return request(resourcePath(resource, namespace === undefined ? {} : { namespace }), {
        method: 'POST',
        query,
        body: object,
        onWarning,
      });
    case 'Patch': {
      const body = withValue(patch, ['metadata', 'uid'], uid);
      return request(path, {
        method: 'PATCH',
        query,
        contentType: 'application/merge-patch+json',
        body,
        onWarning,
      });
    }
    case 'Apply':
      // Forced, because the page shows which managers' fields it takes over.
      return request(path, {
        method: 'PATCH',
        query: { ...query, force: 'true' },
        contentType: 'application/apply-patch+yaml',
        body: object,
        onWarning,
      });
    case 'Delete': {
      const body = { preconditions: { uid }, dryRun: dryRun && [dryRun] };
      return request(path, { method: 'DELETE', query: { dryRun }, body, onWarning });
    }
  }
}
