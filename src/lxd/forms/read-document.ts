import { asObject, type JsonObject } from '../../base/json-object.ts';
import { DocumentError, formatDiagnostic, type SourceLocation } from '../../documents/document-error.ts';
import { MapFieldReader } from '../../documents/fields.ts';
import { childOf, textOf, type MappingNode, type YamlNode } from '../../documents/node.ts';
import { toJson, type Schema } from '../../documents/to-json.ts';
import { findKeyLocation, withKeyErrorLocation } from '../key-error.ts';
import { findLxdKeyOfField, readBody, type LxdForm, type TranslationContext } from './lxd-form.ts';

export interface DocumentKind<Spec> {
  readonly apiVersion: string;
  readonly kind: string;
  /** The schema of the whole object, not only of its spec. */
  readonly schema: Schema;
  readonly form?: LxdForm<Spec> | undefined;
}

export interface ReadDocument<Spec> {
  readonly spec: Spec;
  /** Set if the document is a whole object. */
  readonly metadata?: JsonObject;
  /** Returns where the document sets a field such as `spec.resources.memory`. */
  readonly locate: (field: string) => SourceLocation;
}

/**
 * Reads a whole object, a spec, or LXD's form of the kind. The first two replace `stored`; LXD's form keeps the fields that
 * it cannot express. `whenBoth` decides for a document that is both a spec and LXD's form. Throws a `DocumentError`.
 */
export function readDocument<Spec extends object>(
  document: YamlNode,
  kind: DocumentKind<Spec>,
  {
    stored,
    site,
    whenBoth,
  }: { readonly stored: Spec; readonly site: TranslationContext; readonly whenBoth: 'lxd' | 'spec' },
): ReadDocument<Spec> {
  const node = unwrapList(document);
  if (node.kind !== 'mapping')
    throw new DocumentError(node, 'expected a map of settings: write one "name: value" per line');
  if (['apiVersion', 'kind', 'metadata', 'spec'].some((key) => node.entries.has(key)))
    return readWhole(node, kind, site);
  const { form } = kind;
  const specSchema = kind.schema.properties?.['spec'] ?? {};
  const lead = form === undefined || node.entries.size === 0 ? -1 : countLxdLead(node, form, specSchema);
  const isBoth =
    lead === 0 && [...node.entries.keys()].every((key) => form?.fields.some((one) => one === key));
  if (form === undefined || !(lead > 0 || (isBoth && whenBoth === 'lxd'))) {
    const spec = readStrictly(node, specSchema, site) as Spec; // the API validates the spec
    return { spec, locate: (field) => findKeyLocation(node, splitField(field).slice(1)) };
  }
  const body = readBody(new MapFieldReader(node), form);
  const spec = withKeyErrorLocation(node, () => form.translate(body, stored, site));
  const kept = Object.keys(stored).filter((field) => field in spec && !node.entries.has(field));
  if (isBoth && kept.length > 0) site.note(`the input is read as LXD's form, which keeps ${kept.join(', ')}`);
  return { spec, locate: (field) => findKeyLocation(node, findLxdKeyOfField(form, body, field)) };
}

function unwrapList(node: YamlNode): YamlNode {
  const items = childOf(node, 'items');
  if (textOf(childOf(node, 'kind'))?.endsWith('List') !== true || items?.kind !== 'sequence') return node;
  const [only, second] = items.items;
  if (only !== undefined && second === undefined) return only;
  throw new DocumentError(items, `expected one object, but the list has ${items.items.length}`);
}

function readWhole<Spec>(
  node: MappingNode,
  expected: DocumentKind<Spec>,
  site: TranslationContext,
): ReadDocument<Spec> {
  const fields = new MapFieldReader(node);
  for (const key of ['kind', 'apiVersion'] as const)
    if (fields.has(key) && fields.text(key) !== expected[key])
      throw fields.problem(key, `must be ${expected[key]}, not "${fields.text(key) ?? ''}"`);
  // Ignore the status, which only the cluster writes.
  const entries = new Map([...node.entries].filter(([key]) => key !== 'status'));
  const { metadata, spec } = readStrictly({ ...node, entries }, expected.schema, site);
  if (spec === undefined) throw fields.problem('spec', 'is missing');
  return {
    spec: spec as Spec,
    metadata: asObject(metadata),
    locate: (field) => findKeyLocation(node, splitField(field)),
  }; // the API validates the spec
}

function readStrictly(node: MappingNode, schema: Schema, { note }: TranslationContext): JsonObject {
  const { value, unknownKeys, warnings } = toJson(node, schema);
  const [unknown] = unknownKeys;
  if (unknown !== undefined) throw new DocumentError(unknown, unknown.problem);
  for (const warning of warnings) note(formatDiagnostic(warning));
  return asObject(value);
}

/** Scores whether a document is in LXD's form (positive) or a Muster spec (negative), by the keys that only one has. */
function countLxdLead(
  node: MappingNode,
  form: Pick<LxdForm<never>, 'fields' | 'readOnly'>,
  { properties = {} }: Schema,
): number {
  const lxdKeys: readonly string[] = [...form.fields, ...form.readOnly];
  const votes = [...node.entries].flatMap(([key, { value }]) => {
    const vote = Number(lxdKeys.includes(key)) - Number(Object.hasOwn(properties, key));
    return vote !== 0 || !lxdKeys.includes(key) ? [vote] : voteOnValue(key, value);
  });
  return votes.reduce((sum, vote) => sum + vote, 0);
}

/** For a key that both forms have: returns 1 for each part of its value that looks like LXD's, and -1 for a spec's. */
function voteOnValue(key: string, value: YamlNode): readonly number[] {
  if (value.kind !== 'mapping') return [Number(value.kind === 'sequence' && key.endsWith('gress'))];
  if (key === 'config')
    return [...value.entries.keys()].map((name) => Number(!/^(environment|user)\./.test(name)));
  if (key !== 'devices') return [-1];
  return [...value.entries.values()].map(({ value: device }) => {
    const settings = device.kind === 'mapping' ? [...device.entries].filter(([name]) => name !== 'type') : [];
    if (settings.length === 0) return 0;
    return settings.some(([, setting]) => setting.value.kind === 'mapping') ? -1 : 1;
  });
}

function splitField(field: string): readonly string[] {
  const [, map, key] = /^(spec\.(?:config|linux\.sysctl))\.(.*)$/.exec(field) ?? [];
  return map === undefined ? field.split(/[.[\]]+/) : [...map.split('.'), key ?? ''];
}
