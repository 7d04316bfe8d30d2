import { compareText } from '../../base/compare-text.ts';
import { type JsonObject, asText, isJsonObject } from '../../base/json-object.ts';
import type { FieldSet } from './sets/field-set.ts';
import { encodeFields, parseFields } from './sets/fields-v1.ts';
import { toGoTime } from '../../api/formats/go-time.ts';

/** One entry of managedFields: a manager, its operation and its fields. */
export interface Manager {
  readonly name: string;
  readonly operation: 'Apply' | 'Update';
  readonly apiVersion: string;
  readonly subresource: string;
  /** RFC 3339, or empty if the entry had no time. */
  readonly time: string;
  readonly fields: FieldSet;
}

export type ManagerIdentity = Omit<Manager, 'fields' | 'time'>;

/** An Apply manager keeps its identity across API versions. */
export function isSameManager(left: ManagerIdentity, right: ManagerIdentity): boolean {
  return (
    left.name === right.name &&
    left.operation === right.operation &&
    left.subresource === right.subresource &&
    (left.operation === 'Apply' || left.apiVersion === right.apiVersion)
  );
}

/** Unchanged entries are written back in their stored form, without encoding their fields again. */
const rawEntries = new WeakMap<Manager, JsonObject>();

/** Decodes the managers that a client sent. Returns undefined if the list or any entry is invalid. */
export function decodeManagers(list: unknown): readonly Manager[] | undefined {
  if (!Array.isArray(list)) return undefined;
  const managers = list.map(decodeManager);
  return managers.every((manager) => manager !== undefined) ? managers : undefined;
}

/** Invalid entries are skipped, which leaves their fields unowned. */
export function decodeStoredManagers(list: unknown): readonly Manager[] {
  if (!Array.isArray(list)) return [];
  return list.flatMap((entry: unknown) => {
    const manager = decodeManager(entry);
    if (manager === undefined) return [];
    rawEntries.set(manager, entry as JsonObject); // only an object decodes to a manager
    return [manager];
  });
}

function decodeManager(entry: unknown): Manager | undefined {
  if (!isJsonObject(entry)) return undefined;
  const { manager, operation, apiVersion, subresource, time, fieldsType, fieldsV1 } = entry;
  if (operation !== 'Apply' && operation !== 'Update') return undefined;
  if (fieldsType !== 'FieldsV1') return undefined;
  const fields = parseFields(fieldsV1);
  if (fields === undefined || typeof apiVersion !== 'string') return undefined;
  return {
    name: asText(manager),
    operation,
    apiVersion,
    subresource: asText(subresource),
    time: isTimestamp(time) ? time : '',
    fields,
  };
}

function isTimestamp(value: unknown): value is string {
  return (
    typeof value === 'string' &&
    /^\d{4}-\d{2}-\d{2}T\d{2}:\d{2}:\d{2}Z$/u.test(value) &&
    toGoTime(value) === value
  );
}

/** Sorted as in Kubernetes: Apply managers first, then by time. */
export function encodeManagers(managers: readonly Manager[]): JsonObject[] {
  return managers.toSorted(compareManagers).map(encodeManager);
}

function encodeManager(manager: Manager): JsonObject {
  const raw = rawEntries.get(manager);
  if (raw !== undefined) return raw;
  const { name, operation, apiVersion, time, fields, subresource } = manager;
  return {
    manager: name,
    operation,
    apiVersion,
    ...(time === '' ? {} : { time }),
    fieldsType: 'FieldsV1',
    fieldsV1: encodeFields(fields),
    ...(subresource === '' ? {} : { subresource }),
  };
}

/** Returns the same object if the fields are unchanged, so that it keeps its stored encoding. */
export function withFields(manager: Manager, fields: FieldSet): Manager {
  return fields === manager.fields ? manager : { ...manager, fields };
}

function compareManagers(left: Manager, right: Manager): number {
  return (
    compareText(left.operation, right.operation) ||
    compareText(left.time, right.time) ||
    compareText(left.name, right.name) ||
    compareText(left.apiVersion, right.apiVersion) ||
    compareText(left.subresource, right.subresource)
  );
}

const maxNameLength = 128;

/** The default field manager is the program in the User-Agent: `kubectl/v1.32.3 (linux)` gives kubectl. */
export function managerOfUserAgent(userAgent = ''): string {
  const [program = ''] = userAgent.split('/');
  const printable = program.replace(/[^\x20-\x7e\u00a1-\uffff]/gu, '').slice(0, maxNameLength);
  return printable === '' ? 'unknown' : printable;
}
