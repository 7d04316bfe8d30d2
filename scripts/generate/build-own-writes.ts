import { load } from 'js-yaml';
import { format } from 'prettier';
import { formatFieldPath, parseFieldPath, type FieldPath } from '../../src/api/declared/field-path.ts';
import type { OwnWrite, TombstoneRule } from '../../src/api/declared/own-write.ts';
import type { ReferenceField } from '../../src/api/references/reference-field.ts';
import { formatRows } from './format-markdown.ts';

interface ListedWrite extends Omit<OwnWrite, 'paths'> {
  readonly paths: Readonly<Record<string, readonly string[]>>;
  /** Adds each reference that follows a rename. */
  readonly hasReferences?: boolean;
}

interface WritesFile {
  readonly fields: readonly ListedWrite[];
  readonly defaults: Readonly<Record<string, Readonly<Record<string, unknown>>>>;
  readonly tombstones: Readonly<Record<string, TombstoneRule>>;
  readonly recreated: readonly { readonly when: string; readonly kinds: readonly string[] }[];
}

export interface OwnWrites extends Omit<WritesFile, 'fields'> {
  readonly fields: readonly OwnWrite[];
}

type References = Readonly<Record<string, readonly ReferenceField[]>>;

export function parseOwnWrites(text: string, references: References): OwnWrites {
  const file = load(text) as WritesFile; // the compiler checks the module, and a test the paths
  const fields = file.fields.map(({ hasReferences = false, paths, ...rest }): OwnWrite => {
    const listed = Object.entries(paths).flatMap(([kind, all]) =>
      all.map((path) => ({ kind, path: parseFieldPath(path) })),
    );
    const byKind = Map.groupBy(
      [...(hasReferences ? listRenamed(references) : []), ...listed],
      ({ kind }) => kind,
    );
    return {
      ...rest,
      paths: Object.fromEntries([...byKind].map(([kind, all]) => [kind, all.map(({ path }) => path)])),
    };
  });
  return { ...file, fields };
}

/** Only members and instances are renamed by a controller. The other kinds are renamed by a command, as edits of its user. */
function listRenamed(references: References): readonly { readonly kind: string; readonly path: FieldPath }[] {
  return Object.entries(references).flatMap(([kind, fields]) =>
    fields
      .filter(({ path, rename }) => rename === 'follow' && path[0] === 'spec')
      .filter(({ kinds }) => kinds.includes('Member') || kinds.includes('Instance'))
      .map(({ path }) => ({ kind, path })),
  );
}

/** `src/api/generated/own-writes.ts`. */
export function buildOwnWritesModule({ fields, defaults, tombstones }: OwnWrites): string {
  const cleared = Object.entries(defaults).map(([kind, all]) => [
    kind,
    Object.entries(all).map(([path, value]) => ({ path: parseFieldPath(path), value })),
  ]);
  return [
    '// generated from src/api/declared/writes.yaml; do not edit',
    "import type { ClearedDefault, OwnWrite, TombstoneRule } from '../declared/own-write.ts';\n",
    'export const ownWrites: readonly OwnWrite[] = [',
    ...fields.map((one) => `  ${JSON.stringify(one)},`),
    '];\n',
    'export const clearedDefaults: ReadonlyMap<string, readonly ClearedDefault[]> = new Map<string, readonly ClearedDefault[]>([',
    ...cleared.map((one) => `  ${JSON.stringify(one)},`),
    ']);\n',
    `export type TombstoneCause = ${Object.keys(tombstones)
      .map((cause) => `'${cause}'`)
      .join(' | ')};\n`,
    'export const tombstoneRules: ReadonlyMap<string, TombstoneRule> = new Map<string, TombstoneRule>([',
    ...Object.entries(tombstones).map((one) => `  ${JSON.stringify(one)},`),
    ']);\n',
  ].join('\n');
}

const limits = {
  evacuated: 'while the member is evacuated',
  ownedBySet: 'while the set owns it',
  standby: 'while the namespace is a standby',
};

/** Returns the reference page with new tables. */
export function buildOwnWritesPage(
  { fields, defaults, tombstones, recreated }: OwnWrites,
  page: string,
): Promise<string> {
  const nameKinds = (kinds: readonly string[]): string => kinds.join(', ').replace('*', 'any kind');
  const parts = [
    '## Fields',
    formatRows(
      ['Written by', 'Fields', 'Cause', 'The same manifest, applied again'],
      fields.map(formatWrite),
    ),
    '## Defaults',
    'Muster and its commands clear these fields to get the default. If a manifest spells the default out, it stays:',
    formatRows(
      ['Kind', 'Defaults'],
      Object.entries(defaults).map(([kind, all]) => [
        kind,
        Object.entries(all)
          .map(([path, value]) => `\`${path}: ${JSON.stringify(value)}\``)
          .join(', '),
      ]),
    ),
    '## Deletions',
    formatRows(
      ['Kinds', 'Deleted by Muster when', 'The same manifest, applied again'],
      [
        ...Object.values(tombstones).map(({ kinds, was }) => [
          nameKinds(kinds),
          `it was ${was}`,
          'creates nothing',
        ]),
        ...recreated.map(({ kinds, when }) => [nameKinds(kinds), when, 'creates it again']),
      ],
    ),
  ];
  const text = page.replace(/^## Fields\n.*/ms, () => `${parts.join('\n\n')}\n`);
  return format(text, { parser: 'markdown' });
}

function formatWrite({ by, paths, cause, repeat, while: limit }: OwnWrite): readonly string[] {
  const fields = Object.entries(paths).map(
    ([kind, all]) =>
      `${kind.replace('*', 'Any kind')}: ${all.map((path) => `\`${formatFieldPath(path)}\``).join(', ')}.`,
  );
  const outcome = repeat === 'applies' ? 'sets its value again' : 'changes nothing';
  return [
    by,
    fields.join(' '),
    `\`${cause}\``,
    limit === undefined ? outcome : `${outcome} ${limits[limit]}`,
  ];
}
