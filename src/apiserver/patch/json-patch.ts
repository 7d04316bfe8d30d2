import { isDeepStrictEqual } from 'node:util';
import { apiError } from '../../api/api-error.ts';
import { maxJsonValues } from '../../base/json-limits.ts';
import { type JsonObject, isJsonObject } from '../../base/json-object.ts';
import { countFields } from '../registry/limit-fields.ts';
import { encodeJson } from '../schema/encode-json.ts';

/** The unescaped segments of an RFC 6901 pointer; empty for the whole document. */
type Pointer = readonly string[];

interface Operation {
  readonly op: 'add' | 'copy' | 'move' | 'remove' | 'replace' | 'test';
  readonly path: Pointer;
  readonly from: Pointer;
  readonly value: unknown;
}

const operationNames = ['add', 'copy', 'move', 'remove', 'replace', 'test'] as const;
const maxOperations = 10_000;
const maxCopiedSize = 3 * 1024 * 1024; // the size limit of a request body
const maxMovedItems = 100_000_000; // moving this many items takes about a tenth of a second

/** The document between two operations, with the cost so far. */
interface Draft {
  root: unknown;
  copiedSize: number;
  copiedValues: number;
  movedItems: number;
}

/**
 * Applies an RFC 6902 patch to a copy, so that either all operations apply or none. Only own properties are accessed, so no
 * path reaches a prototype.
 */
export function applyJsonPatch(target: JsonObject, patch: unknown): unknown {
  const operations = parseOperations(patch);
  const draft: Draft = { root: structuredClone(target), copiedSize: 0, copiedValues: 0, movedItems: 0 };
  for (const operation of operations) applyOperation(draft, operation);
  return draft.root;
}

/** Copying a value into itself thirty times multiplies it by a billion, so copies count against the body size limit. */
function copyFrom(draft: Draft, from: Pointer): unknown {
  const value = valueAt(draft.root, from);
  draft.copiedSize += sizeOf(value, maxCopiedSize - draft.copiedSize);
  draft.copiedValues += countFields(value);
  if (draft.copiedSize <= maxCopiedSize && draft.copiedValues <= maxJsonValues) return structuredClone(value);
  const message = `the copies of the JSON patch grow beyond ${maxCopiedSize} bytes or ${maxJsonValues} values`;
  throw apiError('RequestEntityTooLarge', message);
}

/** A splice moves all later items, so many changes at the front of a long list could take minutes. */
function spliceAt(draft: Draft, list: unknown[], index: number, ...change: [number, ...unknown[]]): void {
  draft.movedItems += list.length - index;
  if (draft.movedItems > maxMovedItems) {
    const message = 'the JSON patch changes long lists too often: replace them as a whole';
    throw apiError('RequestEntityTooLarge', message);
  }
  list.splice(index, ...change);
}

/** Roughly the length of the value as JSON; stops counting soon after the limit. */
function sizeOf(value: unknown, limit: number): number {
  if (typeof value === 'string') return value.length + 2;
  if (typeof value !== 'object' || value === null) return 4;
  let size = 2;
  for (const [key, member] of Object.entries(value)) {
    size += (Array.isArray(value) ? 1 : key.length + 4) + sizeOf(member, limit - size);
    if (size > limit) break;
  }
  return size;
}

function parseOperations(patch: unknown): Operation[] {
  if (!Array.isArray(patch)) throw malformed('a JSON patch must be an array');
  if (patch.length > maxOperations) {
    const message = `The allowed maximum operations in a JSON patch is ${maxOperations}, got ${patch.length}`;
    throw apiError('RequestEntityTooLarge', message);
  }
  return patch.map(parseOperation);
}

