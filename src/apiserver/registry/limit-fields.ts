import { apiError } from '../../api/api-error.ts';
import type { JsonObject } from '../../base/json-object.ts';
import type { ResourceKind } from './resource-kind.ts';

/** A write looks at each field many times, and so many keep a member busy for a second. The largest definitions have half. */
const maxFields = 50_000;

/** Refuses what is small enough as a text, and has more fields and items than anybody needs. */
export function limitFields({ served }: ResourceKind, { metadata, ...content }: JsonObject): void {
  // Each field has its twin there, and does not count twice.
  const { managedFields, ...rest } = metadata as JsonObject; // of an object whose metadata was looked at
  if (countFields([content, rest]) <= maxFields && countFields(managedFields) <= maxFields) return;
  const message = `${served.kind} has more than ${maxFields} fields and items: split it into several objects`;
  throw apiError('RequestEntityTooLarge', message);
}

/** Stops counting beyond what any object may have. */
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
