import { vmDefaults } from '../../../api/instance/machines.ts';
import { fileSystemSizeForDiskFile, type DiskSpace } from '../../storage/file-system-size-for-disk-file.ts';
import type { InstanceParts } from '../spec/resolve-instance.ts';

/** Returns the space that a VM needs, including its memory, which may be saved beside its disk. Undefined for a container. */
export function requiredVmSpaceOf({ machine, limits }: InstanceParts): DiskSpace | undefined {
  if (machine === undefined) return undefined;
  const { diskBytes = vmDefaults.diskBytes, memoryBytes = vmDefaults.memoryBytes } = limits;
  return { diskBytes, spareBytes: memoryBytes };
}

/** See `VolumeSpec.sizeBytes`. */
export function rootSizeOf(parts: InstanceParts): number | undefined {
  const capacity = requiredVmSpaceOf(parts);
  return capacity === undefined ? parts.rootBytes : fileSystemSizeForDiskFile(capacity);
}

/** Undefined unless the spec or a profile sets a size. */
export function explicitSizeOf(parts: InstanceParts): DiskSpace | undefined {
  if (parts.rootBytes !== undefined) return { diskBytes: parts.rootBytes };
  return parts.limits.diskBytes === undefined ? undefined : requiredVmSpaceOf(parts);
}
