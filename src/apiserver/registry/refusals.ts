import { apiError, type StatusCause } from '../../api/api-error.ts';
import type { ServedKind } from '../schema/served-kind.ts';
import type { ResourceKind } from './resource-kind.ts';

/** Returns the resource name that messages use: `instances.muster.dev`, or `configmaps` in the core group. */
export function qualifiedResource({ group, plural }: ServedKind): string {
  return group === '' ? plural : `${plural}.${group}`;
}

export function resourceDetails(
  { group, plural }: ServedKind,
  name = '',
): { name: string; group: string; kind: string } {
  return { name, group, kind: plural };
}

export function notFound({ served }: ResourceKind, name: string): Error {
  const message = `${qualifiedResource(served)} "${name}" not found`;
  return apiError('NotFound', message, resourceDetails(served, name));
}

export function alreadyExists({ served }: ResourceKind, name: string, isTerminating: boolean): Error {
  const prefix = isTerminating ? 'object is being deleted: ' : '';
  const message = `${prefix}${qualifiedResource(served)} "${name}" already exists`;
  return apiError('AlreadyExists', message, resourceDetails(served, name));
}

/** The error for a user who may write the object, but not make this particular change. */
export function forbiddenWrite(
  { served }: ResourceKind,
  name: string,
  problem: string,
  cause?: StatusCause,
): Error {
  const message = `${qualifiedResource(served)} "${name}" is forbidden: ${problem}`;
  const causes = cause === undefined ? {} : { causes: [cause] };
  return apiError('Forbidden', message, { ...resourceDetails(served, name), ...causes });
}

const modified =
  'the object has been modified; please apply your changes to the latest version and try again';

export function conflict({ served }: ResourceKind, name: string, problem = modified): Error {
  const message = `Operation cannot be fulfilled on ${qualifiedResource(served)} "${name}": ${problem}`;
  return apiError('Conflict', message, resourceDetails(served, name));
}
