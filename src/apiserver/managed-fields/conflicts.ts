import { type ApiError, apiError, type StatusCause } from '../../api/api-error.ts';
import type { Manager } from './manager.ts';
import { type FieldSet, listPaths } from './sets/field-set.ts';
import { formatPath } from './sets/path-element.ts';

/** Fields that an applier sets to a different value than their owner did. */
export interface Conflict {
  readonly manager: Manager;
  readonly fields: FieldSet;
}

/** Builds the conflict error in Kubernetes' wording, because clients print it and some parse the causes. */
export function refuseConflicts(conflicts: readonly Conflict[]): ApiError {
  const found = conflicts
    .map(({ manager, fields }) => ({
      owner: describeManager(manager),
      fields: listPaths(fields).map(formatPath),
    }))
    .toSorted((left, right) => (left.owner < right.owner ? -1 : 1));
  const causes: StatusCause[] = found.flatMap(({ owner, fields }) =>
    fields.map((field) => ({ reason: 'FieldManagerConflict', message: `conflict with ${owner}`, field })),
  );
  return apiError('Conflict', describeConflicts(found, causes), { causes });
}

interface OwnedFields {
  readonly owner: string;
  readonly fields: readonly string[];
}

function describeConflicts(found: readonly OwnedFields[], causes: readonly StatusCause[]): string {
  const [first] = causes;
  if (first !== undefined && causes.length === 1) {
    return `Apply failed with 1 conflict: ${first.message}: ${first.field ?? ''}`;
  }
  const lines = found.flatMap(({ owner, fields }) => [
    `conflicts with ${owner}:`,
    ...fields.map((field) => `- ${field}`),
  ]);
  return `Apply failed with ${causes.length} conflicts: ${lines.join('\n')}`;
}

/**
 * The limit for a manager's name in a conflict. A client may write longer names into managedFields, and each conflict
 * repeats them.
 */
const maxNameChars = 128;

function describeManager({ name, operation, apiVersion, subresource }: Manager): string {
  const quote = (text: string): string => JSON.stringify(text.slice(0, maxNameChars));
  const inPart = subresource === '' ? quote(name) : `${quote(name)} with subresource ${quote(subresource)}`;
  return operation === 'Apply' ? inPart : `${inPart} using ${apiVersion}`;
}
