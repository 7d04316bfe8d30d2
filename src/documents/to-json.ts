import { sanitizeAndTruncateLine } from '../base/sanitize-line.ts';
import type { Diagnostic } from './document-error.ts';
import { isNull, type MappingNode, type ScalarNode, type YamlNode } from './node.ts';
import { readAsKubectl, readBoolean, parseUnquotedScalar } from './scalars.ts';
import { describeUnknownKey } from './unknown-key.ts';

/** The part of an OpenAPI schema that decides how a document is read. `{}` takes anything. */
export interface Schema {
  readonly type?: string;
  readonly nullable?: boolean;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema | boolean;
  readonly items?: Schema;
  readonly 'x-kubernetes-int-or-string'?: boolean;
  readonly 'x-kubernetes-preserve-unknown-fields'?: boolean;
}

export interface UnknownKey extends Diagnostic {
  /** The path of the mapping that holds the key, such as `spec.resources`. */
  readonly path: string;
}

export interface JsonConversionResult {
  /** Includes the unknown keys. Values of the wrong type are kept for the API to refuse. */
  readonly value: unknown;
  readonly unknownKeys: readonly UnknownKey[];
  /** Values that kubectl reads differently. */
  readonly warnings: readonly Diagnostic[];
}

interface Findings {
  readonly unknownKeys: UnknownKey[];
  readonly warnings: Diagnostic[];
}

/** The limit for each kind of finding. Suggesting the nearest key is slow, and a longer list would not be read. */
const maxFindings = 20;

/** Gives each scalar the type that the schema expects. `path` names the node in messages. */
export function toJson(node: YamlNode, schema: Schema = {}, path = ''): JsonConversionResult {
  const findings: Findings = { unknownKeys: [], warnings: [] };
  return { value: convert(node, schema, path, findings), ...findings };
}

/** Returns the value that kubectl sends for the node. It knows no schema, so `1.10` is a number wherever it stands. */
export function toJsonAsKubectl(node: YamlNode): unknown {
  if (node.kind === 'sequence') return node.items.map(toJsonAsKubectl);
  if (node.kind === 'scalar') {
    if (!node.isPlain) return node.text;
    const value = isNull(node) ? null : readAsKubectl(node.text);
    return !Number.isSafeInteger(value) && isDecimal(node.text) ? exactInteger(node.text) : value;
  }
  const entries = node.entries.values().map(({ key, value }) => {
    const name =
      key.isPlain && !isNull(key) && !isDecimal(key.text) ? String(readAsKubectl(key.text)) : key.text;
    return [name, toJsonAsKubectl(value)] as const;
  });
  return Object.fromEntries(entries);
}

function convert(node: YamlNode, schema: Schema, path: string, findings: Findings): unknown {
  switch (node.kind) {
    case 'mapping':
      return convertMapping(node, schema, path, findings);
    case 'sequence':
      return node.items.map((item, index) =>
        convert(item, schema.items ?? {}, `${path}[${index}]`, findings),
      );
    case 'scalar':
      if (!node.isPlain) return node.text;
      return isNull(node) ? null : convertPlain(node, schema, path, findings);
  }
}

function convertMapping(node: MappingNode, schema: Schema, path: string, findings: Findings): object {
  const { properties = {}, additionalProperties: others } = schema;
  const ofOthers = typeof others === 'object' ? others : {};
  const entries: (readonly [string, unknown])[] = [];
  for (const [name, { key, value }] of node.entries) {
    const field = Object.hasOwn(properties, name) ? properties[name] : undefined;
    if (field === undefined) checkOtherKey(key, schema, path, findings);
    const converted = isNull(value)
      ? readEmpty(field, ofOthers)
      : convert(value, field ?? ofOthers, path === '' ? name : `${path}.${name}`, findings);
    if (converted !== undefined) entries.push([name, converted]);
  }
  return Object.fromEntries(entries);
}

/** Returns the JSON for a key with no value: a schema's field is dropped, but a map's key, such as a label, is kept. */
function readEmpty(field: Schema | undefined, ofOthers: Schema): unknown {
  if ((field ?? ofOthers).nullable === true) return null;
  if (field !== undefined) return undefined;
  return ofOthers.type === 'string' ? '' : null;
}

function checkOtherKey(key: ScalarNode, schema: Schema, path: string, findings: Findings): void {
  const { type, properties = {}, additionalProperties = false } = schema;
  if (
    type === 'object' &&
    additionalProperties === false &&
    schema['x-kubernetes-preserve-unknown-fields'] !== true
  ) {
    noteUnknown(findings, key, path, Object.keys(properties));
    return;
  }
  const theirs = key.isPlain && !isNull(key) ? String(readAsKubectl(key.text)) : key.text;
  if (theirs !== key.text && !isDecimal(key.text))
    warn(
      findings,
      key,
      `kubectl reads the key ${sanitizeAndTruncateLine(key.text, 80)} as "${theirs}"; quote it`,
    );
}

function convertPlain(node: ScalarNode, schema: Schema, path: string, findings: Findings): unknown {
  const { text } = node;
  const value = readByType(text, schema);
  if (typeof value === 'number' && !Number.isSafeInteger(value) && isDecimal(text)) return exactInteger(text);
  // No warning where the schema expects text: if kubectl reads a number or a boolean there, the API rejects its object.
  const isUntyped = schema.type === undefined && schema['x-kubernetes-int-or-string'] !== true;
  const theirs = typeof value === 'number' || isUntyped ? readAsKubectl(text) : value;
  if (value !== theirs) {
    const readings = `is read as ${JSON.stringify(value)}, but kubectl reads ${JSON.stringify(theirs)}`;
    warn(
      findings,
      node,
      `${sanitizeAndTruncateLine(`${path}: ${text}`, 200)} ${readings}; write the value that you mean`,
    );
  }
  return value;
}

function readByType(text: string, schema: Schema): unknown {
  if (schema['x-kubernetes-int-or-string'] === true) {
    const plain = parseUnquotedScalar(text);
    return Number.isSafeInteger(plain) ? plain : text;
  }
  if (schema.type === 'string') return text;
  if (schema.type === 'boolean') return readBoolean(text) ?? text;
  const plain = parseUnquotedScalar(text);
  if (typeof plain === 'number') return Number.isFinite(plain) ? plain : text;
  // kubectl reads more forms as numbers than YAML 1.2 does, such as 1_000.
  const theirs = schema.type === undefined ? undefined : readAsKubectl(text);
  return typeof theirs === 'number' ? theirs : plain;
}

function isDecimal(text: string): boolean {
  return /^-?[1-9]\d*$/.test(text);
}

/** Returns raw JSON, so that `JSON.stringify` writes the exact digits. A number would round them. */
function exactInteger(digits: string): unknown {
  return (JSON as JSON & { rawJSON: (text: string) => unknown }).rawJSON(digits);
}

function noteUnknown(
  { unknownKeys }: Findings,
  key: ScalarNode,
  path: string,
  known: readonly string[],
): void {
  if (unknownKeys.length >= maxFindings) return;
  unknownKeys.push({
    file: key.file,
    line: key.line,
    path,
    problem: describeUnknownKey(key.text, path, known),
  });
}

function warn({ warnings }: Findings, { file, line }: YamlNode, problem: string): void {
  if (warnings.length < maxFindings) warnings.push({ file, line, problem });
}
