import { memoize } from '../../../base/memoize.ts';
import { childSchema, preservesUnknownFields } from '../../schema/child-schema.ts';
import { isJsonObject, type JsonObject, listEntries } from '../../../base/json-object.ts';
import type { OpenApiSchema } from '../../schema/open-api-schema.ts';
import { withResourceFields } from '../../schema/whole-schema.ts';
import type { PathElement } from '../sets/path-element.ts';

/** How a value is owned and merged: the part of a schema that server-side apply looks at. */
export type FieldType = DeducedType | KeyedListType | LeafType | MapType | SetType;

/** A field that is owned as a whole: a scalar, an atomic list or an atomic object. */
export interface LeafType {
  readonly kind: 'leaf';
  readonly shape: 'any' | 'list' | 'map';
}

/** A map whose keys are owned separately. */
export interface MapType {
  readonly kind: 'map';
  readonly schema: OpenApiSchema;
  /** The type of keys that the schema does not list. Undefined if none are allowed. */
  readonly rest: FieldType | undefined;
}

/** A list of scalars that are owned separately. */
export interface SetType {
  readonly kind: 'set';
}

/** A list of objects that are identified by key fields. */
export interface KeyedListType {
  readonly kind: 'keyed-list';
  /** Sorted by name. */
  readonly keys: readonly { readonly name: string; readonly default: unknown }[];
  readonly item: FieldType;
}

/** No schema: objects are maps, everything else is a leaf. */
export interface DeducedType {
  readonly kind: 'deduced';
}

const leaf: LeafType = { kind: 'leaf', shape: 'any' };
const deduced: DeducedType = { kind: 'deduced' };
const deducedMap: MapType = { kind: 'map', schema: {}, rest: deduced };

/** Returns the type of a kind's objects, with apiVersion, kind and metadata added at the root and in embedded resources. */
export const typeOfObject = memoize((schema: OpenApiSchema) => typeOf(withResourceFields(schema)));

export const typeOf = memoize(buildType);

function buildType(schema: OpenApiSchema): FieldType {
  if (schema['x-kubernetes-int-or-string'] === true) return leaf;
  if (schema.type === 'array') return buildListType(schema);
  if (schema.type === 'object' || schema.properties !== undefined) return buildMapType(schema);
  return schema.type === undefined ? deduced : leaf;
}

function buildMapType(schema: OpenApiSchema): FieldType {
  if (schema['x-kubernetes-map-type'] === 'atomic') return { kind: 'leaf', shape: 'map' };
  const { properties, additionalProperties } = schema;
  if (typeof additionalProperties === 'object') {
    return { kind: 'map', schema, rest: typeOf(additionalProperties) };
  }
  const isFreeForm = properties === undefined || Object.keys(properties).length === 0;
  return { kind: 'map', schema, rest: isFreeForm || preservesUnknownFields(schema) ? deduced : undefined };
}

function buildListType(schema: OpenApiSchema): FieldType {
  const { items } = schema;
  if (items !== undefined && schema['x-kubernetes-list-type'] === 'set') return { kind: 'set' };
  const names = schema['x-kubernetes-list-map-keys'] ?? [];
  if (items === undefined || schema['x-kubernetes-list-type'] !== 'map' || names.length === 0) {
    return { kind: 'leaf', shape: 'list' };
  }
  const keys = names.toSorted().map((name) => ({ name, default: childSchema(items, name)?.default }));
  return { kind: 'keyed-list', keys, item: typeOf(items) };
}

/** Whether the schema declares the key, so that it belongs to the type and not to the manager that first wrote it. */
export function isDeclaredKey({ schema: { properties } }: MapType, key: string): boolean {
  return properties !== undefined && Object.hasOwn(properties, key);
}

/** Undefined when no such key is declared. */
export function typeOfKey(type: MapType, key: string): FieldType | undefined {
  const { properties } = type.schema;
  if (properties === undefined || !Object.hasOwn(properties, key)) return type.rest;
  const child = properties[key];
  return child === undefined ? type.rest : typeOf(child);
}

/** Like `typeOfKey`, for stored objects, which may predate their schema. */
export function typeOfStoredKey(type: MapType, key: string): FieldType {
  return typeOfKey(type, key) ?? deduced;
}

/** Returns the type of the child that a path element selects, and whether the schema declares that child. */
export function resolveChildType(
  type: FieldType,
  element: PathElement,
): { readonly type: FieldType; readonly isNamed: boolean } {
  const name = element.startsWith('f:') ? element.slice(2) : undefined;
  if (name !== undefined && type.kind === 'map') {
    return { type: typeOfStoredKey(type, name), isNamed: isDeclaredKey(type, name) };
  }
  if (name === undefined && type.kind === 'keyed-list') return { type: type.item, isNamed: false };
  return { type: deduced, isNamed: false };
}

/**
 * Returns the effective type of a value. A deduced type follows from the value, and a value of the wrong shape (older than
 * its schema, or about to be rejected) is a leaf. Null and absent fit every type.
 */
export function typeOfValue(type: FieldType, value: unknown): Exclude<FieldType, DeducedType> {
  switch (type.kind) {
    case 'leaf':
      return type;
    case 'deduced':
      return isJsonObject(value) ? deducedMap : leaf;
    case 'map':
      return isAbsent(value) || isJsonObject(value) ? type : leaf;
    case 'set':
    case 'keyed-list':
      return isAbsent(value) || Array.isArray(value) ? type : leaf;
  }
}

function isAbsent(value: unknown): value is null | undefined {
  return value === undefined || value === null;
}

export function entriesOf(value: unknown): [string, unknown][] {
  return isJsonObject(value) ? listEntries(value) : [];
}

/** Whether the value is absent, null, `{}` or `[]`. */
export function isBlank(value: unknown): boolean {
  if (isAbsent(value)) return true;
  if (Array.isArray(value)) return value.length === 0;
  return isJsonObject(value) && isEmptyObject(value);
}

function isEmptyObject(value: JsonObject): boolean {
  for (const _key in value) return false;
  return true;
}
