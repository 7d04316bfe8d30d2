// What a restore does about a reference whose target is missing, as the schemas declare it.
import { isMemberInGroups } from '../../api/access/restriction.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import {
  findReferences,
  type FoundReference,
  mapReferences,
  type ReferenceTarget,
  type Referrer,
} from '../../api/references/find-references.ts';
import type { RestorePlanFacts } from './restore-plan.ts';

export type ReferenceExists = (target: ReferenceTarget) => boolean;

/** `available` are the objects of the target namespace, and the networks. A group without members counts as missing. */
export function indexReferenceTargets(
  { members }: Pick<RestorePlanFacts, 'members'>,
  available: readonly KubernetesObject[],
): ReferenceExists {
  return ({ kind, name }) =>
    kind === 'ClusterGroup'
      ? members.some((member) => isMemberInGroups(member, [name]))
      : [members, available].some((all) =>
          all.some((one) => one.kind === kind && one.metadata.name === name),
        );
}

/** Removes the references that the object can do without, and notes these and the others that it should have. */
export function dropDanglingReferences<T extends Referrer>(
  object: T,
  exists: ReferenceExists,
): { readonly object: T; readonly notes: readonly string[] } {
  const notes: string[] = [];
  const adapted = mapReferences(
    object,
    ({ restore }) => restore === 'drop' || restore === 'note',
    (reference, name) => {
      if (!isMissing(reference, exists)) return name;
      const { kinds, path, restore } = reference.field;
      const field = path.filter((word) => word !== '*').join('.');
      notes.push(
        `${field} ${restore === 'drop' ? 'no longer names' : 'names'} ${kinds.join(' or ')} ${name}, which is missing here`,
      );
      return restore === 'drop' ? undefined : name;
    },
  );
  return { object: adapted, notes };
}

/** Returns the missing objects without which it cannot be restored. */
export function listMissingDependencies(object: Referrer, exists: ReferenceExists): readonly string[] {
  const missing = findReferences(object, ({ restore }) => restore === 'require').filter((one) =>
    isMissing(one, exists),
  );
  return [...new Set(missing.flatMap(({ targets }) => targets.map(({ kind, name }) => `${kind} ${name}`)))];
}

function isMissing({ isOptional, targets }: FoundReference, exists: ReferenceExists): boolean {
  return !isOptional && !targets.some(exists);
}
