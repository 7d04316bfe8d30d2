import { Ajv } from 'ajv';
import type { ReferenceField } from '../../src/api/references/reference-field.ts';
import type { KindDefinition, Schema } from './kind-definition.ts';

interface Declaration extends Omit<ReferenceField, 'kinds' | 'path' | 'right'> {
  readonly right?: ReferenceField['right'] | 'conditional' | 'none';
  readonly kind?: string | readonly string[];
  readonly embeds?: 'InstanceSpec' | 'InstanceTemplate' | 'Object';
}

type Declared = readonly [path: readonly string[], declaration: unknown, mapKeyAt: number | undefined];

export interface SpecReference extends Pick<ReferenceField, 'form' | 'kinds' | 'namespace' | 'path'> {
  /** The kind that has the field. */
  readonly owner: string;
  /** The index of the `*` in the path that stands for the keys of a map, and not for the items of a list. */
  readonly mapKeyAt: number | undefined;
}

const builtInKinds = ['ConfigMap', 'Namespace', 'Secret', 'ServiceAccount'];

/** Returns the references of each kind. */
export function listReferenceFields(
  kinds: readonly KindDefinition[],
): Record<string, readonly ReferenceField[]> {
  const declared = readDeclarations(kinds);
  const ofSpec = listFields(declared.get('Instance') ?? [], []).filter(({ path }) => path[0] === 'spec');
  return Object.fromEntries([...declared].map(([kind, all]) => [kind, listFields(all, ofSpec)]));
}

/** Returns every reference that a manifest can have, also those on which no rename, deletion or restore acts. */
export function listSpecReferences(kinds: readonly KindDefinition[]): readonly SpecReference[] {
  const declared = readDeclarations(kinds);
  const listOf = (owner: string): readonly SpecReference[] =>
    (declared.get(owner) ?? []).flatMap(
      ([path, { embeds, kind, ...rules }, mapKeyAt]): readonly SpecReference[] => {
        if (path[0] !== 'spec') return [];
        if (embeds !== 'InstanceSpec')
          return kind === undefined ? [] : [{ ...rules, owner, path, kinds: [kind].flat(), mapKeyAt }];
        return listOf('Instance').map((one) => ({
          ...one,
          owner,
          path: [...path, ...one.path.slice(1)],
          mapKeyAt: one.mapKeyAt === undefined ? undefined : one.mapKeyAt + path.length - 1,
        }));
      },
    );
  return [...declared.keys()].flatMap(listOf);
}

/** `src/api/generated/references.ts`. Throws if a text field lacks a valid `x-muster-ref`. */
export function buildReferencesModule(kinds: readonly KindDefinition[]): string {
  const entries = Object.entries(listReferenceFields(kinds)).flatMap(([kind, fields]) => [
    `  ${kind}: [`,
    ...fields.map((field) => `    ${JSON.stringify(field)},`),
    '  ],',
  ]);
  const embedded = [...readDeclarations(kinds)].flatMap(([kind, all]) =>
    all.filter(([, { embeds }]) => embeds === 'Object').map(([path]) => [kind, path]),
  );
  return [
    '// generated from crds/; do not edit',
    "import type { ReferenceField } from '../references/reference-field.ts';\n",
    '/** By kind: the references on which admission, a rename, a deletion or a restore acts. */',
    'export const referenceFields: Readonly<Record<string, readonly ReferenceField[]>> = {',
    ...entries,
    '};\n',
    '/** By kind: the field that holds a whole object as JSON. */',
    `export const embeddedObjects: Readonly<Record<string, readonly string[]>> = ${JSON.stringify(Object.fromEntries(embedded))};\n`,
  ].join('\n');
}

function listFields(
  all: readonly (readonly [readonly string[], Declaration, unknown])[],
  ofSpec: readonly ReferenceField[],
): readonly ReferenceField[] {
  return all.flatMap(([path, { embeds, kind = [], right, ...rules }]): readonly ReferenceField[] => {
    // A template keeps nothing from being deleted; only its replicas do.
    if (embeds === 'InstanceSpec')
      return ofSpec.map((one) => ({
        ...one,
        path: [...path, ...one.path.slice(1)],
        ...(one.deletion && { deletion: 'warn' }),
      }));
    if (embeds === 'InstanceTemplate')
      return ofSpec.flatMap(({ kinds, rename, ...one }) =>
        rename ? { path: [...path, ...one.path], kinds, rename } : [],
      );
    const checked = right === 'none' || right === 'conditional' ? undefined : right;
    return (checked ?? rules.rename ?? rules.deletion ?? rules.restore)
      ? [{ path, kinds: [kind].flat(), ...(checked && { right: checked }), ...rules }]
      : [];
  });
}

function readDeclarations(kinds: readonly KindDefinition[]) {
  const known = { enum: [...builtInKinds, ...kinds.map(({ crd }) => crd.spec.names.kind)] };
  const isValid = new Ajv().compile<Declaration>({
    type: 'object',
    additionalProperties: false,
    oneOf: [{ required: ['kind'] }, { required: ['embeds'] }],
    properties: {
      kind: { anyOf: [known, { type: 'array', items: known }] },
      embeds: { enum: ['InstanceSpec', 'InstanceTemplate', 'Object'] },
      namespace: { const: 'muster-system' },
      form: { enum: ['key', 'withKind'] },
      right: { enum: ['conditional', 'content', 'get', 'none', 'patch', 'restriction', 'use'] },
      rename: { enum: ['follow', 'warn'] },
      deletion: { enum: ['block', 'warn'] },
      restore: { enum: ['drop', 'note', 'require', 'rewrite'] },
    },
  });
  return new Map(
    kinds.map(({ file, crd: { spec } }) => {
      const { properties = {} } = spec.versions[0]?.schema.openAPIV3Schema ?? {};
      const all = ['spec', 'status']
        .flatMap((part) => listTexts(properties[part] ?? {}, [part]))
        .filter(([, declaration]) => declaration !== 'none')
        .map(([path, declaration, mapKeyAt]) => {
          const refuse = (lacking: string): Error =>
            new Error(`${file}: ${path.join('.')} needs ${lacking}; see "Add a field" in CONTRIBUTING.md`);
          if (!isValid(declaration)) throw refuse('a valid x-muster-ref');
          if (path[0] === 'spec' && declaration.kind !== undefined && declaration.right === undefined)
            throw refuse('a right in its x-muster-ref');
          return [path, declaration, mapKeyAt] as const;
        });
      return [spec.names.kind, all] as const;
    }),
  );
}

/** Lists the fields that could hold a name. One with an enum or a format cannot, nor can a condition. */
function listTexts(schema: Schema, path: readonly string[], mapKeyAt?: number): readonly Declared[] {
  const { additionalProperties, items = additionalProperties, properties = {} } = schema;
  const isText = schema.type === 'string' && (schema.enum ?? schema.format) === undefined;
  if (isText || schema['x-kubernetes-preserve-unknown-fields'] === true)
    return [[path, schema['x-muster-ref'], mapKeyAt]];
  if (typeof items === 'object')
    return listTexts(items, [...path, '*'], schema.type === 'array' ? mapKeyAt : path.length);
  return Object.entries(properties).flatMap(([name, one]) =>
    name === 'conditions' ? [] : listTexts(one, [...path, name], mapKeyAt),
  );
}
