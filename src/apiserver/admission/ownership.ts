import { isDeepStrictEqual } from 'node:util';
import type { OwnerReference } from '../../api/meta.ts';
import type { ResourceAttributes } from '../authz/policy-rule.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import type { JsonObject } from '../../base/json-object.ts';
import type { AdmissionRequest, AdmissionRule, WriteDeps } from './admission-rule.ts';

/**
 * Deleting an owner deletes its dependents, and may wait for them. So changing the owners of an existing object requires
 * permission to delete it, and blocking the deletion of a cluster-scoped owner requires permission to update its
 * finalizers. A namespaced owner waits only for dependents in its own namespace.
 */
export const admitOwnership: AdmissionRule = (request, deps) => {
  const { kind, place, object, stored } = request;
  if (object === undefined) return undefined;
  const after = ownersOf(object);
  const before = ownersOf(stored);
  if (after.length === 0 || isDeepStrictEqual(before, after)) return undefined;
  if (stored !== undefined) {
    const { group, plural } = kind.served;
    const where = place.namespace === undefined ? {} : { namespace: place.namespace };
    check(request, deps, { verb: 'delete', group, resource: plural, name: place.name, ...where });
  }
  for (const owner of after) {
    if (owner.blockOwnerDeletion !== true || before.some((one) => isDeepStrictEqual(one, owner))) continue;
    const held = findClusterWide(deps, owner);
    if (held !== undefined) check(request, deps, held);
  }
  return undefined;
};

function ownersOf(object: JsonObject | undefined): readonly OwnerReference[] {
  return object === undefined ? [] : (metadataOf(object).ownerReferences ?? []);
}

function findClusterWide({ registry }: WriteDeps, owner: OwnerReference): ResourceAttributes | undefined {
  const kind = registry
    .list()
    .find(({ apiVersion, served }) => apiVersion === owner.apiVersion && served.kind === owner.kind);
  if (kind === undefined || kind.served.namespaced) return undefined;
  const { group, plural } = kind.served;
  return { verb: 'update', group, resource: plural, subresource: 'finalizers', name: owner.name };
}

function check(
  { kind, place, user }: AdmissionRequest,
  { authorizer }: WriteDeps,
  wanted: ResourceAttributes,
): void {
  if (authorizer.decide(user, wanted).isAllowed) return;
  const { verb, resource, subresource, name = '' } = wanted;
  const what = subresource === undefined ? resource : `${resource}/${subresource}`;
  const problem = `these ownerReferences require permission to ${verb} ${what} "${name}"`;
  throw forbiddenWrite(kind, place.name, problem);
}
