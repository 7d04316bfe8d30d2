import type { KubernetesObject } from '../../../api/meta.ts';
import { type JsonObject, omitUndefined } from '../../../base/json-object.ts';

/** Annotations by which deployment tools recognize their objects. On a view, they would make a tool adopt or prune it. */
const toolAnnotation =
  /^([^/]+\.)?(kubectl\.kubernetes\.io|config\.kubernetes\.io|config\.k8s\.io|argoproj\.io|fluxcd\.io|helm\.sh|k14s\.io)\//u;

/** The metadata of an object's view. The object owns the view, so that no tool prunes the view for a label that both have. */
export function viewMetadata(
  { apiVersion, kind, metadata }: KubernetesObject,
  labels: Readonly<Record<string, string>> = {},
  incarnation = 0,
): JsonObject {
  const { name, namespace, uid = '', resourceVersion, creationTimestamp, deletionTimestamp } = metadata;
  const all = { ...metadata.labels, ...labels };
  const annotations = Object.entries(metadata.annotations ?? {}).filter(([key]) => !toolAnnotation.test(key));
  return omitUndefined({
    name,
    uid: viewUid(uid, incarnation),
    namespace,
    resourceVersion,
    creationTimestamp,
    deletionTimestamp,
    labels: Object.keys(all).length === 0 ? undefined : all,
    annotations: annotations.length === 0 ? undefined : Object.fromEntries(annotations),
    ownerReferences: [{ apiVersion, kind, name, uid, controller: true }],
  });
}

/** Derives a uid that differs from the object's, so that tools do not confuse the two. It is stable for one incarnation. */
function viewUid(uid: string, incarnation: number): string {
  return uid
    .replace(/^(.{14})4/u, '$18')
    .replace(/[\da-f]{7}$/u, (end) => (parseInt(end, 16) ^ incarnation).toString(16).padStart(7, '0'));
}
