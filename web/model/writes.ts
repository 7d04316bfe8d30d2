// A write is plain data, so that the same value is planned, tried and sent.
import type { KubernetesObject } from '../../src/api/meta.ts';
import type { PlanChange } from '../../src/api/plan.ts';
import type { ObjectName, Resource } from '../../src/api/resource.ts';
import { asObject } from '../../src/base/json-object.ts';
import { toMergePatch, type Change } from './changes.ts';

export interface Write<T extends KubernetesObject = KubernetesObject> {
  readonly action: PlanChange['action'];
  readonly resource: Resource<T>;
  /** The new object, or the stored one that is patched or deleted. */
  readonly object: T;
  readonly patch?: object;
  /** The patch is sent only if each of these fields still has its old value. */
  readonly changes?: readonly Change[];
}

export type NewObject<T> = Partial<Omit<T, 'metadata'>> & {
  readonly metadata: Partial<ObjectName> & Partial<KubernetesObject['metadata']>;
};

export function toCreate<T extends KubernetesObject>(resource: Resource<T>, given: NewObject<T>): Write<T> {
  const { apiVersion, kind } = resource;
  const { generateName = '' } = given.metadata;
  // The name is completed here, because a plan and its write must name the same object.
  const name = given.metadata.name ?? generateName + crypto.randomUUID().slice(0, 5);
  const object = { apiVersion, kind, ...given, metadata: { ...given.metadata, name } } as unknown as T; // the API checks it
  return { action: 'Create', resource, object };
}

export function toPatch<T extends KubernetesObject>(
  resource: Resource<T>,
  object: T,
  patch: object,
): Write<T> {
  return { action: 'Patch', resource, object, patch };
}

export function toChange<T extends KubernetesObject>(
  resource: Resource<T>,
  object: T,
  changes: readonly Change[],
): Write<T> {
  return { ...toPatch(resource, object, toMergePatch(changes)), changes };
}

export function toApply<T extends KubernetesObject>(resource: Resource<T>, object: T): Write<T> {
  return { action: 'Apply', resource, object };
}

export function toDelete<T extends KubernetesObject>(resource: Resource<T>, object: T): Write<T> {
  return { action: 'Delete', resource, object };
}

export function toPlanChange({ action, resource: { apiVersion, kind }, object, patch }: Write): PlanChange {
  if (action === 'Apply' || action === 'Create') return { action, object };
  const { name, namespace } = object.metadata;
  const { annotations, ...changed } = asObject(asObject(patch)['metadata']);
  // A plan takes no null in place of the whole map.
  const removed = Object.fromEntries(
    Object.keys(object.metadata.annotations ?? {}).map((key) => [key, null]),
  );
  const metadata = {
    ...changed,
    ...(annotations !== undefined && { annotations: annotations ?? removed }),
    name,
    ...(namespace && { namespace }),
  };
  return {
    action,
    object: { ...patch, apiVersion, kind, metadata: metadata as KubernetesObject['metadata'] },
  }; // a patch has nulls
}
