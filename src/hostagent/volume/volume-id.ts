import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { formatKey } from '../../api/resource.ts';
import { uidOf } from '../agent-tools.ts';
import { storageVolumeName, volumeName } from '../instance/names.ts';

/** Returns the volume's name in its pool, which is also the name of its record. */
export function volumeIdOf(volume: StorageVolume): string {
  const { name, namespace = 'default' } = volume.metadata;
  return volumeName(storageVolumeName(namespace, name), uidOf(volume));
}

export function keyOfVolumeId(id: string): string {
  const [, namespace = '', name = ''] = id.split('_');
  return formatKey({ namespace, name });
}
