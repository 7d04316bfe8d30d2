import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { formatKey } from '../../api/resource.ts';
import { uidOf } from './agent-tools.ts';
import { storageVolumeName, volumeName } from './instance-names.ts';

/** Returns the volume's name in its pool, which is also the name of its record. */
export function volumeIdOf(volume: StorageVolume): string {
  const { name, namespace = 'default' } = volume.metadata;
  return volumeName(storageVolumeName(namespace, name), uidOf(volume));
}

/** Whether the ID names a custom volume, and not a standby copy or a root disk (even one in a namespace called `volume`). */
export function isVolumeId(id: string): boolean {
  return id.startsWith('volume_') && id.split('_').length === 4;
}

export function keyOfVolumeId(id: string): string {
  const [, namespace = '', name = ''] = id.split('_');
  return formatKey({ namespace, name });
}
