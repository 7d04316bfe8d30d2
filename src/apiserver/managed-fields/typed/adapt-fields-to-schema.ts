import { type FieldSet, leafSet } from '../sets/field-set.ts';
import type { PathElement } from '../sets/path-element.ts';
import { resolveChildType, type FieldType } from './field-type.ts';

/**
 * A map or list may have become atomic in a newer schema. A manager that owned anything inside it then owns all of it. The
 * opposite change needs nothing: the owner of the whole keeps that path. Returns the same set if every path fits the
 * schema.
 */
export function adaptFieldsToSchema(set: FieldSet, type: FieldType): FieldSet {
  let children: Map<PathElement, FieldSet> | undefined;
  for (const [element, child] of set.children) {
    if (child.children.size === 0) continue;
    const below = resolveChildType(type, element).type;
    const retyped = isWhole(below) ? leafSet : adaptFieldsToSchema(child, below);
    if (retyped === child) continue;
    children ??= new Map(set.children);
    children.set(element, retyped);
  }
  return children === undefined ? set : { isMember: set.isMember, children };
}

function isWhole(type: FieldType): boolean {
  return type.kind === 'leaf' && type.shape !== 'any';
}
