import type { InstanceStatusAssignedAddress } from '../../../api/generated/instance.ts';
import { formatHeldAddress } from '../../../api/instance/is-address-refused.ts';
import { formatTimestamp } from '../../../api/formats/timestamp.ts';
import type { NicDriver } from '../../device/nic-driver.ts';
import type { Pass } from '../pass.ts';

/** Returns `status.assignedAddresses`. They come from the host's records, because a guest can claim any address. */
export async function readAssignedAddresses(
  nicDriver: Pick<NicDriver, 'listAssigned'>,
  { resolution, stored }: Pick<Pass, 'resolution' | 'stored'>,
  nowMs: number,
): Promise<InstanceStatusAssignedAddress[] | undefined> {
  const known = stored.status?.assignedAddresses;
  // The NICs keep their addresses while the spec cannot be resolved.
  if (resolution.kind !== 'resolved') return known;
  const assigned: InstanceStatusAssignedAddress[] = [];
  for (const nic of resolution.parts.devices.filter((device) => device.type === 'nic'))
    for (const ip of await nicDriver.listAssigned(nic)) {
      const address = formatHeldAddress(nic.network.metadata.name, ip);
      assigned.push(
        known?.find((one) => one.address === address) ?? { address, since: formatTimestamp(nowMs) },
      );
    }
  return assigned.length === 0 ? undefined : assigned;
}
