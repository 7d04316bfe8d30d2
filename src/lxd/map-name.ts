import { sha256Hex } from '../base/sha256-hex.ts';

export const namedKinds = [
  'acl',
  'group',
  'image',
  'instance',
  'member',
  'network',
  'pool',
  'profile',
  'project',
  'snapshot',
  'volume',
] as const;
export type NamedKind = (typeof namedKinds)[number];

const mayBeginWithDigit: readonly NamedKind[] = [
  'acl',
  'group',
  'image',
  'pool',
  'profile',
  'project',
  'snapshot',
];

/** Returns the name if Muster allows it, otherwise a similar valid one. `isMarked` appends a hash to make it unique. */
export function mapName(kind: NamedKind, name: string, isMarked = false): string {
  const [fewest, most] = kind === 'network' ? [2, 15] : [1, 63];
  const words = name.toLowerCase().match(/[a-z0-9]+/g) ?? [];
  const plain = /^[a-z0-9]([a-z0-9-]*[a-z0-9])?$/.test(name) ? name : words.join('-');
  const isBegun = plain.length >= fewest && (mayBeginWithDigit.includes(kind) || /^[a-z]/.test(plain));
  const whole = isBegun ? plain : [kind, ...words].join('-');
  if (whole.length <= most && words.length > 0 && !isMarked) return whole;
  const mark = sha256Hex(name).slice(0, 4);
  return `${whole.slice(0, most - 5).replace(/-+$/, '')}-${mark}`;
}

/** Maps names of one scope, such as `Web` and `web`. Valid names are kept, and no two map to the same name. */
export function mapNames(kind: NamedKind, names: readonly string[]): ReadonlyMap<string, string> {
  const alike = Map.groupBy(new Set(names), (name) => mapName(kind, name));
  return new Map(
    [...alike].flatMap(([mapped, given]) =>
      given.map((name) => [name, given.length === 1 || name === mapped ? mapped : mapName(kind, name, true)]),
    ),
  );
}
