// A rename or a restore creates a new object with a new UID, and a name can be reused. An identity is the first UID.
import type { KubernetesObject, ObjectMeta } from './meta.ts';

const identityAnnotation = 'muster.dev/identity';

/** The annotation counts only under the name that it was written for, so that a copied manifest does not share it. */
export function identityOf({ annotations, name, uid = '' }: ObjectMeta): string {
  const [, owner, identity = ''] =
    /^(.+)\/([\w-]{1,64})$/.exec(annotations?.[identityAnnotation] ?? '') ?? [];
  return owner === name ? identity : uid;
}

/** Returns the annotation with which the object of this name continues the former one. */
export function buildIdentityAnnotation(name: string, former: ObjectMeta): Record<string, string> {
  return { [identityAnnotation]: `${name}/${identityOf(former)}` };
}

export function findByIdentity<T extends KubernetesObject>(
  all: readonly T[],
  identity: string | undefined,
): T | undefined {
  return all.find(({ metadata }) => identityOf(metadata) === identity);
}

/** What a backup or a trash item has recorded of an object. One of an earlier release has no identity. */
export interface RecordedIdentity {
  readonly name: string;
  readonly identity?: string | undefined;
}

/**
 * How a record relates to the object that has this name now, among the present ones of its kind and namespace.
 * `namesake`: it is of a deleted object of that name, which a user may mean after Git or a set has recreated it.
 */
export function matchRecordedIdentity(
  record: RecordedIdentity,
  name: string,
  present: readonly KubernetesObject[],
): 'namesake' | 'own' | undefined {
  if (record.identity === undefined || present.every(({ metadata }) => metadata.name !== name))
    return record.name === name ? 'own' : undefined;
  const owner = findByIdentity(present, record.identity);
  if (owner !== undefined) return owner.metadata.name === name ? 'own' : undefined;
  return record.name === name ? 'namesake' : undefined;
}
