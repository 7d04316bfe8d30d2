import { configMaps, limitRanges, namespaces, resourceQuotas, secrets } from '../api/builtin.ts';
import * as ours from '../api/generated/resources.ts';
import type { KubernetesObject } from '../api/meta.ts';
import type { Resource } from '../api/resource.ts';

type Kinds = readonly Resource<KubernetesObject>[];

/** The kinds that instances refer to, in the order of creation. */
export const kindsBeforeDisks: Kinds = [
  ...[namespaces, ours.networkAddressSets, ours.networkACLs, ours.networks],
  ...[configMaps, secrets, ours.profiles, ours.placementGroups],
];

export const kindsWithContent: Kinds = [ours.images, ours.storageVolumes, ours.instances];

/**
 * The kinds that are created after the disks: an InstanceSet would otherwise create empty replicas, and a limit may be newer
 * than the instances that exceed it.
 */
export const kindsAfterDisks: Kinds = [
  ...[ours.instanceSets, ours.disruptionBudgets, ours.networkForwards],
  ...[ours.restrictions, limitRanges, resourceQuotas],
];

export const restoredKinds: Kinds = [...kindsBeforeDisks, ...kindsWithContent, ...kindsAfterDisks];

export function findResource<T extends KubernetesObject>({ kind }: Pick<T, 'kind'> | T): Resource<T> {
  const resource = restoredKinds.find((one) => one.kind === kind);
  if (resource === undefined) throw new Error(`a ${kind} cannot be restored`);
  return resource as Resource<T>; // the resource was found by the object's kind
}

export function selectKind<T extends KubernetesObject>(
  objects: readonly KubernetesObject[],
  { kind }: Resource<T>,
): readonly T[] {
  return objects.filter((one): one is T => one.kind === kind);
}

export function findObject<T extends KubernetesObject>(
  objects: readonly KubernetesObject[],
  resource: Resource<T>,
  name: string | undefined,
): T | undefined {
  return objects.find((one): one is T => one.kind === resource.kind && one.metadata.name === name);
}
