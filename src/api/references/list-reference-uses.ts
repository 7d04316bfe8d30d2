import { instanceProfiles } from '../defaults.ts';
import type { InstanceSet } from '../generated/instance-set.ts';
import type { Instance, InstanceSpec } from '../generated/instance.ts';
import type { Profile } from '../generated/profile.ts';
import { listReferences } from '../instance/inputs.ts';
import { findForbiddenProfileRef } from '../instance/withheld-profile.ts';
import type { KubernetesObject } from '../meta.ts';
import { findReferences, type ReferenceTarget } from './find-references.ts';
import type { ReferenceField } from './reference-field.ts';

/** An access to another object that a spec gives to those who control it. */
export interface ReferenceUse extends ReferenceTarget {
  readonly right: Exclude<NonNullable<ReferenceField['right']>, 'restriction'>;
  /** What more of the target is used than by another reference to it: a key, or write access. */
  readonly extent?: string;
}

/** Lists the uses that the object's references declare, including those of its profiles. */
export function listReferenceUses(
  object: KubernetesObject,
  getProfile: (name: string) => Profile | undefined,
): readonly ReferenceUse[] {
  const spec = findInstanceSpec(object);
  const named = spec === undefined || object.kind === 'Profile' ? [] : instanceProfiles(spec);
  // Skip a profile that is withheld from the object: its references have not been checked, and must not count as allowed.
  const inherited = named
    .flatMap((name) => getProfile(name) ?? [])
    .filter((profile) => findForbiddenProfileRef(object as Instance, profile) === undefined); // or a set, with the same status field
  return [object, ...inherited].flatMap(listOwnUses);
}

function listOwnUses(object: KubernetesObject): readonly ReferenceUse[] {
  const spec = findInstanceSpec(object) ?? {};
  const extents = Map.groupBy(listExtents(spec), ({ kind, name }) => `${kind}/${name}`);
  return findReferences(object, ({ right }) => right !== undefined).flatMap(
    ({ field: { right }, targets }) => {
      if (right === undefined || right === 'restriction') return [];
      // An instance gets the default profile also without naming it.
      const chosen = targets.filter(
        ({ kind, name }) => kind !== 'Profile' || !instanceProfiles({}).includes(name),
      );
      return chosen.flatMap((target) => {
        const key = `${target.kind}/${target.name}`;
        const own = extents.get(key) ?? [];
        extents.delete(key);
        return [{ ...target, right }, ...own.map(({ extent }) => ({ ...target, right, extent }))];
      });
    },
  );
}

function listExtents(spec: InstanceSpec): readonly Readonly<Record<'extent' | 'kind' | 'name', string>>[] {
  return [
    ...listReferences(spec).map(({ kind, name, key }) => ({
      kind,
      name,
      extent: key === undefined ? 'all keys' : `key ${key}`,
    })),
    ...Object.values(spec.devices ?? {}).flatMap(({ type, disk }) =>
      type === 'disk' && disk?.volume !== undefined && disk.readOnly !== true
        ? { kind: 'StorageVolume', name: disk.volume, extent: 'write access' }
        : [],
    ),
  ];
}

/** A profile's spec is a part of an instance's. */
function findInstanceSpec(object: KubernetesObject): InstanceSpec | undefined {
  if (object.kind === 'InstanceSet') return (object as InstanceSet).spec.template.spec; // its kind was checked
  return ['Instance', 'Profile'].includes(object.kind) ? (object as Instance).spec : undefined; // its kind was checked
}