function parseOperation(operation: unknown): Operation {
  if (!isJsonObject(operation)) throw malformed('each operation must be an object');
  const op = operationNames.find((name) => name === operation['op']);
  if (op === undefined) throw malformed(`unknown operation ${encodeJson(operation['op'])}`);
  const needsFrom = op === 'copy' || op === 'move';
  const needsValue = op === 'add' || op === 'replace' || op === 'test';
  if (needsValue && !Object.hasOwn(operation, 'value')) throw malformed(`"${op}" needs a value`);
  return {
    op,
    path: readPointer(operation['path']),
    from: needsFrom ? readPointer(operation['from']) : [],
    value: operation['value'],
  };
}

function readPointer(text: unknown): Pointer {
  const pointer = typeof text === 'string' ? parsePointer(text) : undefined;
  if (pointer === undefined) throw malformed(`${encodeJson(text)} is not a JSON pointer`);
  return pointer;
}

function applyOperation(draft: Draft, { op, path, from, value }: Operation): void {
  switch (op) {
    case 'add':
    case 'replace':
      editAt(draft, op, path, structuredClone(value));
      return;
    case 'remove':
      editAt(draft, op, path);
      return;
    case 'copy':
      editAt(draft, 'add', path, copyFrom(draft, from));
      return;
    case 'move':
      if (!isPrefix(from, path)) moveTo(draft, from, path);
      else if (from.length !== path.length) throw inapplicable();
      return;
    case 'test':
      if (!isDeepStrictEqual(valueAt(draft.root, path), value)) throw inapplicable();
  }
}

function moveTo(draft: Draft, from: Pointer, path: Pointer): void {
  const moved = valueAt(draft.root, from);
  editAt(draft, 'remove', from);
  editAt(draft, 'add', path, moved);
}

function isPrefix(prefix: Pointer, path: Pointer): boolean {
  return prefix.every((segment, index) => segment === path[index]);
}

function valueAt(root: unknown, path: Pointer): unknown {
  return path.reduce<unknown>((parent, segment) => {
    if (Array.isArray(parent)) return parent[indexOf(segment, parent.length - 1)] as unknown;
    if (!isJsonObject(parent) || !Object.hasOwn(parent, segment)) throw inapplicable();
    return parent[segment];
  }, root);
}

/** Applies one edit at a pointer. With an empty pointer, `value` (null for a removal) replaces the whole document. */
function editAt(draft: Draft, op: 'add' | 'remove' | 'replace', path: Pointer, value: unknown = null): void {
  const last = path.at(-1);
  if (last === undefined) {
    draft.root = value;
    return;
  }
  const parent = valueAt(draft.root, path.slice(0, -1));
  if (Array.isArray(parent)) {
    if (op === 'add')
      spliceAt(draft, parent, last === '-' ? parent.length : indexOf(last, parent.length), 0, value);
    else if (op === 'remove') spliceAt(draft, parent, indexOf(last, parent.length - 1), 1);
    else parent[indexOf(last, parent.length - 1)] = value;
    return;
  }
  if (!isJsonObject(parent) || (op === 'add' ? last === '__proto__' : !Object.hasOwn(parent, last)))
    throw inapplicable();
  if (op === 'remove') Reflect.deleteProperty(parent, last);
  else parent[last] = value;
}

function indexOf(segment: string, highest: number): number {
  const index = /^(?:0|[1-9]\d*)$/.test(segment) ? Number(segment) : -1;
  if (index < 0 || index > highest) throw inapplicable();
  return index;
}

function malformed(problem: string): Error {
  return apiError('BadRequest', `error decoding patch: ${problem}`);
}

// Uses the Kubernetes API server's message, which names neither the operation nor the path.
function inapplicable(): Error {
  return apiError('Invalid', 'the server rejected our request due to an error in our request', {});
}

/** Returns undefined if the text is not a JSON pointer. */
function parsePointer(text: string): Pointer | undefined {
  if (text === '') return [];
  if (!text.startsWith('/') || /~(?![01])/.test(text)) return undefined;
  return text
    .slice(1)
    .split('/')
    .map((segment) => segment.replaceAll('~1', '/').replaceAll('~0', '~'));
}
