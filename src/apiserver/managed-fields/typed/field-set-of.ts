import { isJsonObject } from '../../../base/json-object.ts';
import { withRootPathIncluded, FieldSetBuilder } from '../sets/child-sets.ts';
import { type FieldSet, leafSet } from '../sets/field-set.ts';
import { fieldElement } from '../sets/path-element.ts';
import {
  entriesOf,
  type FieldType,
  isBlank,
  isDeclaredKey,
  type MapType,
  typeOfStoredKey,
  typeOfValue,
} from './field-type.ts';
import { identifyItems, type ListType, typeOfItem } from './list-items.ts';

/**
 * Returns the paths that an applied object claims: its leaves, its list items, and the map keys that the schema does not
 * declare. A parent that the schema declares is claimed only when it is empty.
 */
export function fieldSetOf(value: unknown, type: FieldType): FieldSet {
  const actual = typeOfValue(type, value);
  switch (actual.kind) {
    case 'leaf':
      return leafSet;
    case 'map':
      return claimKeys(value, actual);
    case 'set':
    case 'keyed-list':
      return claimItems(value, actual);
  }
}

function claimKeys(value: unknown, type: MapType): FieldSet {
  const claimed = new FieldSetBuilder();
  for (const [key, member] of entriesOf(value)) {
    const below = fieldSetOf(member, typeOfStoredKey(type, key));
    const isEmpty = member === null || (isJsonObject(member) && isBlank(member));
    const isChosen = isEmpty || !isDeclaredKey(type, key);
    claimed.add(fieldElement(key), isChosen ? withRootPathIncluded(below) : below);
  }
  return claimed.build(false);
}

function claimItems(list: unknown, type: ListType): FieldSet {
  const claimed = new FieldSetBuilder();
  for (const { element, value } of identifyItems(list, type)) {
    claimed.add(element, withRootPathIncluded(fieldSetOf(value, typeOfItem(type))));
  }
  return claimed.build(false);
}
