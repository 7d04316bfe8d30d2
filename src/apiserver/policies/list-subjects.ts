// Decides which writes the policies see, and as what.
import { isDeepStrictEqual } from 'node:util';
import { admissionGroup, type AdmissionOperation } from '../../api/access/admission-policy.ts';
import { namespaces } from '../../api/builtin.ts';
import { instanceProfiles } from '../../api/defaults.ts';
import type { InstanceSet } from '../../api/generated/instance-set.ts';
import { instances } from '../../api/generated/resources.ts';
import { buildReplica, nameReplica } from '../../api/instance/instance-set.ts';
import { withoutOneShotRequests } from '../../api/instance/without-one-shot-requests.ts';
import { transferUser } from '../../api/link/replica.ts';
import { musterGroup, musterVersion } from '../../api/meta.ts';
import { controllersGroup, membersGroup } from '../../api/names.ts';
import { asObject, asText, valueAt, type JsonObject } from '../../base/json-object.ts';
import type { AdmissionRequest, WriteDeps } from '../admission/admission-rule.ts';
import { admitExpiry } from '../admission/expiry.ts';
import { admitLimitRange } from '../admission/limit-range.ts';
import { findDeletingField } from '../admission/marks.ts';
import { viewStore, type StoreView } from '../admission/store-view.ts';
import { controllerUser } from '../builtin-controllers/controller-context.ts';
import { instancePrefix, instanceSetPrefix, profilePrefix } from '../quota/prefixes.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import type { PolicySubject } from './policy-subject.ts';
import { withProfiles } from './with-profiles.ts';

const operations: Readonly<Record<AdmissionRequest['operation'], AdmissionOperation>> = {
  create: 'CREATE',
  delete: 'DELETE',
  update: 'UPDATE',
};

/**
 * No policy may stop a report, its own removal, or the cluster's own work, such as a healing. But controllers also create and
 * change instances and profiles for tenants: the replicas of a set, and the copies of shared profiles.
 */
export function isExempt({ kind, operation, subresource, user, object, stored }: AdmissionRequest): boolean {
  if (subresource === 'status' || kind.served.group === admissionGroup || user === controllerUser)
    return true;
  const isInstance = kind.prefix === instancePrefix;
  // A Transfer brings settings from elsewhere, but must be able to release what it holds.
  if (user.name === transferUser)
    return isInstance && operation === 'update' && hasSameSettings(object, stored);
  if (!user.groups.includes(controllersGroup) && !user.groups.includes(membersGroup)) return false;
  if (operation === 'delete') return true;
  if (!isInstance)
    return kind.prefix !== profilePrefix || isDeepStrictEqual(object?.['spec'], stored?.['spec']);
  // A lost instance that is recreated with its status already exists on its host.
  if (operation === 'create') return valueAt(object, ['status', 'member']) !== undefined;
  return valueAt(object, ['metadata', 'ownerReferences']) === undefined || hasSameSettings(object, stored);
}

/** Ignores the fields that steer an instance through the cluster's procedures. */
function hasSameSettings(...objects: readonly [JsonObject | undefined, JsonObject | undefined]): boolean {
  const [a, b] = objects.map((one) => {
    const spec = withoutOneShotRequests(asObject(one?.['spec']));
    return { ...spec, placement: undefined, running: undefined };
  });
  return isDeepStrictEqual(a, b);
}

export function describeWrite(request: AdmissionRequest, view: StoreView): PolicySubject {
  const { kind, place, user, subresource } = request;
  const { namespace } = place;
  const expand = (one: JsonObject | undefined): JsonObject | undefined =>
    one !== undefined && kind.prefix === instancePrefix ? withProfiles(one, view, namespace ?? '') : one;
  return {
    operation: operations[request.operation],
    kind: kind.served,
    place,
    subresource,
    user,
    isDryRun: request.isDryRun === true,
    options: request.options,
    object: expand(request.object),
    oldObject: expand(request.stored),
    namespaceObject:
      namespace === undefined ? undefined : asObject(view.get(namespaces, { name: namespace })),
  };
}

/** Returns the deletion that the write asks a controller to carry out, whose own request no policy sees. */
export function findImpliedDeletion(request: AdmissionRequest, view: StoreView): PolicySubject | undefined {
  const { kind, object, place } = request;
  const formerName = kind.prefix === instancePrefix ? asText(valueAt(object, ['spec', 'renamedFrom'])) : '';
  const stored =
    request.stored ??
    (formerName === '' ? undefined : toJson(view.get(instances, { ...place, name: formerName })));
  if (object === undefined || stored === undefined) return undefined;
  const [before = [], after = []] = [stored, object].map((one) =>
    metadataOf(one).ownerReferences?.map(({ uid }) => uid),
  );
  const field = findDeletingField(request, stored, object);
  // A hold is part of a move, which keeps the data.
  const isDeleting =
    (field !== undefined && field !== 'spec.hold') || after.some((uid) => !before.includes(uid));
  if (!isDeleting) return undefined;
  const { object: _object, options: _options, ...rest } = request;
  return describeWrite(
    { ...rest, operation: 'delete', place: { ...place, name: metadataOf(stored).name }, stored },
    view,
  );
}

/** Lists the writes of instances that a change of a profile or of a set's template amounts to. */
export function listImpliedWrites(request: AdmissionRequest, deps: WriteDeps): readonly PolicySubject[] {
  const kind = deps.registry.find(musterGroup, musterVersion, instances.plural);
  const { object, stored, place } = request;
  if (kind === undefined || object === undefined) return [];
  const isChanged = (...path: string[]): boolean =>
    !isDeepStrictEqual(valueAt(object, path), valueAt(stored, path));
  const before = viewStore(deps.store);
  const { namespace = '' } = place;
  // A set deletes its replicas for a new template, and could then not create them.
  if (request.kind.prefix === instanceSetPrefix && isChanged('spec', 'template')) {
    const set = object as unknown as InstanceSet; // validated before admission
    const name = nameReplica(set, 0);
    const { user, isDryRun } = request;
    const replica = toJson(buildReplica(set, name)) ?? {};
    const creation = {
      operation: 'create',
      kind,
      place: { namespace, name },
      user,
      isDryRun,
      object: replica,
    } as const;
    const limited = { ...creation, object: admitLimitRange(creation, deps)?.object ?? replica };
    return [
      describeWrite({ ...limited, object: admitExpiry(limited, deps)?.object ?? limited.object }, before),
    ];
  }
  if (request.kind.prefix !== profilePrefix || !isChanged('spec')) return [];
  const after = viewStore(deps.store, { prefix: profilePrefix, place, object });
  return before
    .list(instances, namespace)
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    .filter(({ spec }) => instanceProfiles(spec).includes(place.name))
    .flatMap((instance) => {
      const own = toJson(instance) ?? {};
      const update = {
        operation: 'update',
        kind,
        place: { namespace, name: instance.metadata.name },
      } as const;
      const subject = describeWrite({ ...request, ...update, object: own, stored: own }, after);
      const oldObject = withProfiles(own, before, namespace);
      return isDeepStrictEqual(oldObject['spec'], subject.object?.['spec']) ? [] : { ...subject, oldObject };
    });
}

/** Also drops undefined fields, which an expression would find with `has`. */
function toJson(object: object | undefined): JsonObject | undefined {
  return object && (JSON.parse(JSON.stringify(object)) as JsonObject); // it was an object
}
