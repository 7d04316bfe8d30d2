import { isDeepStrictEqual } from 'node:util';
import { instanceProfiles } from '../../api/defaults.ts';
import type { InstanceSet } from '../../api/generated/instance-set.ts';
import type { Instance, InstanceStatusProfileLimit } from '../../api/generated/instance.ts';
import { instanceSets, profiles } from '../../api/generated/resources.ts';
import { pluralOfSource } from '../../api/instance/inputs.ts';
import { findOwningSet } from '../../api/instance/instance-set.ts';
import { formatReadableReference, type ProfileConsumer } from '../../api/instance/withheld-profile.ts';
import { controllersGroup, systemNamespace } from '../../api/names.ts';
import { asObject } from '../../base/json-object.ts';
import { instancePrefix, instanceSetPrefix } from '../quota/prefixes.ts';
import type { AdmissionRequest, AdmissionRule, WriteDeps } from './admission-rule.ts';
import { viewStore } from './store-view.ts';

type Limit = InstanceStatusProfileLimit;

/** If a user may get more single objects than this, the others count as forbidden. */
const maxReadable = 100;
const sourceKinds = ['ConfigMap', 'Secret'] as const;

/**
 * Keeps `status.profileLimits`, for the profiles whose references `admitReferences` cannot check when they are named: those that
 * do not exist or are being deleted. An InstanceSet records all of its profiles, because only an instance keeps a profile from
 * being deleted and created again.
 */
export const admitProfileLimits: AdmissionRule = (request, deps) => {
  const { kind, subresource, user } = request;
  if (kind.prefix !== instanceSetPrefix && kind.prefix !== instancePrefix) return undefined;
  const stored = request.stored as Instance | InstanceSet | undefined; // validated before admission
  const object = request.object as Instance | InstanceSet | undefined; // validated before admission
  if (object === undefined || subresource !== undefined) return undefined;
  const before = stored === undefined ? [] : listProfiles(stored);
  const after = listProfiles(object);
  if (isDeepStrictEqual(before, after)) return undefined;
  const { profileLimits: recorded = [], ...status } = object.status ?? {};
  const isOfSet =
    !isSet(object) && user.groups.includes(controllersGroup) && findOwningSet(object) !== undefined;
  // Include the profiles of former templates, because an InstanceSet can roll back to one without a user's write.
  const revisions = isSet(object) ? (object.status?.revisions ?? []) : [];
  const needed = new Set([
    ...after,
    ...revisions.flatMap(({ template }) => listOwn(asObject(template)['spec'])),
  ]);
  const added = after.filter((name) => !before.includes(name));
  const profileLimits = [
    ...recorded.filter(({ name }) => !added.includes(name) && (isOfSet || needed.has(name))),
    ...added.flatMap(
      (name) => (isOfSet ? inheritLimit(object, deps, name) : recordLimit(request, deps, name)) ?? [],
    ),
  ];
  if (isDeepStrictEqual(profileLimits, recorded)) return undefined;
  return {
    object: { ...request.object, status: { ...status, ...(profileLimits.length > 0 && { profileLimits }) } },
  };
};

function isSet(object: Instance | InstanceSet): object is InstanceSet {
  return object.kind === instanceSets.kind;
}

function listProfiles(object: Instance | InstanceSet): readonly string[] {
  return listOwn(isSet(object) ? object.spec.template.spec : object.spec);
}

function listOwn(spec: unknown): readonly string[] {
  return instanceProfiles(asObject(spec)); // validated, a template by admitInstanceSet
}

/** A replica gets its set's profile limits, as the controller may read everything. In a rollback it keeps its former ones. */
function inheritLimit(replica: Instance, { store }: WriteDeps, name: string): Limit | undefined {
  const { namespace = '' } = replica.metadata;
  const set = viewStore(store).get(instanceSets, { namespace, name: findOwningSet(replica)?.name ?? '' });
  if (set === undefined) return { name };
  const find = ({ status }: ProfileConsumer): Limit | undefined =>
    status?.profileLimits?.find((one) => one.name === name);
  return (listProfiles(set).includes(name) ? undefined : find(replica)) ?? find(set);
}

function recordLimit(request: AdmissionRequest, deps: WriteDeps, name: string): Limit | undefined {
  const { kind, place } = request;
  const { uid, deletionTimestamp } = viewStore(deps.store).get(profiles, { ...place, name })?.metadata ?? {};
  if (kind.prefix === instancePrefix && uid !== undefined && deletionTimestamp === undefined)
    return undefined;
  const readable = listReadable(request, deps);
  if (sourceKinds.every((one) => readable.includes(formatReadableReference({ kind: one, name: '*' }))))
    return undefined;
  return { name, ...(uid !== undefined && { uid }), ...(readable.length > 0 && { readable }) };
}

function listReadable({ place: { namespace }, user }: AdmissionRequest, { authorizer }: WriteDeps): string[] {
  const has = (list: readonly string[], word: string): boolean => list.includes(word) || list.includes('*');
  const rules = authorizer
    .rulesFor(user, namespace)
    .filter(({ verbs, apiGroups }) => has(verbs, 'get') && has(apiGroups, ''));
  const readable = sourceKinds
    .filter((kind) => kind !== 'Secret' || namespace !== systemNamespace)
    .flatMap((kind) => {
      const own = rules.filter(({ resources }) => has(resources, pluralOfSource[kind]));
      const names = own.some(({ resourceNames }) => resourceNames.length === 0)
        ? ['*']
        : // RBAC takes "*" in resourceNames literally.
          own
            .flatMap(({ resourceNames }) => resourceNames)
            .filter((name) => name !== '*' && name.length <= 253);
      return [...new Set(names)].map((name) => formatReadableReference({ kind, name }));
    });
  return readable.slice(0, maxReadable);
}
