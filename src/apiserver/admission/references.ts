import { isDeepStrictEqual } from 'node:util';
import { secrets } from '../../api/builtin.ts';
import type { Operation } from '../../api/generated/operation.ts';
import {
  images,
  instances,
  instanceSets,
  operations,
  profiles,
  replicators,
  transfers,
} from '../../api/generated/resources.ts';
import { pluralOfSource } from '../../api/instance/inputs.ts';
import { linkOfUser } from '../../api/link/link.ts';
import { transferUser } from '../../api/link/replica.ts';
import { musterGroup, type KubernetesObject } from '../../api/meta.ts';
import { systemNamespace } from '../../api/names.ts';
import { resourceOfKind } from '../../api/references/find-references.ts';
import { listReferenceUses, type ReferenceUse } from '../../api/references/list-reference-uses.ts';
import { asObject } from '../../base/json-object.ts';
import type { User } from '../authn/user.ts';
import { findUncoveredPermissions } from '../authz/find-uncovered-permissions.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import type { AdmissionRequest, AdmissionRule, WriteDeps } from './admission-rule.ts';
import { viewStore, type StoreView } from './store-view.ts';
import { relayUserExtraKey } from '../../api/access/relay.ts';

const kindsWithProfiles = [instances.kind, instanceSets.kind];
const kindsWithInputs = [...kindsWithProfiles, profiles.kind];

/**
 * An object exposes what it references. So adding a reference, or a profile that has one, requires the right that
 * `x-muster-ref` declares for it. A stored reference stays valid.
 */
export const admitReferences: AdmissionRule = (request, deps) => {
  const { kind, object, place, stored, subresource, user } = request;
  if (kind.served.group !== musterGroup || object === undefined || subresource !== undefined)
    return undefined;
  const { plural } = kind.served;
  if (plural === transfers.plural || plural === replicators.plural) checkTransfer(request, deps);
  const view = viewStore(deps.store);
  const list = (of: object | undefined): readonly ReferenceUse[] =>
    of === undefined
      ? []
      : listReferenceUses(of as KubernetesObject, (name) => view.get(profiles, { ...place, name })); // validated before admission
  const known = new Set(list(stored ?? findOperatedInstance(request, view)).map(identify));
  for (const use of list(object))
    if (!known.has(identify(use)) && !hasContent(user, use)) checkUse(request, deps, use);
  return undefined;
};

/** An Operation may name what its instance references already, as in a rebuild from the same image. */
function findOperatedInstance(
  { kind, object, place }: AdmissionRequest,
  view: StoreView,
): object | undefined {
  if (kind.served.plural !== operations.plural) return undefined;
  const { of } = (object as unknown as Operation).spec; // validated before admission
  return of.kind === instances.kind ? view.get(instances, { ...place, name: of.name }) : undefined;
}

/** Whether the writer has the content without a rule for it. */
function hasContent({ extra, name }: User, { kind, right }: ReferenceUse): boolean {
  if (right !== 'content') return false;
  // An import names only the Images that it has uploaded.
  if (kind === images.kind && extra?.[relayUserExtraKey]?.includes('import') === true) return true;
  // A Transfer or a link that may create instances can fetch any disk of the namespace.
  return name === transferUser || linkOfUser(name) !== undefined;
}

function checkUse(
  { kind, place, user }: AdmissionRequest,
  { authorizer }: WriteDeps,
  { kind: target, name, namespace, right }: ReferenceUse,
): void {
  const route = kindsWithProfiles.includes(kind.served.kind) ? ' directly or through a profile' : '';
  const what = `it references ${target} "${name}"${route}`;
  if (target === secrets.kind && namespace === systemNamespace && kindsWithInputs.includes(kind.served.kind))
    throw forbiddenWrite(
      kind,
      place.name,
      `${what}, but the Secrets of ${systemNamespace} are the cluster's own; use another namespace`,
    );
  const { apiVersion, plural: resource } = resourceOfKind(target);
  const group = apiVersion === secrets.apiVersion ? '' : musterGroup;
  const action = right === 'content' ? { verb: 'get', subresource: 'content' } : { verb: right };
  if (
    authorizer.decide(user, { ...action, group, resource, name, ...(namespace && { namespace }) }).isAllowed
  )
    return;
  const lacking = right === 'content' ? `get its content (${resource}/content)` : `${right} that`;
  const where = namespace === undefined ? '' : ` in namespace ${namespace}`;
  throw forbiddenWrite(
    kind,
    place.name,
    `${what}, and user "${user.name}" may not ${lacking}; grant it${where}, or remove the reference`,
  );
}

function identify({ kind, namespace, name, right, extent }: ReferenceUse): string {
  return JSON.stringify([kind, namespace, name, right, extent]);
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
