import { isDeepStrictEqual } from 'node:util';
import type { InstanceSpec } from '../../api/generated/instance.ts';
import { instances, instanceSets, profiles, replicators, transfers } from '../../api/generated/resources.ts';
import {
  listReferences,
  listReferencesWithProfiles,
  pluralOfSource,
  type SecretOrConfigMapRef,
} from '../../api/instance/inputs.ts';
import { findForbiddenProfileRef } from '../../api/instance/withheld-profile.ts';
import { transferUser } from '../../api/link/replica.ts';
import { musterGroup } from '../../api/meta.ts';
import { systemNamespace } from '../../api/names.ts';
import { asObject, valueAt, type JsonObject } from '../../base/json-object.ts';
import { findUncoveredPermissions } from '../authz/find-uncovered-permissions.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import type { AdmissionRequest, AdmissionRule, WriteDeps } from './admission-rule.ts';
import { viewStore } from './store-view.ts';

const specPaths: ReadonlyMap<string, readonly string[]> = new Map([
  [instances.plural, ['spec']],
  [profiles.plural, ['spec']],
  [instanceSets.plural, ['spec', 'template', 'spec']],
]);

/**
 * An instance exposes what it references, so adding a reference, or a profile that has one, requires permission to read it.
 */
export const admitReferences: AdmissionRule = (request, deps) => {
  const { kind, object, place, stored, subresource } = request;
  if (kind.served.group !== musterGroup || object === undefined || subresource !== undefined)
    return undefined;
  const { plural } = kind.served;
  if (plural === transfers.plural || plural === replicators.plural) checkTransfer(request, deps);
  const path = specPaths.get(plural);
  if (path === undefined) return undefined;
  const { namespace = '' } = place;
  const view = viewStore(deps.store);
  const list = (of: JsonObject): readonly SecretOrConfigMapRef[] => {
    const spec = asObject(valueAt(of, path)) as InstanceSpec; // validated before admission, or by admitInstanceSet for a template
    if (plural === profiles.plural) return listReferences(spec);
    // Skip a profile that is withheld from the object: its references have not been checked, and must not count as allowed.
    return listReferencesWithProfiles(spec, (name) => {
      const profile = view.get(profiles, { namespace, name });
      return profile && findForbiddenProfileRef(of, profile) === undefined ? profile : undefined;
    });
  };
  const known = new Set((stored === undefined ? [] : list(stored)).map(identify));
  for (const reference of list(object))
    if (!known.has(identify(reference))) checkReference(request, deps, reference);
  return undefined;
};

function checkReference(
  { kind, place, user }: AdmissionRequest,
  { authorizer }: WriteDeps,
  { kind: source, name }: SecretOrConfigMapRef,
): void {
  const { namespace = '' } = place;
  const what = `it references ${source} "${name}"${kind.served.plural === profiles.plural ? '' : ' directly or through a profile'}`;
  if (source === 'Secret' && namespace === systemNamespace)
    throw forbiddenWrite(
      kind,
      place.name,
      `${what}, but the Secrets of ${systemNamespace} are the cluster's own; use another namespace`,
    );
  const right = { verb: 'get', group: '', resource: pluralOfSource[source], namespace, name };
  if (!authorizer.decide(user, right).isAllowed)
    throw forbiddenWrite(
      kind,
      place.name,
      `${what}, and user "${user.name}" may not get that; grant it in namespace ${namespace}, or remove the reference`,
    );
}

function identify({ kind, name, key = '' }: SecretOrConfigMapRef): string {
  return `${kind}/${name}/${key}`;
}

/** Transfers create instances as their own user, whose access to Secrets and ConfigMaps must not leak to their creator. */
function checkTransfer(
  { kind, object, place, stored, user }: AdmissionRequest,
  { authorizer }: WriteDeps,
): void {
  const spec = asObject(object?.['spec']);
  if (spec['to'] !== undefined || isDeepStrictEqual(spec, stored?.['spec'])) return;
  const namespace = typeof spec['targetNamespace'] === 'string' ? spec['targetNamespace'] : place.namespace;
  const has = (list: readonly string[], word: string): boolean => list.includes(word) || list.includes('*');
  const lent = authorizer
    .rulesFor({ name: transferUser, groups: [transferUser] }, namespace)
    .filter(({ verbs, apiGroups }) => has(verbs, 'get') && has(apiGroups, ''))
    .map((rule) => ({
      ...rule,
      verbs: ['get'],
      apiGroups: [''],
      nonResourceURLs: [],
      resources: Object.values(pluralOfSource).filter((resource) => has(rule.resources, resource)),
    }));
  const [lacking] = findUncoveredPermissions(lent, authorizer.rulesFor(user, namespace));
  if (lacking === undefined) return;
  throw forbiddenWrite(
    kind,
    place.name,
    `transfers into namespace ${namespace ?? ''} may reference ${[...lacking.resources, ...lacking.resourceNames].join('/')}, which user "${user.name}" may not get; grant that first`,
  );
}
