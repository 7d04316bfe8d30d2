import { HostError } from '../../exec/host-error.ts';
import type { RuntimeSpec } from '../driver.ts';

/** Describes the devices whose state is neither in the VM's memory nor in its volume. */
export function listHostBoundDevices({ devices }: Pick<RuntimeSpec, 'devices'>): readonly string[] {
  return devices.flatMap((device) => {
    if (device.type === 'drive') return [`the disk ${device.name}`];
    if (device.type === 'directory') return [`the shared directory at ${device.path}`];
    if (device.type === 'pci') return [`the PCI device ${device.address}`];
    return device.type === 'node' ? [`the device ${device.source}`] : [];
  });
}

/** Throws if the VM has such devices, because a guest that resumed later or elsewhere would hold stale state about them. */
export function refuseHostBoundDevices(spec: Pick<RuntimeSpec, 'devices'>, doing: string): void {
  const ties = listHostBoundDevices(spec);
  if (ties.length > 0)
    throw new HostError(
      'NotSupported',
      `${doing}: ${ties.join(', ')} cannot be saved with its memory state; detach that first, or omit the memory state`,
    );
}

/** Drops `keepsMemory` if such devices exist. For stops that cannot be refused: forced, evacuation or host shutdown. */
export function statelessIfHostBound(spec: RuntimeSpec, runsWith = spec): RuntimeSpec {
  const { keepsMemory: _keeps, ...plain } = spec;
  return [spec, runsWith].flatMap(listHostBoundDevices).length === 0 ? spec : plain;
}
