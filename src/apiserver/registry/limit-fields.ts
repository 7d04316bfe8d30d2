import { apiError } from '../../api/api-error.ts';
import type { JsonObject } from '../../base/json-object.ts';
import type { ResourceKind } from './resource-kind.ts';

/**
 * A write visits each field many times, so an object at this limit keeps a member busy for a second. The largest CRDs have
 * half as many fields.
 */
const maxFields = 50_000;

/** Rejects an object that is within the size limit but has too many fields and items. */
export function limitFields({ served }: ResourceKind, { metadata, ...content }: JsonObject): void {
  // managedFields mirrors the other fields, so it is counted separately.
  const { managedFields, ...rest } = metadata as JsonObject; // the metadata's shape has been checked
  if (countFields([content, rest]) <= maxFields && countFields(managedFields) <= maxFields) return;
  const message = `${served.kind} has more than ${maxFields} fields and items: split it into several objects`;
  throw apiError('RequestEntityTooLarge', message);
}

/** Stops counting once the limit is exceeded. */
export function countFields(value: unknown): number {
  const waiting = [value];
  let count = 0;
  while (waiting.length > 0 && count <= maxFields) {
    const next = waiting.pop();
    if (typeof next !== 'object' || next === null) continue;
    const inner: unknown[] = Object.values(next);
    count += inner.length;
    for (const one of inner) if (typeof one === 'object') waiting.push(one);
  }
  return count;
}
