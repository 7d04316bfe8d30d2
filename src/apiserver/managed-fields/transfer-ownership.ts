import { memoize } from '../../base/memoize.ts';
import type { FindType } from './field-types.ts';
import { type Manager, withFields } from './manager.ts';
import { type FieldSet, intersect, isEmptySet, subtract, union } from './sets/field-set.ts';
import { compareValues, type Difference } from './typed/compare-values.ts';
import { adaptFieldsToSchema } from './typed/adapt-fields-to-schema.ts';

export interface Change {
  readonly before: unknown;
  readonly after: unknown;
  readonly findType: FindType;
}

/** The fields that one manager loses to another's write. */
export interface OwnershipLoss {
  readonly manager: Manager;
  /** Fields whose value changed. An applier needs force to take them. */
  readonly conflicts: FieldSet;
  /** The manager with its remaining fields. */
  readonly rest: Manager;
}

/** Returns a function that computes a write's differences for an API version, cached per version. */
export function createComparison({
  before,
  after,
  findType,
}: Change): (apiVersion: string) => Difference | undefined {
  const known = new Map<string, Difference | undefined>();
  return (apiVersion) => {
    if (known.has(apiVersion)) return known.get(apiVersion);
    const type = findType(apiVersion);
    const difference = type === undefined ? undefined : compareValues(before, after, type);
    known.set(apiVersion, difference);
    return difference;
  };
}

/** Managers of a version that is no longer served are dropped, because their fields cannot be interpreted. */
export function findOwnershipLosses(
  others: readonly Manager[],
  compare: (apiVersion: string) => Difference | undefined,
): OwnershipLoss[] {
  const findWritten = memoize(({ added, changed }: Difference) => union(changed, added));
  // The work for a manager depends only on its own fields, because a client may send thousands of managers.
  return others.flatMap((manager) => {
    const difference = compare(manager.apiVersion);
    if (difference === undefined) return [];
    const conflicts = intersect(manager.fields, findWritten(difference));
    const rest = subtract(subtract(manager.fields, conflicts), intersect(manager.fields, difference.removed));
    return [{ manager, conflicts, rest: withFields(manager, rest) }];
  });
}

/** Adapts the managers' fields to the current schema. */
export function adaptManagersToSchema(managers: readonly Manager[], findType: FindType): Manager[] {
  return managers.map((manager) => {
    const type = findType(manager.apiVersion);
    return type === undefined ? manager : withFields(manager, adaptFieldsToSchema(manager.fields, type));
  });
}

export function dropEmptyManagers(managers: readonly Manager[]): Manager[] {
  return managers.filter(({ fields }) => !isEmptySet(fields));
}
