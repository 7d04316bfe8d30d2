import { isDeepStrictEqual } from 'node:util';
import type { StatusCause } from '../../api/api-error.ts';
import type { InstanceSet } from '../../api/generated/instance-set.ts';
import { instances, snapshots, storageVolumes } from '../../api/generated/resources.ts';
import { buildReplica, buildVolumes, nameReplica } from '../../api/instance/instance-set.ts';
import { rolloutSettings } from '../../api/instance/rollout.ts';
import { musterGroup, musterVersion, type KubernetesObject } from '../../api/meta.ts';
import type { Resource } from '../../api/resource.ts';
import { requirePermission } from '../authz/authorizer.ts';
import { instanceSetPrefix } from '../quota/prefixes.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import type { AdmissionRequest, AdmissionRule, WriteDeps } from './admission-rule.ts';
import { viewStore } from './store-view.ts';
import { checkInPlaceUpdate, checkStrategy } from './update-strategy.ts';

type Spec = InstanceSet['spec'];

/**
 * The controller uses its own permissions, so the writer must have those for everything that the set will create or change.
 */
export const admitInstanceSet: AdmissionRule = (request, deps) => {
  const { kind, place, object, stored } = request;
  if (kind.prefix !== instanceSetPrefix || object === undefined) return undefined;
  const before = stored as unknown as InstanceSet | undefined; // validated when written
  const set = { ...(object as unknown as InstanceSet), status: before?.status }; // validated before admission
  const isNew = (field: keyof Spec): boolean => !isDeepStrictEqual(set.spec[field], before?.spec[field]);
  const refuse = (causes: readonly StatusCause[]): void => {
    if (causes.length > 0) throw invalidObject(kind.served, place.name, causes);
  };
  if (before !== undefined && isNew('volumeClaimTemplates'))
    refuse([
      fieldCause.forbidden(
        'spec.volumeClaimTemplates',
        'cannot be changed; to resize a volume, change its StorageVolume',
      ),
    ]);
  refuse(checkStrategy(set.spec));
  if (isNew('restartedAt') && set.spec.restartedAt !== undefined) checkMayRestart(request, deps);
  if (!isNew('template') && !isNew('updateStrategy')) return undefined;
  checkMayRollOut(request, deps, set);
  refuse(checkTemplate(request, deps, set));
  refuse(checkClaims(request, deps, set));
  if (rolloutSettings(set).isInPlace) refuse(checkInPlaceUpdate(set, viewStore(deps.store)));
  return undefined;
};

function checkMayRollOut(
  { user, place }: AdmissionRequest,
  { authorizer }: WriteDeps,
  set: InstanceSet,
): void {
  const need = (verb: string, { plural }: Pick<Resource<KubernetesObject>, 'plural'>): void =>
    requirePermission(authorizer, user, {
      verb,
      group: musterGroup,
      resource: plural,
      namespace: place.namespace ?? '',
    });
  need('create', instances);
  if ((set.spec.volumeClaimTemplates ?? []).length > 0) need('create', storageVolumes);
  const { isInPlace, isRestoredOnFailure } = rolloutSettings(set);
  if (isInPlace) need('patch', instances);
  if (isRestoredOnFailure) need('create', snapshots);
}

function checkMayRestart(
  { user, place: { namespace = '' } }: AdmissionRequest,
  { authorizer }: WriteDeps,
): void {
  const patch = { verb: 'patch', group: musterGroup, resource: instances.plural, namespace };
  if (!authorizer.decide(user, { ...patch, subresource: 'state' }).isAllowed)
    requirePermission(authorizer, user, patch);
}

/** Surge replicas are numbered after the others. */
function nameLongest(set: InstanceSet): string {
  return nameReplica(set, set.spec.updateStrategy?.maxSurge === undefined ? 999 : 1_999);
}

/** A template is validated as the Instance that will be created from it. */
function checkTemplate(request: AdmissionRequest, deps: WriteDeps, set: InstanceSet): readonly StatusCause[] {
  // `volumeClaimTemplates` is left out, because substituting the claims relies on the schema that is checked here.
  const replica = buildReplica({ ...set, spec: { ...set.spec, volumeClaimTemplates: [] } }, nameLongest(set));
  return [
    // The controller would delete the instance in `renamedFrom` with its own permissions, and later that instance's disk when
    // the template changes.
    ...(replica.spec.renamedFrom === undefined
      ? []
      : [fieldCause.forbidden('spec.renamedFrom', 'an InstanceSet cannot take over an existing instance')]),
    ...(replica.spec.expiresAt === undefined
      ? []
      : [fieldCause.forbidden('spec.expiresAt', 'the set would create an expired replica again')]),
    ...validate(request, deps, instances, replica),
  ].map(({ field = '', ...cause }) => ({
    ...cause,
    field: field === 'metadata.name' ? field : `spec.template.${field}`,
  }));
}

function checkClaims(request: AdmissionRequest, deps: WriteDeps, set: InstanceSet): readonly StatusCause[] {
  const volumes = buildVolumes(set, nameLongest(set));
  const attached = Object.values(buildReplica(set, nameLongest(set)).spec.devices ?? {}).map(
    ({ disk }) => disk?.volume,
  );
  return volumes.flatMap((volume, index) => {
    const { name } = volume.metadata;
    const isRepeated = volumes.findIndex(({ metadata }) => metadata.name === name) < index;
    return [
      ...(isRepeated ? [fieldCause.forbidden('metadata.name', 'another claim has this name')] : []),
      ...(attached.includes(name)
        ? []
        : [
            fieldCause.forbidden(
              'metadata.name',
              'no device of the template attaches it; name it in disk.volume of one',
            ),
          ]),
      ...validate(request, deps, storageVolumes, volume),
    ].map(({ field = '', ...cause }) => ({
      ...cause,
      field: `spec.volumeClaimTemplates[${index}].${field}`,
    }));
  });
}

function validate<T extends KubernetesObject>(
  { kind, place }: AdmissionRequest,
  { registry }: WriteDeps,
  resource: Resource<T>,
  object: T,
): readonly StatusCause[] {
  const schema = registry.find(musterGroup, musterVersion, resource.plural)?.schema;
  if (schema === undefined) throw forbiddenWrite(kind, place.name, `${resource.kind}s are not available yet`);
  const { object: pruned, unknownFields } = schema.prune({ ...(object as KubernetesObject) });
  return [
    ...unknownFields.map((field) => fieldCause.forbidden(field, 'an Instance has no such field')),
    ...schema.validate(schema.applyDefaults(pruned)),
  ];
}
