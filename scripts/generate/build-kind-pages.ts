import { escapeText, formatCode, formatPage, formatRows } from './format-markdown.ts';
import { moduleFileName, type KindDefinition, type Schema } from './kind-definition.ts';

/** File name in `docs/reference/kinds` → its text. */
export function buildKindPages(kinds: readonly KindDefinition[]): Map<string, string> {
  const sorted = kinds.toSorted((a, b) => a.crd.spec.names.kind.localeCompare(b.crd.spec.names.kind, 'en'));
  const rows = sorted.map((kind) => [
    `[${kind.crd.spec.names.kind}](${pageOf(kind)})`,
    kind.crd.spec.scope === 'Cluster' ? 'the cluster' : 'a namespace',
    escapeText(schemaOf(kind).description?.split(/(?<=\.)\s/)[0] ?? ''),
  ]);
  const index = formatPage('crds/', [
    '# Kinds',
    'These pages describe every field of every kind. `kubectl explain` prints the same descriptions.',
    'A description that starts with "Internal." marks a field, with everything below it, by which the parts of Muster coordinate. ' +
      'Reading it can help with troubleshooting. Leave it out of manifests, and change it only where the docs say so.',
    formatRows(['Kind', 'Scope', 'Description'], rows),
  ]);
  return new Map([['index.md', index], ...sorted.map((kind) => [pageOf(kind), buildPage(kind)] as const)]);
}

function pageOf({ crd }: KindDefinition): string {
  return moduleFileName(crd.spec.names.kind).replace(/ts$/, 'md');
}

function schemaOf({ crd }: KindDefinition): Schema {
  return crd.spec.versions[0]?.schema.openAPIV3Schema ?? {};
}

function buildPage(kind: KindDefinition): string {
  const { group, names, scope, versions } = kind.crd.spec;
  const { description = '', properties = {} } = schemaOf(kind);
  const facts = [
    versions.map(({ name }) => formatCode(`${group}/${name}`)).join(', '),
    scope === 'Cluster' ? 'the cluster' : 'a namespace',
    [names.plural, ...(names.shortNames ?? [])].map(formatCode).join(', '),
  ];
  return formatPage(kind.file, [
    `# ${names.kind}`,
    escapeText(description),
    formatRows(['`apiVersion`', 'Scope', 'Names in kubectl'], [facts]),
    ...Object.entries(properties)
      .filter(([name]) => name !== 'metadata')
      .flatMap(([name, schema]) => describeObject(name, schema, '##')),
  ]);
}

/** A table of its own fields, and then one for each of them that has fields. */
function describeObject(outerPath: string, outer: Schema, heading: string): readonly string[] {
  const { path, schema } = unwrap(outerPath, outer);
  const fields = Object.entries(schema.properties ?? {});
  if (fields.length === 0) return [];
  const rows = fields.map(([name, field]) => {
    const inner = unwrap(`${path}.${name}`, field);
    const anchor = inner.path.toLowerCase().replaceAll(/[^\w-]/g, '');
    return [
      inner.schema.properties === undefined ? formatCode(name) : `[${formatCode(name)}](#${anchor})`,
      describeType(field) + (schema.required?.includes(name) === true ? ', required' : ''),
      [escapeText(field.description ?? ''), ...describeValues(field, inner.schema)].join(' '),
    ];
  });
  return [
    `${heading} ${formatCode(path)}`,
    escapeText(outer.description ?? ''),
    formatRows(['Field', 'Type', 'Meaning'], rows),
    ...fields.flatMap(([name, field]) =>
      describeObject(`${path}.${name}`, field, heading === '##' ? '###' : '####'),
    ),
  ];
}

/** What a list or a map holds. */
function unwrap(path: string, schema: Schema): { readonly path: string; readonly schema: Schema } {
  if (schema.items !== undefined) return unwrap(`${path}[]`, schema.items);
  if (typeof schema.additionalProperties === 'object')
    return unwrap(`${path}.NAME`, schema.additionalProperties);
  return { path, schema };
}

function describeType({ additionalProperties, items, type }: Schema): string {
  if (items !== undefined) return `list of ${describeType(items)}`;
  if (typeof additionalProperties === 'object') return `map of ${describeType(additionalProperties)}`;
  return type ?? 'number or string';
}

function describeValues(field: Schema, { enum: choices, maximum, minimum }: Schema): readonly string[] {
  const show = (value: unknown) =>
    formatCode(typeof value === 'string' && value !== '' ? value : JSON.stringify(value));
  return [
    ...(choices === undefined ? [] : [`One of ${choices.map(show).join(', ')}.`]),
    ...(minimum === undefined ? [] : [`At least ${minimum}.`]),
    ...(maximum === undefined ? [] : [`At most ${maximum}.`]),
    ...(field.maxItems === undefined ? [] : [`Up to ${field.maxItems} entries.`]),
    ...(field.default === undefined ? [] : [`Default: ${show(field.default)}.`]),
  ];
}
