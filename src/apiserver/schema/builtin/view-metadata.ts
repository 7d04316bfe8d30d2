import type { KubernetesObject } from '../../../api/meta.ts';
import { type JsonObject, knownOf } from '../../../base/json-object.ts';

/**
 * Of an object that is seen as another kind, which it then owns: so nobody prunes the view for a label that both have.
 * Annotations stay behind, since in them tools note what they have applied, and would take the view for theirs.
 */
export function viewMetadata(
  { apiVersion, kind, metadata }: KubernetesObject,
  labels: Readonly<Record<string, string>> = {},
  incarnation = 0,
): JsonObject {
  const { name, namespace, uid = '', resourceVersion, creationTimestamp, deletionTimestamp } = metadata;
  const all = { ...metadata.labels, ...labels };
  return knownOf({
    name,
    uid: viewUid(uid, incarnation),
    ...{ namespace, resourceVersion, creationTimestamp, deletionTimestamp },
    labels: Object.keys(all).length === 0 ? undefined : all,
    ownerReferences: [{ apiVersion, kind, name, uid, controller: true }],
  });
}

/** Tools that go by uids must not take the two for one; of the same incarnation it is the same each time. */
function viewUid(uid: string, incarnation: number): string {
  return uid
    .replace(/^(.{14})4/u, '$18')
    .replace(/[\da-f]{7}$/u, (end) => (parseInt(end, 16) ^ incarnation).toString(16).padStart(7, '0'));
}
