import { isApiError } from '../api/api-error.ts';
import type { Diagnostic } from '../documents/document-error.ts';
import { describeRef, refOf } from './object-ref.ts';
import type { ManifestObject } from './parse-manifest.ts';

type Keyed = Pick<ManifestObject, 'object' | 'unknownKeys'>;

/** Replaces the API's error for an undeclared field with one that has the line and the key that was probably meant. */
export function explainUnknownFieldError(keyed: Keyed, error: unknown): Diagnostic | undefined {
  const isAboutKey = isApiError(error) && error.message.includes('field not declared in schema');
  return isAboutKey ? describeKeys(keyed, (path) => !isDropped(path))[0] : undefined;
}

/** The unknown keys that the API cannot refuse, because only the known keys of `metadata` are sent. */
export function listDroppedKeys(keyed: Keyed): readonly Diagnostic[] {
  return describeKeys(keyed, isDropped);
}

function isDropped(path: string): boolean {
  return path === 'metadata';
}

function describeKeys(
  { object, unknownKeys }: Keyed,
  isWanted: (path: string) => boolean,
): readonly Diagnostic[] {
  return unknownKeys
    .filter(({ path }) => isWanted(path))
    .map(({ path: _path, problem, ...place }) => ({
      ...place,
      problem: `${describeRef(refOf(object))}: ${problem}`,
    }));
}
