import { extname } from 'node:path';
import type { KubernetesObject } from '../api/meta.ts';
import { findClosestWord } from '../base/suggest-valid-values.ts';
import type { DecodedText } from '../documents/decode-text.ts';
import { DocumentError, type Diagnostic } from '../documents/document-error.ts';
import type { ExpansionBudget } from '../documents/limits.ts';
import { childOf, textOf, type Entry, type MappingNode, type YamlNode } from '../documents/node.ts';
import { parseDocuments } from '../documents/parse-yaml.ts';
import type { EventStream } from '../documents/read-yaml-events.ts';
import { describeEncryptedFile } from '../documents/sops/find-ciphertext.ts';
import { toJson, toJsonAsKubectl, type UnknownKey } from '../documents/to-json.ts';
import { describeUnknownKey } from '../documents/unknown-key.ts';
import { concealProblem, mayHoldSecret } from './conceal-secret.ts';
import { refuseEncrypted, type ManifestDocuments } from './decrypt-manifest.ts';
import type { FindSchema } from './schemas.ts';

export interface ManifestText extends DecodedText {
  readonly file: string;
  /** A client has chosen the file, so its extension does not matter. */
  readonly isChosen?: boolean;
}

/** A parsed file whose scalars have no types yet, because a commit can define the kinds of its own objects. */
export interface ManifestNodes {
  readonly file: string;
  /** One node for each object. Each has `apiVersion`, `kind` and `metadata.name`. */
  readonly nodes: readonly MappingNode[];
  readonly warnings: readonly Diagnostic[];
}

export interface ManifestObject {
  readonly object: KubernetesObject;
  /** The object's first line, counted from 1. */
  readonly line: number;
  /**
   * The API rejects most unknown keys, and these entries locate them better than its error does. The other
   * unknown keys cause warnings.
   */
  readonly unknownKeys: readonly UnknownKey[];
}

export interface ParsedFile {
  readonly file: string;
  readonly objects: readonly ManifestObject[];
  readonly warnings: readonly Diagnostic[];
}

const listKeys = ['apiVersion', 'items', 'kind', 'metadata'];

/** Reads a file for which there is no key. One broken document fails the whole file, which then uses none of the `budget`. */
export function parseManifest(manifest: ManifestText, budget: ExpansionBudget): ManifestNodes | Diagnostic {
  const { chars } = budget;
  const read = readManifestDocuments(manifest, budget);
  if ('problem' in read) return read;
  const { problems, ...checked } = refuseEncrypted(read, 'only a GitRepository decrypts Secrets');
  const result = problems[0] ?? listManifestObjects(checked);
  if ('problem' in result) budget.chars = chars;
  return result;
}

export function readManifestDocuments(
  manifest: ManifestText,
  budget: ExpansionBudget,
  read?: () => EventStream,
): ManifestDocuments | Diagnostic {
  const { file, text, encodingProblem } = manifest;
  const damage = encodingProblem && { ...encodingProblem, file };
  if (manifest.isChosen !== true && /[A-Z]/.test(extname(file))) {
    const problem = 'the file is not read, because its extension is not in lower case; kubectl skips it too';
    return { file, documents: [], warnings: [{ file, problem }] };
  }
  const encrypted = describeEncryptedFile(text);
  if (encrypted !== undefined) return { file, problem: encrypted };
  const { chars } = budget;
  try {
    const documents = parseDocuments(text, file, budget, read);
    // Invalid encoding fails the file only outside comments. Earlier releases applied such files, which was correct if
    // only a comment is affected.
    if (damage !== undefined && (text === '' || documents.some(hasDamagedText))) return damage;
    return { file, documents, warnings: damage === undefined ? [] : [damage] };
  } catch (error) {
    if (!(error instanceof DocumentError)) throw error;
    budget.chars = chars;
    const isConcealed = manifest.isChosen !== true && mayHoldSecret(text);
    return damage ?? (isConcealed ? concealProblem(error.remark) : error.remark);
  }
}

export function listManifestObjects(read: ManifestDocuments): ManifestNodes | Diagnostic {
  const warnings = [...read.warnings];
  try {
    const nodes = read.documents.flatMap((node) => listObjects(node, new Map(), warnings));
    return { file: read.file, nodes, warnings };
  } catch (error) {
    if (!(error instanceof DocumentError)) throw error;
    return error.remark;
  }
}

