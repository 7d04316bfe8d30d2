import type { InstanceDevice } from '../../../api/generated/instance.ts';
import type { ExpandedInstance } from '../../../api/instance/expand-instance.ts';
import type { GuestData } from '../driver.ts';

type Keys = Readonly<Record<string, string | undefined>>;

/** Returns the data that a container's guest socket exposes, or undefined if it has no socket. */
export function resolveGuestData({
  config,
  devices,
  isMachine,
  security,
}: ExpandedInstance): GuestData | undefined {
  if (security.guestSocket !== true || isMachine) return undefined;
  return {
    config: Object.fromEntries(Object.entries(config).filter(([key]) => key.startsWith('user.'))),
    devices: Object.fromEntries(
      [...devices].map(([name, device]) => [
        name,
        withoutUnset({ ...device.config, ...describeDevice(device) }),
      ]),
    ),
  };
}

/** Uses LXD's keys, and omits the host's paths and addresses. */
function describeDevice({ type, disk, nic }: InstanceDevice): Keys {
  return {
    type,
    path: disk?.path,
    pool: disk?.pool,
    name: nic?.name,
    network: nic?.network,
    hwaddr: nic?.hwaddr,
  };
}

function withoutUnset(keys: Keys): Readonly<Record<string, string>> {
  return Object.fromEntries(
    Object.entries(keys).filter((entry): entry is [string, string] => entry[1] !== undefined),
  );
}
