// The one rule for what a deletion waits for: the references that are declared with `deletion: block`.
import { instanceProfiles, memberSettings } from '../defaults.ts';
import type { InstanceSet } from '../generated/instance-set.ts';
import type { Instance } from '../generated/instance.ts';
import type { Member } from '../generated/member.ts';
import type { KubernetesObject } from '../meta.ts';
import { findReferences, type ReferenceTarget } from './find-references.ts';
import type { ReferenceField } from './reference-field.ts';

export function isBlocking({ deletion }: ReferenceField): boolean {
  return deletion === 'block';
}

/** Returns the objects whose deletion waits for this one. */
export function listHeld(user: KubernetesObject): readonly ReferenceTarget[] {
  return findReferences(withDefaultReferences(user), isBlocking).flatMap(({ targets }) => targets);
}

/** Returns the object with the references that it has by omitting a field: the default profile, and the default group. */
export function withDefaultReferences(object: KubernetesObject): KubernetesObject {
  const withProfiles = (spec: Instance['spec']) => ({ ...spec, profiles: [...instanceProfiles(spec)] });
  const withSpec = (spec: object): KubernetesObject & { spec: object } => ({ ...object, spec });
  if (object.kind === 'Instance') return withSpec(withProfiles((object as Instance).spec)); // its kind was checked
  if (object.kind === 'InstanceSet') {
    const { spec } = object as InstanceSet; // its kind was checked
    return withSpec({ ...spec, template: { ...spec.template, spec: withProfiles(spec.template.spec) } });
  }
  if (object.kind !== 'Member') return object;
  const { spec } = object as Member; // its kind was checked
  return withSpec({ ...spec, groups: memberSettings(spec).groups });
}