/** With `isAsKubectl`, the values are those that kubectl would send, and the schemas only find unknown keys. */
export function readObjects(
  { file, nodes, warnings }: ManifestNodes,
  findSchema: FindSchema,
  isAsKubectl = false,
): ParsedFile {
  const readings = nodes.map((node) => {
    const apiVersion = textOf(childOf(node, 'apiVersion')) ?? '';
    const kind = textOf(childOf(node, 'kind')) ?? '';
    // A status is left over from "kubectl get -o yaml", and is not applied.
    const entries = new Map([...node.entries].filter(([key]) => key !== 'status'));
    const reading = toJson({ ...node, entries }, findSchema({ apiVersion, kind }));
    return {
      line: node.line,
      ...reading,
      ...(kind === 'Secret' &&
        !isAsKubectl && {
          warnings: reading.warnings.map(concealProblem),
          unknownKeys: reading.unknownKeys.map(concealProblem),
        }),
      ...(isAsKubectl && { value: toJsonAsKubectl({ ...node, entries }) }),
    };
  });
  return {
    file,
    // `listObjects` has checked the shape.
    objects: readings.map(({ value, line, unknownKeys }) => ({
      object: value as KubernetesObject,
      line,
      unknownKeys,
    })),
    warnings: [...warnings, ...readings.flatMap((reading) => reading.warnings)],
  };
}

function hasDamagedText(node: YamlNode): boolean {
  if (node.kind === 'scalar') return node.text.includes('\ufffd');
  if (node.kind === 'sequence') return node.items.some(hasDamagedText);
  return node.entries.values().some(({ key, value }) => hasDamagedText(key) || hasDamagedText(value));
}

/** A list stands for its items. `inherited` has the `apiVersion` and `kind` that the items of a typed list may leave out. */
function listObjects(
  given: YamlNode,
  inherited: ReadonlyMap<string, Entry>,
  warnings: Diagnostic[],
): MappingNode[] {
  if (given.kind !== 'mapping')
    throw new DocumentError(given, 'a manifest must be a mapping with apiVersion, kind and metadata');
  const node = { ...given, entries: new Map([...inherited, ...given.entries]) };
  const kind = requireText(node, 'kind', '');
  // A user's own kind may end in "List" too, but then its objects have names.
  if (kind === 'List' || (kind.endsWith('List') && childOf(childOf(node, 'metadata'), 'name') === undefined))
    return listItems(node, kind.slice(0, -'List'.length), warnings);
  requireText(node, 'apiVersion', '');
  const metadata = childOf(node, 'metadata');
  if (metadata?.kind !== 'mapping')
    throw findMisspelt(node, 'metadata', '') ?? missing(node, `${kind}: metadata.name`);
  requireText(metadata, 'name', 'metadata');
  const marks = ['labels', 'annotations'].map((key) => childOf(metadata, key));
  const wrong = marks.find((one) => one !== undefined && one.kind !== 'mapping');
  if (wrong !== undefined)
    throw new DocumentError(wrong, `${kind}: metadata.labels and metadata.annotations must be mappings`);
  if (childOf(metadata, 'namespace') !== undefined) requireText(metadata, 'namespace', 'metadata');
  return [node];
}

function listItems(list: MappingNode, itemKind: string, warnings: Diagnostic[]): MappingNode[] {
  // Reading the list as empty would prune its objects.
  if (!list.entries.has('items')) throw findMisspelt(list, 'items', '') ?? missing(list, 'items');
  const items = childOf(list, 'items');
  if (items !== undefined && items.kind !== 'sequence')
    throw new DocumentError(items, 'items must be a list');
  const inherited = new Map<string, Entry>();
  for (const [name, { key, value }] of list.entries) {
    if (!listKeys.includes(name))
      warnings.push({ file: key.file, line: key.line, problem: describeUnknownKey(name, '', listKeys) });
    else if (itemKind !== '' && name === 'apiVersion') inherited.set(name, { key, value });
    else if (itemKind !== '' && name === 'kind')
      inherited.set(name, { key, value: { ...key, text: itemKind } });
  }
  return (items?.items ?? []).flatMap((item) => listObjects(item, inherited, warnings));
}

function requireText(node: MappingNode, key: string, path: string): string {
  const value = childOf(node, key);
  const name = path === '' ? key : `${path}.${key}`;
  if (value === undefined || textOf(value) === '') throw findMisspelt(node, key, path) ?? missing(node, name);
  if (value.kind !== 'scalar') throw new DocumentError(value, `${name} must be a string`);
  return value.text;
}

function findMisspelt(node: MappingNode, wanted: string, path: string): DocumentError | undefined {
  const entry = node.entries
    .values()
    .find(({ key }) => key.text !== wanted && findClosestWord(key.text, [wanted]) !== undefined);
  return entry && new DocumentError(entry.key, describeUnknownKey(entry.key.text, path, [wanted]));
}

function missing(node: YamlNode, name: string): DocumentError {
  return new DocumentError(node, `${name} is missing`);
}
