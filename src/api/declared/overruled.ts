import { isJsonObject, parseJson, valueAt } from '../../base/json-object.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import { ownWrites } from '../generated/own-writes.ts';
import type { KubernetesObject, ObjectMeta } from '../meta.ts';
import { formatFieldPath, overlaps, type FieldPath } from './field-path.ts';
import type { OwnWrite } from './own-write.ts';

/** An annotation that the API server writes: a JSON list of `OverruledField`. */
export const overruledAnnotation = 'muster.dev/overruled';

/** A field to which Muster gave another value than one manifest declares. */
export interface OverruledField {
  readonly path: FieldPath;
  /** The field manager that applies the manifest. */
  readonly manager: string;
  /** The digest of the manifest's value. */
  readonly declared: string;
  /** The digest of Muster's value. Any other value voids the record, as after a write through an older member. */
  readonly live: string;
  /** Names an entry of `src/api/declared/writes.yaml`. */
  readonly cause: string;
}

export function readOverruled({ annotations }: ObjectMeta): readonly OverruledField[] {
  const text = annotations?.[overruledAnnotation];
  const list = text === undefined ? undefined : parseJson(text);
  return Array.isArray(list) ? list.filter(isOverruledField) : [];
}

function isOverruledField(value: unknown): value is OverruledField {
  if (!isJsonObject(value)) return false;
  const { path, manager, declared, live, cause } = value;
  if (!Array.isArray(path) || path.length < 2) return false;
  const texts: readonly unknown[] = [manager, declared, live, cause];
  return texts.concat(path).every((text) => typeof text === 'string');
}

/** Returns undefined for a write that is not listed, or that only a later release lists. */
export function findOwnWrite(cause: string): OwnWrite | undefined {
  return ownWrites.find((one) => one.cause === cause);
}

/** Says who overruled the field, and how to edit the manifest so that the two agree. */
export function describeOverruled(object: KubernetesObject, { path, cause }: OverruledField): string {
  const { by = 'Muster', paths = {}, while: limit } = findOwnWrite(cause) ?? {};
  const field = formatFieldPath(path);
  if (limit !== undefined) return `${field} was set by ${by}, and keeps that value for now`;
  const value = valueAt(object, path);
  // A whole spec or Secret may hold values that the reader of this text may not see. The fields that are listed by name do not.
  const isListed =
    paths[object.kind]?.some((one) => one.length >= path.length && overlaps(one, path)) === true;
  const edit = describeEdit(path, value, {
    showsValue: isListed || ['boolean', 'number'].includes(typeof value),
  });
  return `${field} was ${value === undefined ? 'cleared' : 'set'} by ${by}; to agree, ${edit}`;
}

const longestValue = 300;

/** Returns the edit of a manifest that gives the field this value, such as `set spec.running: false`. */
export function describeEdit(
  path: FieldPath,
  value: unknown,
  { showsValue }: { readonly showsValue: boolean },
): string {
  const field = sanitizeAndTruncateLine(formatFieldPath(path), longestValue);
  if (value === undefined) return `remove ${field}`;
  const text = JSON.stringify(value);
  return showsValue && text.length <= longestValue ? `set ${field}: ${text}` : `change ${field}`;
}
