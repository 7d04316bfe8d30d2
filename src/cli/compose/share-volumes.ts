import type { InstanceSet } from '../../api/generated/instance-set.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { instances, instanceSets, storageVolumes } from '../../api/generated/resources.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { listWrittenVolumes } from '../../api/storage/volume-writers.ts';

/** A file that mounts a volume in several services, or in the replicas of one, has declared it as shared. */
export function declareSharedVolumes<T extends KubernetesObject>(objects: readonly T[]): readonly T[] {
  const written = objects.flatMap(listWritesOf);
  return objects.map((one) => {
    const isShared = written.indexOf(one.metadata.name) !== written.lastIndexOf(one.metadata.name);
    if (one.kind !== storageVolumes.kind || !isShared) return one;
    return { ...one, spec: { ...(one as KubernetesObject as StorageVolume).spec, shared: true } }; // its kind was checked
  });
}

function listWritesOf(object: KubernetesObject): readonly string[] {
  if (object.kind === instances.kind) return listWrittenVolumes((object as Instance).spec, () => undefined); // its kind was checked
  if (object.kind !== instanceSets.kind) return [];
  const names = listWrittenVolumes((object as InstanceSet).spec.template.spec, () => undefined); // its kind was checked
  return [...names, ...names];
}
