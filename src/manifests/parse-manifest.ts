import { CORE_SCHEMA, loadAll, mergeTag, YAMLException } from 'js-yaml';
import type { KubernetesObject } from '../api/meta.ts';
import { isJsonObject } from '../base/json-object.ts';

export interface ManifestObject {
  readonly object: KubernetesObject;
  /** The first line of its document, counted from 1. */
  readonly line: number;
}

export type ParsedManifest =
  | { readonly objects: readonly ManifestObject[]; readonly problem?: undefined }
  | { readonly problem: string; readonly line: number };

const schema = CORE_SCHEMA.withTags(mergeTag);
const limits = { maxAliases: 200, maxDepth: 100 };

const mostDepth = 1_000;

/** The remaining size budget of a set of files, in characters, with aliases expanded. */
export interface BodyQuota {
  chars: number;
}

/** A few lines can name a tree of billions through aliases of aliases. */
export function ensureSpace(textChars: number): BodyQuota {
  return { chars: 4 * 1024 * 1024 + 2 * textChars };
}

/** Reads one file. One broken document makes the whole file broken: half a file is nobody's intention. */
export function parseManifest(text: string, capacity = ensureSpace(text.length)): ParsedManifest {
  let documents: unknown[];
  try {
    documents = loadAll(text, { schema, ...limits });
  } catch (error) {
    if (!(error instanceof YAMLException)) throw error;
    return { problem: error.reason, line: (error.mark?.line ?? 0) + 1 };
  }
  const starts = findDocumentStarts(text);
  const objects: ManifestObject[] = [];
  for (const [index, document] of documents.entries()) {
    const line = starts[index] ?? 1;
    if (!fitsInto(capacity, document, 0)) return { problem: 'it grows too large through its aliases', line };
    for (const value of expandList(document)) {
      const problem = findProblem(value);
      if (problem !== undefined) return { problem, line };
      // A copy through JSON has no shared references and none of YAML's own types.
      objects.push({ object: JSON.parse(JSON.stringify(value)) as KubernetesObject, line });
    }
  }
  return { objects };
}

function fitsInto(capacity: BodyQuota, value: unknown, depth: number): boolean {
  // By what it takes in memory rather than in the text: `{}` is not small there.
  capacity.chars -= typeof value === 'object' ? 16 : 4 + (typeof value === 'string' ? value.length : 0);
  if (capacity.chars < 0 || depth > mostDepth) return false;
  if (typeof value !== 'object' || value === null) return true;
  const inside: readonly unknown[] = Array.isArray(value) ? value : Object.entries(value).flat();
  return inside.every((item) => fitsInto(capacity, item, depth + 1));
}

/** A document that holds only comments is null; a List stands for its items. */
function expandList(document: unknown): readonly unknown[] {
  if (document === null || document === undefined) return [];
  if (isJsonObject(document) && document['kind'] === 'List' && Array.isArray(document['items'])) {
    return document['items'];
  }
  return [document];
}

function findProblem(value: unknown): string | undefined {
  if (!isJsonObject(value)) return 'a manifest must be a mapping with apiVersion, kind and metadata';
  const { apiVersion, kind, metadata } = value;
  if (!isText(apiVersion)) return 'apiVersion is missing';
  if (!isText(kind)) return 'kind is missing';
  if (!isJsonObject(metadata) || !isText(metadata['name'])) return `${kind}: metadata.name is missing`;
  const { namespace, labels, annotations } = metadata;
  if (![labels, annotations].every((marks) => isJsonObject(marks ?? {})))
    return `${kind}: metadata.labels and metadata.annotations must be mappings`;
  if (namespace !== undefined && !isText(namespace)) return `${kind}: metadata.namespace is not a string`;
  return undefined;
}

function findDocumentStarts(text: string): number[] {
  const lines = text.split('\n');
  const isContent = (line: string): boolean => line.trim() !== '' && !/^(#|---(\s|$)|%)/.test(line);
  const starts: number[] = [];
  let pending = true;
  for (const [index, line] of lines.entries()) {
    if (/^---(\s|$)/.test(line)) {
      // Two markers without content between them enclose an empty document, which counts.
      if (pending && starts.length > 0) starts.push(index);
      pending = true;
    }
    if (!pending || !isContent(line)) continue;
    starts.push(index + 1);
    pending = false;
  }
  return starts;
}

function isText(value: unknown): value is string {
  return typeof value === 'string' && value !== '';
}
