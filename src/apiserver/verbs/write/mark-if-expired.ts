import { setCondition } from '../../../api/conditions.ts';
import { isDeclared, isOwnManager } from '../../../api/declared/declaring-managers.ts';
import { describeKeptExpired, expiredCondition } from '../../../api/declared/expired.ts';
import { images, instances, snapshots } from '../../../api/generated/resources.ts';
import { asObject, asText, valueAt, type JsonObject } from '../../../base/json-object.ts';
import { metadataOf } from '../../registry/metadata-of.ts';
import type { ResourceKind } from '../../registry/resource-kind.ts';
import { prefixOf } from '../../registry/storage-key.ts';

/**
 * Marks a new Instance, Snapshot or Image that a manifest creates after its expiry, so that no host ever starts to work on it. Runs
 * after admission, because only the field managers show that the object is declared.
 */
export function markIfExpired(kind: ResourceKind, object: JsonObject, nowMs: number): JsonObject {
  if (![instances, snapshots, images].some((resource) => kind.prefix === prefixOf(resource))) return object;
  const metadata = metadataOf(object);
  const { expiresAt, renamedFrom } = asObject(object['spec']);
  // A renamed object has data already.
  if (!(Date.parse(asText(expiresAt)) <= nowMs) || renamedFrom !== undefined) return object;
  // A restore may copy the annotation of a client-side apply.
  const isOwn = metadata.managedFields?.some((entry) => isOwnManager(asText(valueAt(entry, ['manager']))));
  if (isOwn === true || !isDeclared({ metadata })) return object;
  const { member: _member, ...status } = asObject(object['status']);
  const marked = { conditions: [] };
  const text = describeKeptExpired(kind.served.kind, asText(expiresAt));
  setCondition(marked, { type: expiredCondition, status: 'True', ...text }, nowMs);
  return { ...object, status: { ...status, ...marked } };
}
