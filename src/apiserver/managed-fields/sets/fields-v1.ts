import { isJsonObject, type JsonObject } from '../../../base/json-object.ts';
import { memoize } from '../../../base/memoize.ts';
import { emptySet, type FieldSet, leafSet } from './field-set.ts';
import { normalizeElement, type PathElement } from './path-element.ts';

/** In FieldsV1 a leaf is `{}`, and this key marks a node with children as a member itself. */
const selfKey = '.';

/** Encodes a field set as FieldsV1 JSON, with its keys in a stable order. The root is never a member of the set. */
export function encodeFields({ children }: FieldSet): JsonObject {
  return encodeChildren(children);
}

function encodeNode({ isMember, children }: FieldSet): JsonObject {
  const below = encodeChildren(children);
  return isMember && children.size > 0 ? { [selfKey]: {}, ...below } : below;
}

function encodeChildren(children: FieldSet['children']): JsonObject {
  const encoded: JsonObject = {};
  for (const element of [...children.keys()].sort()) {
    const child = children.get(element);
    if (child !== undefined) encoded[element] = encodeNode(child);
  }
  return encoded;
}

/** Returns undefined for invalid FieldsV1. Decoded objects are shared and immutable, so each is parsed only once. */
export function parseFields(fields: unknown): FieldSet | undefined {
  return isJsonObject(fields) ? parseRoot(fields) : undefined;
}

const parseRoot = memoize((fields: JsonObject): FieldSet | undefined => {
  const children = parseChildren(fields);
  return children && { isMember: false, children };
});

function parseNode(node: unknown): FieldSet | undefined {
  if (!isJsonObject(node)) return undefined;
  const children = parseChildren(node);
  if (children === undefined) return undefined;
  if (children.size === 0) return leafSet;
  return { isMember: Object.hasOwn(node, selfKey), children };
}

function parseChildren(node: JsonObject): FieldSet['children'] | undefined {
  let children: Map<PathElement, FieldSet> | undefined;
  for (const text in node) {
    if (text === selfKey) continue;
    const element = normalizeElement(text);
    const child = element === undefined ? undefined : parseNode(node[text]);
    if (element === undefined || child === undefined) return undefined;
    children ??= new Map();
    children.set(element, child);
  }
  return children ?? emptySet.children;
}
