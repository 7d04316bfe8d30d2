import { isDeepStrictEqual } from 'node:util';
import type { StatusCause } from '../../api/api-error.ts';
import { instanceType } from '../../api/defaults.ts';
import type { InstanceSet, InstanceSetSpec } from '../../api/generated/instance-set.ts';
import type { Instance, InstanceSpec } from '../../api/generated/instance.ts';
import type { Profile } from '../../api/generated/profile.ts';
import { instances, profiles } from '../../api/generated/resources.ts';
import { expandWithExistingProfiles } from '../../api/instance/expand-instance.ts';
import { findOwningSet, hashTemplate, readTemplateHash } from '../../api/instance/instance-set.ts';
import { defaultDeadlineSeconds } from '../../api/instance/rollout.ts';
import { updateReplica } from '../../api/instance/update-replica.ts';
import { fieldCause } from '../schema/field-cause.ts';
import type { StoreView } from './store-view.ts';

const path = 'spec.updateStrategy';
const maxReplicas = 1_000;
/** Each of these fields erases or replaces a disk, or cannot be undone by a rollback. */
const diskRequests = ['ephemeral', 'hold', 'moveToPool', 'rebuildOnImageUpdate'] as const;

/** Refuses settings with which a rollout could not progress, or which would have no effect. */
export function checkStrategy(spec: InstanceSetSpec): readonly StatusCause[] {
  const { type, maxUnavailable = 1, maxSurge = 0 } = spec.updateStrategy ?? {};
  const malformed = Object.entries({ maxUnavailable, maxSurge })
    .filter(([, value]) =>
      typeof value === 'number' ? value < 0 || value > maxReplicas : !/^(?:100|\d\d?)%$/.test(value),
    )
    .map(([field, value]) =>
      fieldCause.invalid(
        `${path}.${field}`,
        value,
        `must be a number from 0 to ${maxReplicas}, or a percentage up to 100%`,
      ),
    );
  if (malformed.length > 0) return malformed;
  const isNoneDown = isZero(maxUnavailable);
  const hasSurge = !isZero(maxSurge);
  const {
    minReadySeconds = 0,
    progressDeadlineSeconds = defaultDeadlineSeconds,
    volumeClaimTemplates = [],
  } = spec;
  const rules = [
    [
      isNoneDown && !hasSurge,
      `${path}.maxUnavailable`,
      'cannot be 0 without maxSurge, because no instance could be updated',
    ],
    [
      hasSurge && type === 'InPlace',
      `${path}.maxSurge`,
      "is not supported with InPlace, because a temporary instance would lack the others' data; use maxUnavailable",
    ],
    [
      hasSurge && volumeClaimTemplates.length > 0,
      `${path}.maxSurge`,
      'is not supported with volumeClaimTemplates, because a temporary instance would have empty volumes; use maxUnavailable',
    ],
    [
      minReadySeconds >= progressDeadlineSeconds,
      'spec.minReadySeconds',
      `must be less than progressDeadlineSeconds (${progressDeadlineSeconds})`,
    ],
  ] as const;
  return rules
    .filter(([isBroken]) => isBroken)
    .map(([, field, problem]) => fieldCause.forbidden(field, problem));
}

function isZero(value: number | string): boolean {
  return Number.parseInt(`${value}`, 10) === 0;
}

/** Compares with the replicas rather than the stored template: they may have an older one, or no disk yet. */
export function checkInPlaceUpdate(set: InstanceSet, { get, list }: StoreView): readonly StatusCause[] {
  const { namespace = '', uid = '' } = set.metadata;
  const hash = hashTemplate(set);
  const getProfile = (name: string): Profile | undefined => get(profiles, { namespace, name });
  for (const replica of list(instances, namespace)) {
    if (findOwningSet(replica)?.uid !== uid || replica.metadata.deletionTimestamp !== undefined) continue;
    if (readTemplateHash(replica) === hash) continue;
    const { spec } = updateReplica(set, replica);
    const fields = [
      ...listFixedFields(replica, spec, getProfile),
      ...listFirstBootFields(set, replica, spec),
    ];
    const problem = `cannot be changed in place on ${replica.metadata.name}; set ${path}.type to Replace, which erases the root disks`;
    if (fields.length > 0)
      return fields.map(([field, what]) =>
        fieldCause.forbidden(`spec.template.spec.${field}`, `${what} ${problem}`),
      );
  }
  return [];
}

/** cloud-init does not run again on a disk, so the change would reach no replica. An explicit `InPlace` accepts that. */
function listFirstBootFields(
  { spec }: InstanceSet,
  replica: Instance,
  after: InstanceSpec,
): ReturnType<typeof listFixedFields> {
  const isChanged =
    replica.status?.imageDigest !== undefined && !isDeepStrictEqual(replica.spec.cloudInit, after.cloudInit);
  return isChanged && spec.updateStrategy?.type === undefined ? [['cloudInit', 'the first boot']] : [];
}

function listFixedFields(
  { spec: before, status }: Instance,
  after: InstanceSpec,
  getProfile: (name: string) => Profile | undefined,
): readonly (readonly [field: string, what: string])[] {
  const [old, next] = [before, after].map((spec) => {
    const { devices, security } = expandWithExistingProfiles({ spec }, getProfile);
    const pool = devices.values().find(({ disk }) => disk?.path === '/')?.disk?.pool;
    return { pool, idmapSize: security.idmapSize };
  });
  const hasDisk = status?.imageDigest !== undefined;
  const isNew = (field: keyof InstanceSpec): boolean => !isDeepStrictEqual(before[field], after[field]);
  const rules = [
    [instanceType(before) !== instanceType(after), 'type', 'the type'],
    [isNew('from'), 'from', 'the source of the root disk'],
    [hasDisk && isNew('image'), 'image', 'the image'],
    [hasDisk && isNew('architecture'), 'architecture', 'the architecture'],
    // An unknown pool is not a change: it means that a profile is missing, which may come later in the same manifest.
    [
      hasDisk && old?.pool !== undefined && next?.pool !== undefined && old.pool !== next.pool,
      'devices',
      'the pool of the root disk',
    ],
    [hasDisk && old?.idmapSize !== next?.idmapSize, 'security.idmapSize', 'the ID range'],
    ...diskRequests.map(
      (field) => [isNew(field) && (after[field] ?? false) !== false, field, 'this field'] as const,
    ),
  ] as const;
  return rules.filter(([isChanged]) => isChanged).map(([, field, what]) => [field, what]);
}
