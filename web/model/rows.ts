// The rows of a list: its objects filtered, sorted and grouped as the URL specifies.
import type { KubernetesObject } from '../../src/api/meta.ts';
import { ownProperty } from '../../src/base/json-object.ts';
import { isProblem } from '../../src/api/status-summary.ts';
import { toSortKey } from './words.ts';

export interface Field<T> {
  readonly key: string;
  /** The text that is searched, and shown unless the column renders something else. */
  text(object: T): string | undefined;
  /** The sort value, if it is not the text. */
  number?(object: T): number | undefined;
}

export interface Term {
  /** A field, `label` or `is`. Absent for a word that may match any field. */
  readonly key?: string;
  /** At least one must match. */
  readonly values: readonly string[];
  readonly isNegated: boolean;
}

/** `web state:running,stopped -member:n2 label:app=shop is:problem`. A colon after another word is text, as in an IPv6 address. */
export function parseFilter(text: string, keys: readonly string[]): readonly Term[] {
  return text
    .split(/\s+/)
    .filter((word) => word !== '' && word !== '-')
    .map((word) => {
      const isNegated = word.startsWith('-');
      const rest = isNegated ? word.slice(1) : word;
      const [, key = '', value = ''] = /^([^:]+):(.*)$/.exec(rest) ?? [];
      const isKey = [...keys, 'label', 'is'].includes(key);
      return isKey ? { key, values: value.split(','), isNegated } : { values: [rest], isNegated };
    });
}

function fits<T extends KubernetesObject>(
  object: T,
  key: string | undefined,
  value: string,
  fields: readonly Field<T>[],
): boolean {
  if (key === 'is') return value === 'problem' && isProblem(object, Date.now());
  if (key === 'label') {
    const [name = '', wanted] = value.split('=');
    const found = ownProperty(object.metadata.labels ?? {}, name);
    return wanted === undefined ? found !== undefined : found === wanted;
  }
  const wanted = value.toLowerCase();
  const textOf = (field: Field<T>): string => (field.text(object) ?? '').toLowerCase();
  if (key === undefined) return fields.some((field) => textOf(field).includes(wanted));
  // Match whole values, or member:n1 would find n10. A trailing star matches any suffix.
  const values = fields.filter((field) => field.key === key).flatMap((field) => textOf(field).split(', '));
  const start = wanted.endsWith('*') || wanted === '' ? wanted.replace(/\*$/, '') : undefined;
  return values.some((one) =>
    start === undefined ? one.replaceAll(' ', '-') === wanted : one.startsWith(start),
  );
}

/** The heading row of one group. */
export class Heading {
  readonly title: string;
  readonly count: number;

  constructor(title: string, count: number) {
    this.title = title;
    this.count = count;
  }
}

export type Row<T> = Heading | T;

export interface RowOptions {
  readonly filter: string;
  /** The key of a field, with a minus for descending order. Empty keeps the original order. */
  readonly sort: string;
  /** The key of a field, or `label:NAME`. */
  readonly group: string;
}

export function selectObjects<T extends KubernetesObject>(
  objects: readonly T[],
  fields: readonly Field<T>[],
  { filter, sort }: Omit<RowOptions, 'group'>,
): readonly T[] {
  const terms = parseFilter(
    filter,
    fields.map(({ key }) => key),
  );
  const found =
    terms.length === 0
      ? objects
      : objects.filter((object) =>
          terms.every(
            ({ key, values, isNegated }) =>
              values.some((value) => fits(object, key, value, fields)) !== isNegated,
          ),
        );
  const field = fields.find(({ key }) => key === sort.replace(/^-/, ''));
  if (field === undefined) return found;
  const sign = sort.startsWith('-') ? -1 : 1;
  const rankOf = (object: T): number | string =>
    field.number === undefined ? toSortKey(field.text(object) ?? '') : (field.number(object) ?? -Infinity);
  return found
    .map((object) => ({ object, rank: rankOf(object) }))
    .sort((a, b) => sign * compare(a.rank, b.rank))
    .map(({ object }) => object);
}

export function groupRows<T extends KubernetesObject>(
  objects: readonly T[],
  fields: readonly Field<T>[],
  group: string,
): readonly Row<T>[] {
  const label = group.startsWith('label:') ? group.slice('label:'.length) : undefined;
  const field = fields.find(({ key }) => key === group);
  if (label === undefined && field === undefined) return objects;
  const titleOf = (object: T): string => {
    const found =
      label === undefined ? field?.text(object) : ownProperty(object.metadata.labels ?? {}, label);
    return typeof found === 'string' ? found : '';
  };
  return [...Map.groupBy(objects, titleOf)]
    .sort(([a], [b]) => compare(toSortKey(a || '\uffff'), toSortKey(b || '\uffff')))
    .flatMap(([title, own]): readonly Row<T>[] => [
      new Heading(title || `no ${label ?? group}`, own.length),
      ...own,
    ]);
}

function compare(a: number | string, b: number | string): number {
  return a === b ? 0 : a < b ? -1 : 1;
}
