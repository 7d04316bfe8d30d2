import type { Instance, InstanceDevice, InstanceSpec } from '../../api/generated/instance.ts';
import type { EvacuationMode } from '../../api/placement/evacuation.ts';
import type { Devices } from '../instance/devices.ts';

/** Returns why an instance must not be moved automatically, or undefined if it may be. */
export function findAutoMoveBlocker(
  { spec }: Instance,
  mode: EvacuationMode,
  devices: Devices,
): string | undefined {
  if (isStopMode(mode)) return `its evacuation mode is ${mode}`;
  const local = mode === 'auto' ? [...devices].find(([, device]) => !isPortable(device, spec)) : undefined;
  return local && `its device ${local[0]} is local to the member`;
}

export function isStopMode(mode: EvacuationMode | undefined): boolean {
  return mode === 'stop' || mode === 'force-stop' || mode === 'stateful-stop';
}

/**
 * Whether a device works on another member. A directory, port or host NIC there is a different one, even with the same
 * name. Volumes are checked by placement.
 */
function isPortable({ type, disk }: InstanceDevice, spec: InstanceSpec): boolean {
  // A VM's TPM state is in its volume, and moves with it.
  if (type === 'tpm') return spec.type === 'virtual-machine';
  return type === 'nic' || disk?.path === '/' || disk?.source === 'tmpfs:' || disk?.volume !== undefined;
}
