import { lastAppliedAnnotation } from '../api/declared/declaring-managers.ts';
import type { KubernetesObject } from '../api/meta.ts';
import type { PlanChange, PlanSpec } from '../api/plan.ts';
import { resourcePath, type Resource } from '../api/resource.ts';
import { encodeJson } from '../apiserver/schema/encode-json.ts';
import { applyPatchType } from '../apiserver/verbs/write/apply-object.ts';
import { asObject, isJsonObject, ownProperty, parseJson, type JsonObject } from '../base/json-object.ts';
import type { ApiRequest } from '../runtime/request.ts';

export interface ResolvedChange extends PlanChange {
  readonly resource: Resource<KubernetesObject>;
}

const strict = { fieldValidation: 'Strict', fieldManager: 'kubectl-client-side-apply' };
const mergePatchType = 'application/merge-patch+json';

/** Returns the request that a client sends for the change. `live` is the object that it changes, if there is one. */
export function buildRequest(
  { action, resource, object }: ResolvedChange,
  live: KubernetesObject | undefined,
  serverSide: PlanSpec['serverSide'],
): ApiRequest {
  const path = resourcePath(resource, object.metadata);
  switch (action) {
    case 'Delete':
      return { method: 'DELETE', path };
    case 'Patch':
      return { method: 'PATCH', path, query: strict, contentType: mergePatchType, body: object };
    case 'Create': {
      const { resourceVersion: _version, ...metadata } = object.metadata;
      const { namespace } = metadata;
      const collection = resourcePath(resource, namespace === undefined ? {} : { namespace });
      return { method: 'POST', path: collection, query: strict, body: { ...object, metadata } };
    }
    case 'Apply': {
      if (serverSide === undefined)
        return buildRequest(asClientSide(resource, object, live), live, undefined);
      const query = { ...strict, fieldManager: serverSide.fieldManager, force: String(serverSide.force) };
      return { method: 'PATCH', path, query, contentType: applyPatchType, body: object };
    }
  }
}

/** kubectl records what it applied in an annotation, and next time removes the fields that the manifest no longer has. */
function asClientSide(
  resource: Resource<KubernetesObject>,
  object: KubernetesObject,
  live: KubernetesObject | undefined,
): ResolvedChange {
  const { [lastAppliedAnnotation]: _exported, ...annotations } = object.metadata.annotations ?? {};
  const record = encodeJson({ ...object, metadata: { ...object.metadata, annotations } });
  const metadata = { ...object.metadata, annotations: { ...annotations, [lastAppliedAnnotation]: record } };
  if (live === undefined) return { action: 'Create', resource, object: { ...object, metadata } };
  const last = asObject(parseJson(live.metadata.annotations?.[lastAppliedAnnotation] ?? ''));
  const patch = withRemovals({ ...object, metadata }, last) as unknown as KubernetesObject; // the object, with nulls added
  return { action: 'Patch', resource, object: patch };
}

function withRemovals(desired: JsonObject, last: JsonObject): JsonObject {
  const kept = Object.entries(desired).map(([key, value]) => {
    const earlier = ownProperty(last, key);
    return [
      key,
      isJsonObject(value) && isJsonObject(earlier) ? withRemovals(value, earlier) : value,
    ] as const;
  });
  return Object.fromEntries([...Object.keys(last).map((key) => [key, null] as const), ...kept]);
}
