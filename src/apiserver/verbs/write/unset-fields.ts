// An apply leaves alone what its manifest omits, so a manifest needs an annotation to say that a default must go.
import { isDeepStrictEqual } from 'node:util';
import {
  formatFieldPath,
  parseFieldPath,
  withValueAt,
  type FieldPath,
} from '../../../api/declared/field-path.ts';
import { unsetAnnotation } from '../../../api/names.ts';
import { valueAt, type JsonObject } from '../../../base/json-object.ts';
import { metadataOf } from '../../registry/metadata-of.ts';
import { fieldCause, invalidObject } from '../../schema/field-cause.ts';
import type { ServedKind } from '../../schema/served-kind.ts';

const annotationPath = ['metadata', 'annotations', unsetAnnotation];
const maxFields = 50;
const maxFieldChars = 300;

/**
 * Returns the request without the annotation, and the fields that it names. `stored` is given if the request is a whole
 * object, which repeats the stored values without setting them.
 */
export function takeUnsetRequest(
  served: ServedKind,
  request: JsonObject,
  stored?: JsonObject,
): { readonly rest: JsonObject; readonly paths: readonly FieldPath[] } {
  const text = valueAt(request, annotationPath);
  // Validation reports a value that is not a text.
  if (typeof text !== 'string') return { rest: request, paths: [] };
  const refuse = (problem: string): Error =>
    invalidObject(served, metadataOf(request).name, [
      fieldCause.forbidden(formatFieldPath(annotationPath), problem),
    ]);
  const fields = text.split(',', maxFields + 1).map((field) => field.trim());
  if (
    fields.length > maxFields ||
    fields.some((one) => one.length > maxFieldChars || !/^spec[.[]\S+$/.test(one))
  )
    throw refuse(
      `write up to ${maxFields} fields below spec, separated by commas, such as spec.devices.eth0`,
    );
  const paths = fields.map(parseFieldPath);
  const set = paths.find((path) => {
    const value = valueAt(request, path);
    return value !== undefined && !isDeepStrictEqual(value, valueAt(stored, path));
  });
  if (set !== undefined) throw refuse(`${formatFieldPath(set)} is both set and unset; remove one of the two`);
  const isOnly = Object.keys(metadataOf(request).annotations ?? {}).length === 1;
  return { rest: withoutPaths(request, [isOnly ? annotationPath.slice(0, -1) : annotationPath]), paths };
}

/** Carries out the annotation of a whole object. */
export function withoutUnsetFields(served: ServedKind, object: JsonObject, stored?: JsonObject): JsonObject {
  const { rest, paths } = takeUnsetRequest(served, object, stored);
  return withoutPaths(rest, paths);
}

export function withoutPaths(object: JsonObject, paths: readonly FieldPath[]): JsonObject {
  return paths.reduce((rest, path) => withValueAt(rest, path, undefined), object);
}
