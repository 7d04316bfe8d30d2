import { apiError } from '../../api/api-error.ts';
import { maxJsonValues } from '../../base/json-limits.ts';
import type { JsonObject } from '../../base/json-object.ts';
import type { ResourceKind } from './resource-kind.ts';

/** The limit on an object's fields, because a write visits each field many times. The largest CRDs have half as many. */
const maxFields = 50_000;
/**
 * The limit on the total length of field paths. Errors and conflicts name each field by its path, which repeats a long
 * key or deep nesting for every field below it.
 */
const maxPathChars = 32_000_000;

/** Rejects an object that is within the size limit but has too many fields and items. */
export function enforceFieldCountLimit({ served }: ResourceKind, { metadata, ...content }: JsonObject): void {
  // managedFields mirrors the other fields, so it is counted separately.
  const { managedFields, ...rest } = metadata as JsonObject; // the metadata's shape has been checked
  const refuse = (problem: string): Error =>
    apiError('RequestEntityTooLarge', `${served.kind} has ${problem}`);
  for (const part of [[content, rest], managedFields]) {
    const { count, pathChars, valuesInKeys } = measure(part);
    if (count > maxFields)
      throw refuse(`more than ${maxFields} fields and items: split it into several objects`);
    if (part === managedFields && valuesInKeys > maxJsonValues)
      throw refuse(`more than ${maxJsonValues} values in the keys of its managedFields`);
    if (pathChars > maxPathChars)
      throw refuse(
        `fields whose paths add up to more than ${maxPathChars} characters: use shorter keys, or less nesting`,
      );
  }
}

/** Stops counting once the limit is exceeded. */
export function countFields(value: unknown): number {
  return measure(value).count;
}

interface Size {
  readonly count: number;
  readonly pathChars: number;
  /** In managedFields, the key of a list's item is JSON, which is decoded too. */
  readonly valuesInKeys: number;
}

function measure(root: unknown): Size {
  const waiting = [{ value: root, chars: 0 }];
  let count = 0;
  let pathChars = 0;
  let valuesInKeys = 0;
  for (let next = waiting.pop(); next !== undefined && count <= maxFields; next = waiting.pop()) {
    const { value } = next;
    if (typeof value !== 'object' || value === null) continue;
    for (const key of Array.isArray(value) ? value.keys() : Object.keys(value)) {
      const inner = (value as JsonObject)[key]; // a list is read by its indexes
      const chars = next.chars + 1 + (typeof key === 'string' ? key.length : 1);
      count += 1;
      pathChars += chars;
      if (typeof key === 'string' && /^[kv]:/.test(key)) valuesInKeys += key.split(/[,[{]/).length - 1;
      if (typeof inner === 'object') waiting.push({ value: inner, chars });
    }
  }
  return { count, pathChars, valuesInKeys };
}
