import assert from 'node:assert/strict';
import type { JsonObject } from '../../base/json-object.ts';
import type { Conflict } from './conflicts.ts';
import type { FindType } from './field-types.ts';
import { isSameManager, type Manager, type ManagerIdentity } from './manager.ts';
import { recordUpdate } from './record-update.ts';
import { withoutServerOwned } from './server-owned.ts';
import { equalSets, type FieldSet, isEmptySet, subtract, subtractTrees, uniteAll } from './sets/field-set.ts';
import type { PathElement } from './sets/path-element.ts';
import {
  createComparison,
  findOwnershipLosses,
  dropEmptyManagers,
  adaptManagersToSchema,
} from './transfer-ownership.ts';
import { fieldSetOf } from './typed/field-set-of.ts';
import { type FieldType, resolveChildType } from './typed/field-type.ts';
import { mergeValues } from './typed/merge-values.ts';
import { removeFields } from './typed/remove-fields.ts';

export interface ApplyRequest {
  /** An empty object if the object does not exist yet. */
  readonly live: JsonObject;
  readonly managers: readonly Manager[];
  /** The applied configuration, type-checked, with the object's name. */
  readonly configuration: JsonObject;
  readonly self: ManagerIdentity;
  readonly isForced: boolean;
  readonly time: string;
  readonly findType: FindType;
  /** Fills in the schema's defaults. */
  readonly applyDefaults: (object: JsonObject) => JsonObject;
}

export type ApplyResult =
  | { readonly kind: 'applied'; readonly object: JsonObject; readonly managers: readonly Manager[] }
  | { readonly kind: 'conflict'; readonly conflicts: readonly Conflict[] };

/**
 * Server-side apply: merges the configuration into the live object, and removes the fields that this manager applied
 * before, now omits, and no other manager owns. The result is not validated yet.
 */
export function applyConfiguration(request: ApplyRequest): ApplyResult {
  const { live, configuration, self, isForced, time, findType } = request;
  const type = findType(self.apiVersion);
  assert(type !== undefined, `no type for ${self.apiVersion}, which is being served`);
  const managers = withFirstOwner(request);
  const previous = managers.find((manager) => isSameManager(manager, self));
  const others = managers.filter((manager) => manager !== previous);
  const claimed = fieldSetOf(configuration, type);
  const merged = mergeValues(live, configuration, type);
  const owned = uniteAll([claimed, ...others.map(({ fields }) => fields)]);
  const previousType = previous === undefined ? undefined : (findType(previous.apiVersion) ?? type);
  const kept =
    previous === undefined || previousType === undefined
      ? merged
      : // Merge again: an empty list claims nothing, so it may have been removed with its parent although it was applied.
        mergeValues(
          dropAbandoned(merged, { abandoned: previous.fields, owned, type: previousType }),
          configuration,
          type,
        );

  // Apply defaults before comparing, or a default inside an atomic value would look like a change.
  const object = request.applyDefaults(kept as JsonObject); // both of its parts were objects
  const losses = findOwnershipLosses(others, createComparison({ before: live, after: object, findType }));
  const conflicts = losses
    .filter((loss) => !isEmptySet(loss.conflicts))
    .map(({ manager, conflicts: fields }) => ({ manager, fields }));
  if (conflicts.length > 0 && !isForced) return { kind: 'conflict', conflicts };
  const applier = keepApplier(previous, { ...self, time, fields: withoutServerOwned(claimed) });
  const managersAfter = dropEmptyManagers([...losses.map(({ rest }) => rest), applier]);
  return { kind: 'applied', object, managers: managersAfter };
}

/** An object may have no managers before its first apply. Its existing fields are then assigned to `before-first-apply`. */
function withFirstOwner({ live, managers, self, time, findType }: ApplyRequest): readonly Manager[] {
  if (managers.length > 0) return adaptManagersToSchema(managers, findType);
  if (Object.keys(live).length === 0) return managers;
  const first: ManagerIdentity = {
    name: 'before-first-apply',
    operation: 'Update',
    apiVersion: self.apiVersion,
    subresource: '',
  };
  return recordUpdate({ before: {}, after: live, managers, self: first, time, findType });
}

interface Abandonment {
  /** The fields that the applier has owned until now. */
  readonly abandoned: Manager['fields'];
  /** The fields that any manager owns from now on, including the applier. */
  readonly owned: Manager['fields'];
  readonly type: FieldType;
}

function dropAbandoned(merged: unknown, { abandoned, owned, type }: Abandonment): unknown {
  const claimed = withNamedParents(abandoned, type);
  const unowned = subtract(claimed, withNamedParents(owned, type));
  // Removing an item removes its fields, whichever manager owns them. That may leave its parent unowned too.
  const dropped = subtract(claimed, withNamedParents(subtractTrees(owned, unowned), type));
  return isEmptySet(dropped) ? merged : removeFields(merged, dropped, type);
}

/**
 * Adds the schema-declared parents of each field to the set. Appliers do not own parents explicitly, but a parent such as
 * `spec.placement` must be removed together with its last field.
 */
function withNamedParents(set: FieldSet, type: FieldType): FieldSet {
  const children = new Map<PathElement, FieldSet>();
  for (const [element, child] of set.children) {
    const { type: below, isNamed } = resolveChildType(type, element);
    const deeper = withNamedParents(child, below);
    children.set(element, isNamed && !deeper.isMember ? { ...deeper, isMember: true } : deeper);
  }
  return { isMember: set.isMember, children };
}

/** Returns the previous entry if it is unchanged, so that its time stays the same. */
function keepApplier(previous: Manager | undefined, applier: Manager): Manager {
  const isSame = previous?.apiVersion === applier.apiVersion && equalSets(previous.fields, applier.fields);
  return isSame ? previous : applier;
}
