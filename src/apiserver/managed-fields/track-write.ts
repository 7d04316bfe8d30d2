import { isDeepStrictEqual } from 'node:util';
import { isJsonObject, type JsonObject } from '../../base/json-object.ts';
import type { FindType } from './field-types.ts';
import { managedFieldsOf } from './managed-fields-of.ts';
import {
  decodeManagers,
  decodeStoredManagers,
  encodeManagers,
  isSameManager,
  type Manager,
  type ManagerIdentity,
} from './manager.ts';
import { recordUpdate } from './record-update.ts';

/** How a write is recorded in managedFields. */
export type FieldTrackingMode = ApplyTracking | UpdateTracking;

export interface UpdateTracking {
  readonly kind: 'update';
  readonly self: ManagerIdentity;
  /** The request's `metadata.managedFields`, which clients may rewrite. */
  readonly sent: unknown;
  /** Whether the write is a patch. An empty managedFields then clears the managers, whereas in a PUT it is ignored. */
  readonly isPatch: boolean;
}

export interface ApplyTracking {
  readonly kind: 'apply';
  readonly self: ManagerIdentity;
  /** All managers after the apply. */
  readonly managers: readonly Manager[];
}

export interface TrackedWrite {
  /** Undefined for a new object. */
  readonly stored: JsonObject | undefined;
  /** The object to store, with the managedFields of `stored`. */
  readonly object: JsonObject;
  /** Whether anything besides managedFields differs. */
  readonly isChanged: boolean;
  readonly time: string;
  readonly findType: FindType;
}

/** Returns the object with updated managedFields, or the same object if they are unchanged. */
export function updateManagedFields(tracking: FieldTrackingMode, write: TrackedWrite): JsonObject {
  const stored = write.stored === undefined ? undefined : managedFieldsOf(write.stored);
  const managers =
    tracking.kind === 'apply' ? markApplied(tracking, write) : ownersAfterUpdate(tracking, write, stored);
  if (managers === undefined) return write.object;
  const encoded = encodeManagers(managers);
  const { managedFields: _before, ...metadata } = write.object['metadata'] as JsonObject; // every object has metadata
  const isSame = Array.isArray(stored) && isSameList(encoded, stored);
  if (isSame) return write.object;
  return {
    ...write.object,
    metadata: encoded.length === 0 ? metadata : { ...metadata, managedFields: encoded },
  };
}

/** Returns undefined if the managers stay unchanged. */
function ownersAfterUpdate(
  { self, sent, isPatch }: UpdateTracking,
  { stored, object, isChanged, time, findType }: TrackedWrite,
  storedList: unknown,
): readonly Manager[] | undefined {
  const given = self.subresource === '' ? sent : undefined;
  const isReset = isResetList(given) || (isPatch && isEmptyList(given));
  if (isReset) return [];
  const managers = sentManagers(given, storedList) ?? decodeStoredManagers(storedList);
  // Only an apply starts tracking an existing object that has no managers.
  if (managers.length === 0 && stored !== undefined) return undefined;
  if (!isChanged) return managers;
  return recordUpdate({ before: stored ?? {}, after: object, managers, self, time, findType });
}

/** Returns the client's managers, or undefined to keep the stored ones if the list is unchanged, empty or invalid. */
function sentManagers(sent: unknown, stored: unknown): readonly Manager[] | undefined {
  if (sent === undefined || isEmptyList(sent) || isDeepStrictEqual(sent, stored)) return undefined;
  return decodeManagers(sent);
}

/** An applier's time also advances when only the values of its fields change. */
function markApplied({ self, managers }: ApplyTracking, { isChanged, time }: TrackedWrite): Manager[] {
  return managers.map((manager) =>
    isChanged && isSameManager(manager, self) ? { ...manager, time } : manager,
  );
}

/** `[{}]` is Kubernetes' convention for clearing all managers. */
function isResetList(list: unknown): boolean {
  if (!Array.isArray(list) || list.length !== 1) return false;
  const only: unknown = list[0];
  return isJsonObject(only) && Object.keys(only).length === 0;
}

function isEmptyList(list: unknown): boolean {
  return Array.isArray(list) && list.length === 0;
}

function isSameList(left: readonly unknown[], right: readonly unknown[]): boolean {
  return left.length === right.length && left.every((entry, index) => entry === right[index]);
}
