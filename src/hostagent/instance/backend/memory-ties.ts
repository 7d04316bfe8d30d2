import { HostError } from '../../exec/host-error.ts';
import type { InstanceSpec } from '../driver.ts';

/** Devices whose state is neither in the machine's memory nor in its volume, in words. */
export function listTies({ devices }: Pick<InstanceSpec, 'devices'>): readonly string[] {
  return devices.flatMap((device) => {
    if (device.type === 'drive') return [`the disk ${device.name}`];
    if (device.type === 'directory') return [`the shared directory at ${device.path}`];
    if (device.type === 'pci') return [`the PCI device ${device.address}`];
    return device.type === 'node' ? [`the device ${device.source}`] : [];
  });
}

/** A guest that went on later or elsewhere would remember things of them that are no longer so. */
export function refuseTies(spec: Pick<InstanceSpec, 'devices'>, doing: string): void {
  const ties = listTies(spec);
  if (ties.length > 0)
    throw new HostError(
      'NotSupported',
      `${doing}: ${ties.join(', ')} cannot be saved with its memory state; detach that first, or omit the memory state`,
    );
}

/** For a stop that cannot be refused: it is forced, or the member is evacuated or shuts down. */
export function withoutTiedMemory(spec: InstanceSpec, runsWith = spec): InstanceSpec {
  const { keepsMemory: _keeps, ...plain } = spec;
  return [spec, runsWith].flatMap(listTies).length === 0 ? spec : plain;
}
