import { isJsonObject, ownProperty } from '../../../base/json-object.ts';
import { keyElement, type PathElement, valueElement } from '../sets/path-element.ts';
import type { FieldType, KeyedListType, SetType } from './field-type.ts';

export type ListType = KeyedListType | SetType;

export interface ListItem {
  readonly element: PathElement;
  readonly value: unknown;
}

/** Returns the items in order, each with its path element. */
export function identifyItems(list: unknown, type: ListType): ListItem[] {
  const items: readonly unknown[] = Array.isArray(list) ? list : [];
  return items.map((value) => ({ element: identify(value, type), value }));
}

/** Groups items by path element, because a list that predates its list type may have duplicates. */
export function groupItems(list: unknown, type: ListType): Map<PathElement, unknown[]> {
  return Map.groupBy<PathElement, unknown>(Array.isArray(list) ? list : [], (value) => identify(value, type));
}

/** The items of a set are owned as a whole. */
export function typeOfItem(type: ListType): FieldType {
  return type.kind === 'set' ? { kind: 'leaf', shape: 'any' } : type.item;
}

/** Returns an item's key fields, with defaults applied. Keys without a value or a default are omitted. */
export function keysOfItem(item: unknown, { keys }: KeyedListType): (readonly [string, unknown])[] {
  const present: (readonly [string, unknown])[] = [];
  for (const { name, default: otherwise } of keys) {
    const value = (isJsonObject(item) ? ownProperty(item, name) : undefined) ?? otherwise;
    if (value !== undefined) present.push([name, value]);
  }
  return present;
}

function identify(item: unknown, type: ListType): PathElement {
  return type.kind === 'set' ? valueElement(item) : keyElement(keysOfItem(item, type));
}
