import { findCondition } from '../../api/conditions.ts';
import type { InstanceDeviceDisk } from '../../api/generated/instance.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import type { DeviceProblem, DriveSpec, ResolvedDisk, ResolvedVmDevice } from './driver.ts';

/** Resolves a disk device that refers to a volume on this member. */
export function resolveVolume(
  id: string,
  { path = '', readOnly, volume: name = '' }: InstanceDeviceDisk,
  volume: StorageVolume | undefined,
  device = name,
): ResolvedDisk | ResolvedVmDevice | (DeviceProblem & { readonly kind: 'blocked' }) {
  const base = volume?.status?.path;
  const ready = findCondition(volume?.status, 'Ready');
  if (base === undefined || ready?.status !== 'True') {
    const why = ready?.status === 'False' ? `: ${ready.message}` : '';
    const message = `volume ${name} is not ready on this member${why}`;
    return { kind: 'blocked', reason: 'VolumeNotReady', message };
  }
  if (volume !== undefined && path === '') return resolveDrive({ id, name: device, base }, volume, readOnly);
  const access = readOnly === true ? ({ isReadOnly: true } as const) : {};
  // The volume's files are stored with the IDs that the instance sees, so the mount must be idmapped.
  return {
    type: 'disk',
    spec: { type: 'directory', id, path, base, source: '.', isShifted: true, ...access },
  };
}

function resolveDrive(
  place: Pick<DriveSpec, 'base' | 'id' | 'name'>,
  { spec: { contentType, shared = false }, status }: StorageVolume,
  readOnly = false,
): ResolvedVmDevice {
  const medium = contentType === 'iso' ? 'iso' : 'block';
  const size = status?.diskBytes === undefined ? {} : { sizeBytes: status.diskBytes };
  const access = { isReadOnly: readOnly || medium === 'iso', isShared: shared };
  return { type: 'machine', spec: { type: 'drive', medium, ...place, ...access, ...size } };
}

/** Returns a problem if the volume's content type does not fit the disk device or the instance type. */
export function findVolumeMisuse(
  { path }: InstanceDeviceDisk,
  volume: StorageVolume | undefined,
  isMachine: boolean,
): DeviceProblem | undefined {
  if (volume === undefined) return undefined;
  const { contentType = 'filesystem' } = volume.spec;
  const refuse = (rule: string): DeviceProblem => ({
    reason: 'WrongContentType',
    message: `volume ${volume.metadata.name} has the content type ${contentType}: ${rule}`,
  });
  if (contentType === 'filesystem')
    return path === undefined ? refuse('its disk device needs a path') : undefined;
  if (!isMachine) return refuse('only a virtual machine can use it');
  return path === undefined ? undefined : refuse('the guest mounts it, so its disk device has no path');
}
