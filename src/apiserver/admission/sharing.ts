import { isDeepStrictEqual } from 'node:util';
import { namespaces } from '../../api/builtin.ts';
import type { Profile } from '../../api/generated/profile.ts';
import { profiles } from '../../api/generated/resources.ts';
import { listReferences, pluralOfSource } from '../../api/instance/inputs.ts';
import { musterGroup, type KubernetesObject } from '../../api/meta.ts';
import { controllersGroup, defaultNamespace, lxdSpellingsAnnotation } from '../../api/names.ts';
import {
  copyOfAnnotation,
  isSharing,
  originalOfSharedCopy,
  sharedKinds,
  sharingAnnotation,
} from '../../api/sharing.ts';
import { parseJson, valueAt } from '../../base/json-object.ts';
import { requirePermission } from '../authz/authorizer.ts';
import { imagePrefix, profilePrefix } from '../quota/prefixes.ts';
import { metadataOf, withMetadata } from '../registry/metadata-of.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { namespacePrefix } from '../registry/storage-key.ts';
import type { AdmissionRequest, AdmissionRule, WriteDeps } from './admission-rule.ts';
import { immortalNamespaces } from './namespace-lifecycle.ts';
import { viewStore } from './store-view.ts';

/** Keeps users from reading other objects through the controller that copies shared Images and Profiles, which may read all. */
export const admitSharing: AdmissionRule = (request, deps) => {
  const { kind, object, place, subresource, user } = request;
  if (object === undefined || subresource !== undefined || user.groups.includes(controllersGroup))
    return undefined;
  const before = request.stored as KubernetesObject | undefined; // validated before admission
  const after = object as unknown as KubernetesObject; // validated before admission
  if (kind.prefix === namespacePrefix) checkSwitch(request, deps, before, after);
  if (kind.prefix !== imagePrefix && kind.prefix !== profilePrefix) return undefined;
  if (kind.prefix === profilePrefix && place.namespace === defaultNamespace) checkOriginal(request, deps);
  // The stored object decides what is a copy, because the user controls the new one's annotations.
  const original = before && originalOfSharedCopy(before);
  if (original !== undefined) {
    if (!isDeepStrictEqual(request.stored?.['spec'], object['spec']))
      throw forbiddenWrite(kind, place.name, 'it is a shared copy; change its original in namespace default');
    if (originalOfSharedCopy(after) !== original)
      throw forbiddenWrite(
        kind,
        place.name,
        `it is a shared copy, whose ${copyOfAnnotation} cannot be changed or removed`,
      );
    return undefined;
  }
  if (originalOfSharedCopy(after) === undefined) return undefined;
  // Drop the copy annotation from a reapplied or restored copy. A shared profile keeps it, or it would hide its original.
  const isNewProfile = kind.prefix === profilePrefix && before === undefined;
  if (
    isNewProfile &&
    isSharing(viewStore(deps.store).get(namespaces, { name: place.namespace ?? '' }), 'profiles')
  )
    return undefined;
  const { [copyOfAnnotation]: _mark, ...annotations } = after.metadata.annotations ?? {};
  return { object: withMetadata(object, { ...metadataOf(object), annotations }) };
};

function checkSwitch(
  request: AdmissionRequest,
  deps: WriteDeps,
  before: KubernetesObject | undefined,
  after: KubernetesObject,
): void {
  const { kind, operation, place, user } = request;
  // Guard `features.storage.volumes`: it makes LXD's API send every user's volume requests to the namespace default.
  const [was, is] = [before, after].map((one) =>
    valueAt(parseJson(one?.metadata.annotations?.[lxdSpellingsAnnotation] ?? ''), [
      'config',
      'features.storage.volumes',
    ]),
  );
  if (is !== undefined && !isDeepStrictEqual(was, is))
    requirePermission(deps.authorizer, user, { verb: operation, group: '', resource: namespaces.plural });
  for (const resource of sharedKinds) {
    const key = sharingAnnotation(resource);
    const value = after.metadata.annotations?.[key];
    if (value === before?.metadata.annotations?.[key]) continue;
    if (value !== undefined && (value !== 'true' || immortalNamespaces.includes(place.name)))
      throw forbiddenWrite(kind, place.name, `${key} can only be "true", and not on a built-in namespace`);
    // Require cluster-wide permission, as for the namespace's limits. A tenant's "*" in the namespace is not enough.
    requirePermission(deps.authorizer, user, { verb: operation, group: '', resource: namespaces.plural });
    if (value === undefined) continue;
    const originals = { group: musterGroup, resource, namespace: defaultNamespace };
    requirePermission(deps.authorizer, user, { ...originals, verb: 'list' });
    if (resource === 'images')
      requirePermission(deps.authorizer, user, { ...originals, verb: 'get', subresource: 'content' });
    else
      for (const { spec } of viewStore(deps.store).list(profiles, defaultNamespace))
        checkReferences(request, deps, listReferences(spec), place.name);
  }
}

/** A copy refers to the Secrets and ConfigMaps of its own namespace, so the writer must be allowed to read those. */
function checkOriginal(request: AdmissionRequest, deps: WriteDeps): void {
  const [known = [], wanted = []] = [request.stored, request.object].map(
    (one) => one && listReferences((one as unknown as Profile).spec), // validated before admission
  );
  const added = wanted.filter((one) => !known.some((other) => isDeepStrictEqual(one, other)));
  if (added.length === 0) return;
  for (const namespace of viewStore(deps.store).list(namespaces))
    if (isSharing(namespace, 'profiles')) checkReferences(request, deps, added, namespace.metadata.name);
}

function checkReferences(
  { user }: AdmissionRequest,
  { authorizer }: WriteDeps,
  references: ReturnType<typeof listReferences>,
  namespace: string,
): void {
  for (const { kind, name } of references)
    requirePermission(authorizer, user, {
      verb: 'get',
      group: '',
      resource: pluralOfSource[kind],
      namespace,
      name,
    });
}
