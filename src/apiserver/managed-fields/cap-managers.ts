import { compareText } from '../../base/compare-text.ts';
import type { Manager } from './manager.ts';
import { uniteAll } from './sets/field-set.ts';

const maxUpdateManagers = 10;
const bucketName = 'ancient-changes';

/**
 * Without a cap, every manager that ever updated an object would stay on it. Beyond ten, the oldest are merged into one
 * entry. Apply managers are never merged, because their sets decide which fields are removed.
 */
export function capManagers(managers: readonly Manager[]): readonly Manager[] {
  const updaters = managers.filter(({ operation }) => operation === 'Update');
  if (updaters.length <= maxUpdateManagers) return managers;
  const oldestFirst = updaters.toSorted(
    (left, right) => compareText(left.time, right.time) || compareText(left.name, right.name),
  );
  let count = updaters.length;
  /** One bucket per API version, because only sets of the same version can be merged. */
  const buckets = new Map<string, Manager[]>();
  for (const manager of oldestFirst) {
    if (count <= maxUpdateManagers) break;
    const bucket = buckets.get(manager.apiVersion);
    if (bucket === undefined) {
      buckets.set(manager.apiVersion, [manager]);
      continue;
    }
    bucket.push(manager);
    count -= 1;
  }
  const full = [...buckets.values()].filter(({ length }) => length > 1);
  const merged = new Set(full.flat());
  return [...managers.filter((manager) => !merged.has(manager)), ...full.map(merge)];
}

/** The bucket is sorted oldest first. The result gets the newest time. */
function merge(bucket: readonly Manager[]): Manager {
  const { apiVersion = '', time = '' } = bucket.at(-1) ?? {};
  const fields = uniteAll(bucket.map((manager) => manager.fields));
  return { name: bucketName, operation: 'Update', apiVersion, subresource: '', time, fields };
}
