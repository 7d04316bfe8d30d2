import type { NicSpec } from '../../../device/driver.ts';
import type { RuntimeSpec } from '../../driver.ts';
import type { NicPciSlots } from '../machine-shape.ts';
import { countQueues } from './version.ts';

// With four PCIe ports before it, the first NIC is named enp5s0, which is the name that LXD's images configure.
export const fixedPciePorts = 4;

/** How the host serves the NICs of a VM. */
export interface TapSettings {
  readonly queues: number;
  readonly hasVhost: boolean;
}

export function buildNicDevice(
  spec: Pick<RuntimeSpec, 'machine'>,
  { id, hwaddr, mtu }: NicSpec,
  slots: NicPciSlots,
): object {
  const bus = `port${fixedPciePorts + slots.indexOf(id)}`;
  const queues = countQueues(spec);
  return {
    driver: 'virtio-net-pci',
    id,
    netdev: id,
    mac: hwaddr,
    bus,
    romfile: '',
    host_mtu: mtu,
    // Two vectors for each pair of queues, one for control and one for the configuration.
    // vhost-net resets queues only since Linux 6.2, so that feature would differ between members.
    ...(queues > 1 && { mq: true, vectors: 2 * queues + 2, queue_reset: false }),
  };
}

/** Returns the options with which muster-vm opens taps with these settings. */
export function listTapOptions({ queues, hasVhost }: TapSettings): readonly string[] {
  return [...(queues > 1 ? [`--queues=${queues}`] : []), ...(hasVhost ? ['--vhost'] : [])];
}

/** A tap has one descriptor per queue, followed by as many vhost-net descriptors. */
export function countFileDescriptors({ queues, hasVhost }: TapSettings): number {
  return hasVhost ? 2 * queues : queues;
}

/** The arguments of a netdev, given the numbers or names of its descriptors. */
export function buildTapNetdev(
  id: string,
  { queues, hasVhost }: TapSettings,
  descriptors: readonly (number | string)[],
): Readonly<Record<string, boolean | string>> {
  const plural = queues > 1 ? 's' : '';
  return {
    id,
    [`fd${plural}`]: descriptors.slice(0, queues).join(':'),
    ...(hasVhost && { vhost: true, [`vhostfd${plural}`]: descriptors.slice(queues).join(':') }),
  };
}
