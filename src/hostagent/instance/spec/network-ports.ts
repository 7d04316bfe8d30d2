import { isDeepStrictEqual } from 'node:util';
import type { Instance } from '../../../api/generated/instance.ts';
import type { NetworkPort } from '../../../api/generated/network-port.ts';
import type { Network } from '../../../api/generated/network.ts';
import { expandPresent } from '../../../api/instance/expand-instance.ts';
import { isAddressRefused } from '../../../api/instance/is-address-refused.ts';
import { formatKey } from '../../../api/resource.ts';
import type { InformerChange } from '../../../runtime/informer.ts';
import { buildNetworkHost } from '../../device/nic.ts';
import { withPort } from '../../device/with-port.ts';
import type { NetworkHost } from '../../network/driver.ts';
import type { InstanceDriver } from '../driver.ts';
import type { InstanceInformers } from '../instance-tools.ts';
import type { StrayList } from '../strays/stray-list.ts';
import { shouldRun } from '../../../api/instance/should-run.ts';

/** What DHCP and DNS of a network have to know of the instances on this host, strays that run included. */
export function listNetworkHosts(
  network: Network,
  {
    instances,
    ports,
    profiles,
  }: Pick<InstanceInformers, 'ports' | 'profiles'> & {
    readonly instances: Pick<InstanceInformers['instances'], 'list'>;
  },
  strays: Pick<StrayList, 'listRunning'>,
): readonly NetworkHost[] {
  return [...instances.list(), ...strays.listRunning()].flatMap((instance) => {
    const { namespace = 'default' } = instance.metadata;
    // Also while a profile is missing: what the network takes back has to reach the NIC.
    const { devices } = expandPresent(instance, (name) => profiles.get(formatKey({ namespace, name })));
    return [...devices].flatMap(([device, { nic }]) => {
      if (nic?.network !== network.metadata.name) return [];
      const desired = buildNetworkHost(instance, device, nic, network);
      return withPort(desired, network, ports.get(formatKey({ namespace, name: desired.id }))) ?? [];
    });
  });
}

/** The network of a port here that holds something else than before: its NIC may be in use. */
export function listConcernedNetworks(
  { before, after }: InformerChange<NetworkPort>,
  memberName: string,
): readonly string[] {
  if (after?.spec.member !== memberName) return [];
  const heldBy = ({ status = {} }: Partial<NetworkPort> = {}) => [
    status.hwaddr,
    status.ipv4Address,
    status.ipv6Address,
    status.routes,
  ];
  return isDeepStrictEqual(heldBy(before), heldBy(after)) ? [] : [after.spec.network];
}

/**
 * Whether the networks of this host have to go through all their interfaces again. Not for a launch, a start or a stop: an
 * instance enters its own interfaces before it starts.
 */
export function concernsNetworks({ before, after }: InformerChange<Instance>): boolean {
  if (after === undefined) return true;
  if (before === undefined) return !shouldRun(after);
  const wiringOf = ({ metadata, spec, status }: Instance) => [
    metadata.uid,
    spec.profiles,
    spec.devices,
    spec.dnsAliases,
    isAddressRefused({ status }) && (status?.heldAddresses ?? []),
  ];
  return !isDeepStrictEqual(wiringOf(before), wiringOf(after));
}

/** Whether any instance that is up on this host has an interface on the bridge, whoever knows of it. */
export async function hasPortsOn(
  driver: Pick<InstanceDriver, 'list' | 'observe'>,
  bridge: string,
  signal: AbortSignal,
): Promise<boolean> {
  for (const name of await driver.list(signal)) {
    const observed = await driver.observe(name, signal);
    const isUp = observed !== undefined && observed.state !== 'Stopped';
    const { devices = [] } = observed?.runsWith ?? observed?.spec ?? {};
    if (
      isUp &&
      devices.some((device) => device.type === 'nic' && (device.network ?? device.bridge) === bridge)
    )
      return true;
  }
  return false;
}
