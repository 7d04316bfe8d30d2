import type { InstanceStatus } from '../api/generated/instance.ts';
import { images, instances, storageVolumes } from '../api/generated/resources.ts';
import type { KubernetesObject } from '../api/meta.ts';
import type { Resource } from '../api/resource.ts';
import type { ClusterReader } from '../runtime/cluster-api.ts';
import type { BackupSubject } from './backup-index.ts';

/** The fields that instances and volumes share. An image has only the conditions. */
export interface SubjectObject extends KubernetesObject {
  readonly status?: Pick<InstanceStatus, 'conditions' | 'member'> | undefined;
}

const subjectResources: Readonly<Record<BackupSubject['kind'], Resource<SubjectObject>>> = {
  Image: images,
  Instance: instances,
  StorageVolume: storageVolumes,
};

export function getSubject(
  clusterApi: Pick<ClusterReader, 'get'>,
  { kind, namespace, name }: Omit<BackupSubject, 'uid'>,
  signal: AbortSignal,
): Promise<SubjectObject | undefined> {
  return clusterApi.get(subjectResources[kind], { namespace, name }, signal);
}
