import { isDeepStrictEqual } from 'node:util';
import { gitManager } from '../../api/declared/declaring-managers.ts';
import type { GitRepositoryStatus } from '../../api/generated/git-repository.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { isJsonObject } from '../../base/json-object.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import { desiredStateOf } from '../../runtime/commit.ts';
import { describeRef, refOf } from '../object-ref.ts';

export type Drift = NonNullable<GitRepositoryStatus['drift']>[number];

export const gitFieldManager = gitManager;
export const maxDriftFields = 10;
const maxManagers = 10;

/**
 * Returns how the live object differs from the applied one, or undefined. Lists only field names, because values may be
 * secret.
 */
export function findDrift(
  live: KubernetesObject | undefined,
  applied: KubernetesObject,
  applier = gitFieldManager,
): Drift | undefined {
  const object = describeRef(refOf(applied));
  if (live === undefined) return { object };
  const fields = listDifferences(desiredStateOf(live), desiredStateOf(applied), '')
    .take(maxDriftFields)
    .toArray();
  if (fields.length === 0) return undefined;
  const after = new Map(listOwners(applied, applier).map(({ key, owned }) => [key, owned]));
  // The field managers that caused the drift are those that lose fields to the apply.
  const losers = listOwners(live, applier).filter(
    ({ key, owned }) => !isDeepStrictEqual(owned, after.get(key)),
  );
  const managers = [...new Set(losers.map(({ manager }) => manager))].slice(0, maxManagers);
  return {
    object,
    fields: fields.map((field) => sanitizeAndTruncateLine(field, 200)),
    ...(managers.length > 0 && { managers }),
  };
}

/** Returns a phrase that follows the object's name. */
export function describeDrift({ fields, managers }: Drift): string {
  if (fields === undefined) return 'was deleted';
  return `had ${fields.join(', ')} changed${managers === undefined ? '' : ` by ${managers.join(', ')}`}`;
}

function* listDifferences(left: unknown, right: unknown, path: string): Generator<string> {
  if (isDeepStrictEqual(left, right)) return;
  const one = left ?? {};
  const other = right ?? {};
  if (!isJsonObject(one) || !isJsonObject(other) || isDeepStrictEqual(one, other)) {
    yield path;
    return;
  }
  for (const name of new Set([...Object.keys(one), ...Object.keys(other)])) {
    yield* listDifferences(one[name], other[name], `${path}.${name}`);
  }
}

function listOwners({ metadata: { managedFields = [] } }: KubernetesObject, applier: string) {
  return managedFields
    .filter(isJsonObject)
    .flatMap(({ manager, operation, subresource, fieldsV1: owned }) => {
      if (typeof manager !== 'string' || manager === applier || subresource === 'status') return [];
      return [{ key: JSON.stringify([manager, operation, subresource]), manager, owned }];
    });
}
