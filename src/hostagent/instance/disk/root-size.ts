import { machineDefaults } from '../../../api/instance/machines.ts';
import { roomForDisk, type DiskRoom } from '../../storage/room-for-disk.ts';
import type { InstanceParts } from '../spec/resolve-instance.ts';

/** Of a virtual machine, whose memory may be saved beside its disk. */
export function roomOf({ machine, limits }: InstanceParts): DiskRoom | undefined {
  if (machine === undefined) return undefined;
  const { diskBytes = machineDefaults.diskBytes, memoryBytes = machineDefaults.memoryBytes } = limits;
  return { diskBytes, spareBytes: memoryBytes };
}

/** See `VolumeSpec.sizeBytes`. */
export function rootSizeOf(parts: InstanceParts): number | undefined {
  const room = roomOf(parts);
  return room === undefined ? parts.rootBytes : roomForDisk(room);
}

/** Undefined unless the spec or a profile sets a size. */
export function explicitSizeOf(parts: InstanceParts): DiskRoom | undefined {
  if (parts.rootBytes !== undefined) return { diskBytes: parts.rootBytes };
  return parts.limits.diskBytes === undefined ? undefined : roomOf(parts);
}
