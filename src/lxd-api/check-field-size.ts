import { listValues } from '../base/json-object.ts';
import { LxdError } from './reply.ts';

/** An upper bound on the number of fields and list items in any object. */
const maxEntries = 50_000;
/** The request fields that are translated key by key, and an upper bound on the number of such keys in an Instance. */
const settingsFields = ['config', 'devices'];
const maxSettings = 10_000;
/** The keys whose values are free text. Any other value may be a list, and each of its words counts as an item. */
const freeText = /^(description$|(cloud-init|environment|image|raw|user|volatile)\.)/;

/** Refuses a field of a request before it is translated, if no object could hold the result. */
export function checkFieldSize(name: string, value: unknown): void {
  const isSettings = settingsFields.includes(name);
  const limit = isSettings ? maxSettings : maxEntries;
  if (countEntries(value) > limit)
    throw new LxdError(413, `The field "${name}" has more than ${limit} keys and items`);
  if (isSettings) checkWordCount(name, value);
}

export function checkWordCount(name: string, value: unknown): void {
  const count = (one: unknown): number => {
    if (typeof one === 'string') return one.split(/[\s,/]/, maxEntries + 1).length;
    if (typeof one !== 'object' || one === null) return 0;
    return Object.entries(one).reduce(
      (sum, [key, inner]) =>
        sum > maxEntries || (typeof inner === 'string' && freeText.test(key)) ? sum : sum + count(inner),
      0,
    );
  };
  if (count(value) > maxEntries)
    throw new LxdError(413, `The values in the field "${name}" have more than ${maxEntries} words`);
}

function countEntries(value: unknown): number {
  if (typeof value !== 'object' || value === null) return 0;
  const inner: readonly unknown[] = listValues(value);
  return inner.reduce<number>((sum, one) => sum + countEntries(one), inner.length);
}
