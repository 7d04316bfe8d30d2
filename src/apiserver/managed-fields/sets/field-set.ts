import type { Path, PathElement } from './path-element.ts';

/**
 * A set of paths, as a tree. `isMember` marks the node itself and implies nothing about its children. No child is
 * empty. Sets are shared, so a finished one must not be modified.
 */
export interface FieldSet {
  readonly isMember: boolean;
  readonly children: ReadonlyMap<PathElement, FieldSet>;
}

const noChildren: ReadonlyMap<PathElement, FieldSet> = new Map();
export const emptySet: FieldSet = { isMember: false, children: noChildren };
/** A member without children. Most nodes are like this, so they share one object. */
export const leafSet: FieldSet = { isMember: true, children: noChildren };

export function isEmptySet({ isMember, children }: FieldSet): boolean {
  return !isMember && children.size === 0;
}

export function union(left: FieldSet, right: FieldSet): FieldSet {
  if (left === right || isEmptySet(right)) return left;
  if (isEmptySet(left)) return right;
  const children = new Map(left.children);
  for (const [element, child] of right.children) {
    const twin = children.get(element);
    children.set(element, twin === undefined ? child : union(twin, child));
  }
  return { isMember: left.isMember || right.isMember, children };
}

/** Merges by halves, because a sequential union would copy all earlier sets at each step. */
export function uniteAll(sets: readonly FieldSet[]): FieldSet {
  const [first = emptySet, second = emptySet] = sets;
  if (sets.length <= 2) return union(first, second);
  const half = sets.length >> 1;
  return union(uniteAll(sets.slice(0, half)), uniteAll(sets.slice(half)));
}

/** Returns the paths of `left` that are not in `right`. Returns `left` itself if nothing is removed. */
export function subtract(left: FieldSet, right: FieldSet): FieldSet {
  if (isEmptySet(right) || isEmptySet(left)) return left;
  let children: Map<PathElement, FieldSet> | undefined;
  for (const [element, taken] of right.children) {
    const child = left.children.get(element);
    if (child === undefined) continue;
    const rest = subtract(child, taken);
    if (rest === child) continue;
    children ??= new Map(left.children);
    if (isEmptySet(rest)) children.delete(element);
    else children.set(element, rest);
  }
  const isMember = left.isMember && !right.isMember;
  if (children === undefined && isMember === left.isMember) return left;
  return { isMember, children: children ?? left.children };
}

/** The paths of `left` that are neither in `right` nor below one of its members. */
export function subtractTrees(left: FieldSet, right: FieldSet): FieldSet {
  if (isEmptySet(right)) return left;
  const children = new Map<PathElement, FieldSet>();
  for (const [element, child] of left.children) {
    const taken = right.children.get(element);
    if (taken?.isMember === true) continue;
    const rest = taken === undefined ? child : subtractTrees(child, taken);
    if (!isEmptySet(rest)) children.set(element, rest);
  }
  return { isMember: left.isMember && !right.isMember, children };
}

export function intersect(left: FieldSet, right: FieldSet): FieldSet {
  if (isEmptySet(left) || isEmptySet(right)) return emptySet;
  const children = new Map<PathElement, FieldSet>();
  for (const [element, child] of left.children) {
    const twin = right.children.get(element);
    const common = twin === undefined ? emptySet : intersect(child, twin);
    if (!isEmptySet(common)) children.set(element, common);
  }
  return { isMember: left.isMember && right.isMember, children };
}

export function equalSets(left: FieldSet, right: FieldSet): boolean {
  if (left === right) return true;
  if (left.isMember !== right.isMember || left.children.size !== right.children.size) return false;
  return [...left.children].every(([element, child]) => {
    const twin = right.children.get(element);
    return twin !== undefined && equalSets(child, twin);
  });
}

/** All paths of the set in a stable order, a node before what is below it. */
export function listPaths(set: FieldSet, prefix: Path = []): Path[] {
  const below = [...set.children]
    .toSorted(([left], [right]) => (left < right ? -1 : 1))
    .flatMap(([element, child]) => listPaths(child, [...prefix, element]));
  return set.isMember ? [prefix, ...below] : below;
}
