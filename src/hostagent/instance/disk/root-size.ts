import { machineDefaults } from '../../../api/instance/machines.ts';
import { spaceForDisk, type DiskSpace } from '../../storage/space-for-disk.ts';
import type { InstanceParts } from '../spec/resolve-instance.ts';

/** Returns the space that a VM needs, including its memory, which may be saved beside its disk. Undefined for a container. */
export function spaceOf({ machine, limits }: InstanceParts): DiskSpace | undefined {
  if (machine === undefined) return undefined;
  const { diskBytes = machineDefaults.diskBytes, memoryBytes = machineDefaults.memoryBytes } = limits;
  return { diskBytes, spareBytes: memoryBytes };
}

/** See `VolumeSpec.sizeBytes`. */
export function rootSizeOf(parts: InstanceParts): number | undefined {
  const capacity = spaceOf(parts);
  return capacity === undefined ? parts.rootBytes : spaceForDisk(capacity);
}

/** Undefined unless the spec or a profile sets a size. */
export function explicitSizeOf(parts: InstanceParts): DiskSpace | undefined {
  if (parts.rootBytes !== undefined) return { diskBytes: parts.rootBytes };
  return parts.limits.diskBytes === undefined ? undefined : spaceOf(parts);
}
