import fc, { type Arbitrary } from 'fast-check';
import { oddText } from './targets.ts';

/** A document as it is written, so that keys may come twice and numbers have any form: scalars are JSON text. */
export type Tree = string | readonly Tree[] | { readonly entries: readonly Entry[] };
type Entry = readonly [string, Tree];

/** One thing that is done to a valid document. Small in a report, however much it makes. */
export type Change =
  | { readonly act: 'remove'; readonly at: number }
  | { readonly act: 'replace'; readonly at: number; readonly by: string }
  | { readonly act: 'rename'; readonly at: number; readonly to: string }
  /** The place again and again: the same, or each with a number of its own; so far down in objects of one key. */
  | {
      readonly act: 'repeat';
      readonly at: number;
      readonly times: number;
      readonly isNumbered: boolean;
      readonly under: number;
    };

const place = fc.nat(60);
const oddScalar = fc.oneof(
  fc.constantFrom(
    ...[
      'null',
      'true',
      '0',
      '-1',
      '1e308',
      '-0.0',
      '9007199254740993',
      '18446744073709551616',
      '1e-400',
      '1.5',
    ],
    ...[
      '""',
      '[]',
      '{}',
      '[null]',
      '[[]]',
      '{"":{}}',
      '"\\u0000"',
      '"\\ud800"',
      '"2026-13-45T99:99:99Z"',
      '"10Gi"',
    ],
  ),
  oddText.map((text) => JSON.stringify(text)),
);
const oddKey = fc.oneof(
  oddText,
  fc.constantFrom(
    '$patch',
    '$retainKeys',
    '$setElementOrder/finalizers',
    '$deleteFromPrimitiveList/finalizers',
    'f:metadata',
    'k:{"uid":"1"}',
    '.',
    'a/b/c',
    '~1~0',
    'managedFields',
    'uid',
    'x-kubernetes-preserve-unknown-fields',
  ),
);

export const change: Arbitrary<Change> = fc.oneof(
  { weight: 3, arbitrary: fc.record({ act: fc.constant('replace' as const), at: place, by: oddScalar }) },
  { weight: 1, arbitrary: fc.record({ act: fc.constant('remove' as const), at: place }) },
  { weight: 1, arbitrary: fc.record({ act: fc.constant('rename' as const), at: place, to: oddKey }) },
  {
    weight: 2,
    arbitrary: fc.record({
      act: fc.constant('repeat' as const),
      at: place,
      times: fc.constantFrom(2, 30, 20_000),
      isNumbered: fc.boolean(),
      under: fc.constantFrom(0, 0, 3, 900, 20_000),
    }),
  },
);

const maxBytes = 300_000;

export function applyChanges(document: unknown, changes: readonly Change[]): Tree {
  return changes.reduce((tree, one) => applyChange(tree, one), toTree(document));
}

function applyChange(tree: Tree, change: Change): Tree {
  const places = countPlaces(tree);
  if (places === 0) return tree;
  const counter = { left: change.at % places };
  return rewrite(tree, counter, (key, value) => {
    switch (change.act) {
      case 'remove':
        return [];
      case 'replace':
        return [[key, change.by]];
      case 'rename':
        return [[change.to, value]];
      case 'repeat':
        return repeat([key, value], change);
    }
  });
}

function repeat(
  [key, value]: Entry,
  { times, isNumbered, under }: Extract<Change, { act: 'repeat' }>,
): Entry[] {
  const most = Math.max(
    1,
    Math.min(times, Math.floor(maxBytes / (printJson(value).length + key.length + 4))),
  );
  const entries = Array.from({ length: most }, (_, count): Entry =>
    isNumbered ? [`${key}${count}`, addNumber(value, count)] : [key, value],
  );
  if (under === 0) return entries;
  // Text, as so many objects in one another are more than a function that calls itself can write.
  return [[key, `${'{"a":'.repeat(under)}${printJson({ entries })}${'}'.repeat(under)}`]];
}

/** Replaces the one place that the counter names; places are the entries of objects and the items of lists. */
function rewrite(tree: Tree, counter: { left: number }, act: (key: string, value: Tree) => Entry[]): Tree {
  const step = (key: string, value: Tree): Entry[] => {
    if (counter.left < 0) return [[key, value]];
    counter.left -= 1;
    if (counter.left < 0) return act(key, value);
    return [[key, rewrite(value, counter, act)]];
  };
  if (typeof tree === 'string') return tree;
  if (isList(tree)) return tree.flatMap((item) => step('', item).map(([, value]) => value));
  return { entries: tree.entries.flatMap(([key, value]) => step(key, value)) };
}

function countPlaces(tree: Tree): number {
  if (typeof tree === 'string') return 0;
  const values = isList(tree) ? tree : tree.entries.map(([, value]) => value);
  return values.reduce((sum, value) => sum + 1 + countPlaces(value), 0);
}

/** Lists merge by keys that are texts: so each item has another one. */
function addNumber(tree: Tree, count: number): Tree {
  if (typeof tree === 'string') return tree.endsWith('"') ? `${tree.slice(0, -1)}${count}"` : tree;
  if (isList(tree)) return tree.map((item) => addNumber(item, count));
  return { entries: tree.entries.map(([key, value]) => [key, addNumber(value, count)]) };
}

export function toTree(value: unknown): Tree {
  if (Array.isArray(value)) return value.map(toTree);
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  return { entries: Object.entries(value).map(([key, member]) => [key, toTree(member)]) };
}

export function printJson(tree: Tree): string {
  if (typeof tree === 'string') return tree;
  if (isList(tree)) return `[${tree.map(printJson).join(',')}]`;
  return `{${tree.entries.map(([key, value]) => `${JSON.stringify(key)}:${printJson(value)}`).join(',')}}`;
}

export function isList(tree: Tree): tree is readonly Tree[] {
  return Array.isArray(tree);
}
