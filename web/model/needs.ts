import type { Instance } from '../../src/api/generated/instance.ts';
import type { Profile } from '../../src/api/generated/profile.ts';
import * as kinds from '../../src/api/generated/resources.ts';
import { expandWithExistingProfiles } from '../../src/api/instance/expand-instance.ts';
import { musterApiVersion, type KubernetesObject } from '../../src/api/meta.ts';
import { findReferences, resourceOfKind } from '../../src/api/references/find-references.ts';
import type { ReferenceField } from '../../src/api/references/reference-field.ts';
import { withInheritedReferences } from '../../src/api/references/with-inherited-references.ts';
import { isJsonObject, valueAt } from '../../src/base/json-object.ts';
import { findKnownResource, identify, refer, type AnyResource, type Reference } from './kinds.ts';

type Named = readonly [AnyResource, unknown];

/** Returns an object's dependencies, including its owners, without duplicates. */
export function listNeeds(
  object: KubernetesObject,
  getProfile: (name: string) => Profile | undefined,
): readonly Reference[] {
  const { apiVersion, metadata } = object;
  const owners = (metadata.ownerReferences ?? []).flatMap((owner): readonly Named[] => {
    const resource = findKnownResource(owner);
    return resource === undefined ? [] : [[resource, owner.name]];
  });
  const own: readonly Named[] =
    apiVersion === musterApiVersion ? [...listDeclared(object, getProfile), ...listLateMembers(object)] : [];
  const references = [...own, ...owners].flatMap(([resource, name]) =>
    typeof name === 'string' && name !== '' ? [refer(resource, name, metadata.namespace)] : [],
  );
  return [...new Map(references.map((one) => [identify(one), one])).values()];
}

/** Leaves out Secrets and ConfigMaps, which the page does not load for this, and what is not certain to be of one kind. */
export function isShownNeed({ deletion, kinds: [kind = '', other], namespace }: ReferenceField): boolean {
  return (
    deletion !== undefined &&
    (other ?? namespace) === undefined &&
    resourceOfKind(kind).apiVersion === musterApiVersion
  );
}

function listDeclared(
  object: KubernetesObject,
  getProfile: (name: string) => Profile | undefined,
): readonly Named[] {
  const instance = object.kind === 'Instance' ? (object as Instance) : undefined; // `kind` was checked
  const whole =
    instance && withInheritedReferences(instance, expandWithExistingProfiles(instance, getProfile).devices);
  // Its member comes first, as the most likely cause of a problem.
  return ['status', 'spec']
    .flatMap((part) =>
      findReferences(whole ?? object, (field) => field.path[0] === part && isShownNeed(field)),
    )
    .flatMap(({ targets }) => targets.map(({ kind, name }): Named => [resourceOfKind(kind), name]));
}

/** An image, a pool or a network depends on the members where it is not ready yet. */
function listLateMembers(object: KubernetesObject): readonly Named[] {
  const parts = object.kind === 'ClusterLink' ? [] : valueAt(object, ['status', 'members']);
  return (Array.isArray(parts) ? parts : [])
    .filter(isJsonObject)
    .filter(({ state }) => state !== 'Ready' && state !== 'Created')
    .map(({ name }) => [kinds.members, name]);
}
