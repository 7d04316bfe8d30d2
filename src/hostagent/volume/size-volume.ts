import { parseBytes } from '../../api/formats/quantity.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { mebibyte } from '../../base/sizes.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import type { VolumeSpec } from '../storage/driver.ts';
import { fileSystemSizeForDiskFile, type DiskSpace } from '../storage/file-system-size-for-disk-file.ts';

/** Returns a block volume's size, rounded up to whole MiB. */
export function diskBytesOf({ contentType, size = '0' }: StorageVolume['spec']): number | undefined {
  return contentType === 'block' ? Math.max(1, Math.ceil(parseBytes(size) / mebibyte)) * mebibyte : undefined;
}

function volumeSizeOf(spec: StorageVolume['spec']): number | undefined {
  const diskBytes = diskBytesOf(spec);
  if (diskBytes !== undefined) return fileSystemSizeForDiskFile({ diskBytes });
  return spec.size === undefined ? undefined : parseBytes(spec.size);
}

/** See `VolumeSpec.sizeBytes` and `VolumeSpec.disk`. */
export function volumeShapeOf(spec: StorageVolume['spec']): Pick<VolumeSpec, 'disk' | 'sizeBytes'> {
  const diskBytes = diskBytesOf(spec);
  return { sizeBytes: volumeSizeOf(spec), ...(diskBytes === undefined ? {} : { disk: { diskBytes } }) };
}

// The size limit of an ISO volume, which has none in its spec. The largest installers are half this size.
const maxIsoBytes = 16 * 1024 ** 3;

/** Returns how much an image may unpack into the volume. */
export function contentSizeOf({ contentType, size }: StorageVolume['spec']): DiskSpace | undefined {
  if (contentType === 'iso') return { diskBytes: maxIsoBytes };
  return size === undefined ? undefined : { diskBytes: parseBytes(size) };
}

/** Sets a file system volume's size limit, or grows a block volume's disk. */
export function sizeVolume(
  disks: Pick<InstanceDisks, 'grow' | 'limit'>,
  pool: string,
  id: string,
  { spec }: StorageVolume,
  signal: AbortSignal,
): Promise<void> {
  const diskBytes = diskBytesOf(spec);
  if (diskBytes !== undefined) return disks.grow(pool, id, diskBytes, signal);
  return disks.limit(pool, id, volumeSizeOf(spec), signal);
}
