import { isDeepStrictEqual } from 'node:util';
import { admissionPolicies, admissionPolicyBindings } from '../../api/access/admission-policy.ts';
import { namespaces } from '../../api/builtin.ts';
import { describeMissingLevel } from '../../api/cluster/feature-level.ts';
import {
  backupRestores,
  backupSchedules,
  clusterLinks,
  clusters,
  gitRepositories,
  instances,
  instanceSets,
  members,
  operations,
  placementGroups,
  profiles,
  restrictions,
  snapshots,
  storagePools,
  storageVolumes,
  trashItems,
} from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { clusterName } from '../../api/names.ts';
import type { Resource } from '../../api/resource.ts';
import { skipTrashAnnotation } from '../../api/storage/trash.ts';
import { valueAt } from '../../base/json-object.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { viewStore } from './store-view.ts';

/** A field's name; `*` for each entry of a map or list; or, as the last step, a pattern of the value or of a map's keys. */
type PathStep = RegExp | string;
/** Without a path, the whole kind is new. */
type GatedField = readonly [level: number, Resource<KubernetesObject>, ...path: PathStep[]];

/** The fields that a member of an earlier release would store but ignore, which would lose data or bypass a limit. */
export const gatedFields: readonly GatedField[] = [
  [6, trashItems, 'spec', 'reason', /^(Healed|Stray|Swapped)$/],
  [6, backupSchedules, 'spec', 'lockDays'],
  [6, backupSchedules, 'status', 'lockedUntil'],
  [6, backupSchedules, 'status', 'versionList'],
  [6, storagePools, 'spec', 'members', '*', 'size'],
  [6, members, 'spec', 'roles', '*', /^witness$/],
  [6, members, 'status', 'follows'],
  [6, instances, 'status', 'swap'],
  [6, storageVolumes, 'status', 'swap'],
  [6, storageVolumes, 'status', 'setBackEpoch'],
  [6, snapshots, 'spec', 'withVolumes', /^true$/],
  [6, snapshots, 'spec', 'partOf'],
  [6, snapshots, 'spec', 'capture', 'volumes'],
  [6, operations, 'spec', 'withVolumes', /^true$/],
  [6, backupRestores, 'spec', 'snapshot'],
  [6, instanceSets, 'spec', 'updateStrategy', 'withVolumes', /^true$/],
  [6, instances, 'spec', 'snapshots', 'withVolumes', /^true$/],
  [6, profiles, 'spec', 'snapshots', 'withVolumes', /^true$/],
  [6, instanceSets, 'spec', 'template', 'spec', 'snapshots', 'withVolumes', /^true$/],
  [7, instances, 'status', 'standby', 'check'],
  [7, instances, 'status', 'byteProgress'],
  [7, instances, 'status', 'move', 'byteProgress'],
  [7, storageVolumes, 'status', 'byteProgress'],
  [7, operations, 'status', 'byteProgress'],
  [7, restrictions, 'spec', 'standby'],
  [7, restrictions, 'spec', 'standbyEverySeconds'],
  [7, operations, 'spec', 'action', /^(Move|Rename)$/],
  [7, operations, 'spec', 'pool'],
  [7, operations, 'spec', 'to', 'keep'],
  [7, operations, 'status', 'formerRoot'],
  [7, gitRepositories, 'spec', 'decryptionSecretName'],
  [7, gitRepositories, 'spec', 'dependsOn'],
  [7, members, 'spec', 'preSharedKeySecret'],
  [7, members, 'status', 'state', /^(Pending|Unreachable)$/],
  [7, clusterLinks, 'spec', 'preSharedKeySecret'],
  [7, instances, 'spec', 'expiresAt'],
  [7, restrictions, 'spec', 'maxLifetimeSeconds'],
  [7, namespaces, 'metadata', 'annotations', skipTrashAnnotation],
  [7, admissionPolicies],
  [7, admissionPolicyBindings],
  [7, placementGroups, 'spec', 'autoRepair'],
];

const noveltiesByPlural = Map.groupBy(
  gatedFields.map(([level, resource, ...path]) => ({ level, resource, path })),
  ({ resource }) => resource.plural,
);

/** Rejects fields that some members do not support yet, or would not after a downgrade. Existing values may be kept or removed. */
export const admitFeatureLevel: AdmissionRule = ({ kind, place, object, stored }, { store }) => {
  const { plural } = kind.served;
  const apiVersion = object?.['apiVersion'];
  // The level never decreases, so a stale value errs on the safe side. A newly created cluster has no level yet.
  const present = viewStore(store).get(clusters, { name: clusterName })?.status?.featureLevel ?? Infinity;
  for (const { level, resource, path } of noveltiesByPlural.get(plural) ?? []) {
    if (present >= level || resource.apiVersion !== apiVersion || !isNew(stored, object, path)) continue;
    const what = path.length === 0 ? `a ${resource.kind}` : describePath(path);
    throw forbiddenWrite(kind, place.name, `${what} ${describeMissingLevel(level, present)}`);
  }
  return undefined;
};

function describePath(path: readonly PathStep[]): string {
  const fields = path.filter((step) => typeof step === 'string');
  return `${fields.length < path.length ? 'this value of ' : ''}${fields.join('.')}`;
}

function isNew(stored: unknown, object: unknown, path: readonly PathStep[]): boolean {
  if (path.length === 0) return stored === undefined;
  const values = listValues(object, path);
  const before = values.length === 0 ? [] : listValues(stored, path);
  return values.some((value) => !before.some((old) => isDeepStrictEqual(old, value)));
}

function listValues(value: unknown, [step, ...rest]: readonly PathStep[]): readonly unknown[] {
  if (value === undefined || value === null) return [];
  if (step === undefined) return [value];
  if (step instanceof RegExp)
    return (
      typeof value === 'object'
        ? Object.keys(value)
        : [typeof value === 'string' ? value : JSON.stringify(value)]
    ).filter((text) => step.test(text));
  const children: readonly unknown[] = step === '*' ? Object.values(value) : [valueAt(value, [step])];
  return children.flatMap((child) => listValues(child, rest));
}
