import type { InstanceSpec } from '../../api/generated/instance.ts';
import { listDeviceFaults } from '../../api/instance/list-device-faults.ts';
import { listUnknownLxcKeys } from '../../api/instance/raw-lines.ts';
import type { AdaptedSpec } from './adapt-spec.ts';

/**
 * Leaves out the devices and LXC keys that can never work. An earlier release may have exported them, and admission cannot
 * tell that from a file that was written by hand, so the disk could not be imported otherwise.
 */
export function dropFaultySettings(adapted: AdaptedSpec): AdaptedSpec {
  return dropUnknownLxcKeys(dropFaultyDevices(adapted));
}

function dropFaultyDevices({ spec, notes }: AdaptedSpec): AdaptedSpec {
  const devices: NonNullable<InstanceSpec['devices']> = {};
  const dropped: string[] = [];
  for (const [name, device] of Object.entries(spec.devices ?? {})) {
    const [fault] = listDeviceFaults({ ...devices, [name]: device }, spec.type === 'virtual-machine');
    if (fault === undefined) devices[name] = device;
    else dropped.push(`device ${JSON.stringify(name)} is left out: ${fault.problem}`);
  }
  return dropped.length === 0
    ? { spec, notes }
    : { spec: { ...spec, devices }, notes: [...notes, ...dropped] };
}

function dropUnknownLxcKeys({ spec, notes }: AdaptedSpec): AdaptedSpec {
  const unknown = listUnknownLxcKeys(spec.raw?.lxc);
  if (unknown.length === 0) return { spec, notes };
  const lines = (spec.raw?.lxc ?? '').split('\n').filter((line) => listUnknownLxcKeys(line).length === 0);
  return {
    spec: { ...spec, raw: { ...spec.raw, lxc: lines.join('\n') } },
    notes: [...notes, ...unknown.map((key) => `${key} is left out of spec.raw.lxc: LXC has no such key`)],
  };
}
