import { emptySet, type FieldSet, isEmptySet, leafSet } from './field-set.ts';
import type { PathElement } from './path-element.ts';

/** Builds a set from its children. Allocates nothing until a non-empty child is added. */
export class FieldSetBuilder {
  #children: Map<PathElement, FieldSet> | undefined;

  add(element: PathElement, set: FieldSet): void {
    if (isEmptySet(set)) return;
    this.#children ??= new Map();
    this.#children.set(element, set);
  }

  /** `isMember` is whether the node itself is in the set. */
  build(isMember: boolean): FieldSet {
    const children = this.#children;
    if (children !== undefined) return { isMember, children };
    return isMember ? leafSet : emptySet;
  }
}

export function withRootPathIncluded(set: FieldSet): FieldSet {
  if (set.isMember) return set;
  return set.children.size === 0 ? leafSet : { isMember: true, children: set.children };
}
