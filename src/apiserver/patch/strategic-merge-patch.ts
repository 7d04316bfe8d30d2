import { apiError } from '../../api/api-error.ts';
import { type JsonObject, isJsonObject, listEntries, listValues } from '../../base/json-object.ts';
import { encodeJson } from '../schema/encode-json.ts';

// The lists of our built-in kinds that merge by key or as sets; every other list is replaced as a whole.
const mergeKeys: ReadonlyMap<string, string> = new Map([
  ['ownerReferences', 'uid'],
  ['conditions', 'type'],
  ['secrets', 'name'],
  ['imagePullSecrets', 'name'],
]);
const setLists = new Set(['finalizers']);
const directivePrefixes = ['$setElementOrder/', '$deleteFromPrimitiveList/', '$retainKeys', '$patch'];

/** The default patch of kubectl for built-in kinds. Changes neither argument. */
export function applyStrategicMergePatch(target: JsonObject, patch: unknown): JsonObject {
  if (!isJsonObject(patch)) {
    throw apiError('BadRequest', 'error decoding patch: a strategic merge patch must be an object');
  }
  return mergeMap(target, patch, { entries: maxCopiedEntries });
}

/** The limit on copying. A patch may name the same list item many times, and the item is copied each time. */
const maxCopiedEntries = 200_000;

interface Budget {
  entries: number;
}

function chargeCopy(target: JsonObject, budget: Budget): void {
  for (const value of listValues(target)) budget.entries -= 1 + (Array.isArray(value) ? value.length : 0);
  if (budget.entries >= 0) return;
  throw apiError('RequestEntityTooLarge', 'the patch changes the same items too often: name each item once');
}

function mergeMap(target: JsonObject, patch: JsonObject, budget: Budget): JsonObject {
  chargeCopy(target, budget);
  const directive = patch['$patch'];
  if (directive === 'replace') return withoutDirectives(patch);
  if (directive === 'delete') return {};
  if (directive !== undefined && directive !== 'merge') throw unknownDirective(directive);
  const merged = retainKeys({ ...target }, patch['$retainKeys']);
  for (const [key, value] of listEntries(patch)) {
    if (isDirective(key)) applyListDirective(merged, key, value);
  }
  for (const [key, value] of listEntries(patch)) {
    if (isDirective(key)) continue;
    if (value === null) Reflect.deleteProperty(merged, key);
    else merged[key] = mergeValue(key, Object.hasOwn(merged, key) ? merged[key] : undefined, value, budget);
  }
  return orderLists(merged, patch);
}

function mergeValue(key: string, target: unknown, patch: unknown, budget: Budget): unknown {
  if (isJsonObject(patch)) return mergeMap(isJsonObject(target) ? target : {}, patch, budget);
  if (!Array.isArray(patch)) return patch;
  const present: unknown[] = Array.isArray(target) ? target : [];
  if (setLists.has(key)) return [...new Set(present.concat(patch))];
  const mergeKey = mergeKeys.get(key);
  return mergeKey === undefined ? patch.map(cleanItem) : mergeByKey(present, patch, mergeKey, budget);
}

function mergeByKey(
  present: readonly unknown[],
  patch: readonly unknown[],
  mergeKey: string,
  budget: Budget,
): unknown[] {
  const items = patch.filter(isJsonObject);
  if (items.some((item) => item['$patch'] === 'replace')) {
    return items.filter((item) => item['$patch'] !== 'replace').map(cleanItem);
  }
  const merged = [...present];
  const places = placesByKey(merged, mergeKey);
  for (const item of items) {
    const key = item[mergeKey];
    const at = places.get(key);
    if (item['$patch'] === 'delete') {
      if (at !== undefined) merged[at] = deleted;
      places.delete(key);
    } else if (at === undefined) {
      places.set(key, merged.push(mergeMap({}, item, budget)) - 1);
    } else {
      merged[at] = mergeMap(merged[at] as JsonObject, item, budget); // only objects are indexed
    }
  }
  return merged.filter((item) => item !== deleted);
}

/** A placeholder that keeps the other items' indexes stable until the merge is done. */
const deleted = Symbol('deleted');

function placesByKey(list: readonly unknown[], mergeKey: string): Map<unknown, number> {
  const places = new Map<unknown, number>();
  for (const [index, item] of list.entries()) {
    if (isJsonObject(item) && !places.has(item[mergeKey])) places.set(item[mergeKey], index);
  }
  return places;
}

function applyListDirective(merged: JsonObject, key: string, value: unknown): void {
  const prefix = '$deleteFromPrimitiveList/';
  if (!key.startsWith(prefix) || !Array.isArray(value)) return;
  const field = key.slice(prefix.length);
  const list = Object.hasOwn(merged, field) ? merged[field] : undefined;
  const unwanted = new Set<unknown>(value);
  if (Array.isArray(list)) merged[field] = list.filter((item) => !unwanted.has(item));
}

/** `$setElementOrder/F` lists the items in the client's order. Other items follow them, in their existing order. */
function orderLists(merged: JsonObject, patch: JsonObject): JsonObject {
  const prefix = '$setElementOrder/';
  for (const [key, order] of listEntries(patch)) {
    if (!key.startsWith(prefix) || !Array.isArray(order)) continue;
    const field = key.slice(prefix.length);
    const list = Object.hasOwn(merged, field) ? merged[field] : undefined;
    if (!Array.isArray(list)) continue;
    const mergeKey = mergeKeys.get(field);
    const identify = (item: unknown): unknown =>
      mergeKey !== undefined && isJsonObject(item) ? item[mergeKey] : item;
    const places = new Map(order.map((item, index) => [identify(item), index]));
    const placeOf = (item: unknown): number => places.get(identify(item)) ?? order.length;
    merged[field] = list.toSorted((a, b) => placeOf(a) - placeOf(b));
  }
  return merged;
}

function retainKeys(target: JsonObject, keys: unknown): JsonObject {
  if (!Array.isArray(keys)) return target;
  const kept = new Set<unknown>(keys);
  return Object.fromEntries(listEntries(target).filter(([key]) => kept.has(key)));
}

function withoutDirectives(patch: JsonObject): JsonObject {
  return Object.fromEntries(listEntries(patch).filter(([key]) => !isDirective(key)));
}

function cleanItem(item: unknown): unknown {
  return isJsonObject(item) ? withoutDirectives(item) : item;
}

function isDirective(key: string): boolean {
  return directivePrefixes.some((prefix) => key.startsWith(prefix));
}

function unknownDirective(directive: unknown): Error {
  return apiError('BadRequest', `error decoding patch: unknown $patch directive ${encodeJson(directive)}`);
}
