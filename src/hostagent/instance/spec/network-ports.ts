import { isDeepStrictEqual } from 'node:util';
import type { Instance } from '../../../api/generated/instance.ts';
import type { NetworkPort } from '../../../api/generated/network-port.ts';
import type { Network } from '../../../api/generated/network.ts';
import { expandWithExistingProfiles } from '../../../api/instance/expand-instance.ts';
import { isAddressRefused } from '../../../api/instance/is-address-refused.ts';
import { formatKey } from '../../../api/resource.ts';
import type { InformerChange } from '../../../runtime/informer.ts';
import { buildNetworkHost } from '../../device/nic.ts';
import { withNetworkPortAddresses } from '../../device/with-network-port-addresses.ts';
import type { NetworkHost } from '../../network/driver.ts';
import type { InstanceDriver } from '../driver.ts';
import type { InstanceInformers } from '../instance-tools.ts';
import type { StrayList } from '../strays/stray-list.ts';
import { shouldRun } from '../../../api/instance/should-run.ts';

/** Returns the NICs that a network's DHCP and DNS must serve: those of this host's instances, including running orphans. */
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
    // Missing profiles are skipped, so that a NIC still loses an address whose grant the network has revoked.
    const { devices } = expandWithExistingProfiles(instance, (name) =>
      profiles.get(formatKey({ namespace, name })),
    );
    return [...devices].flatMap(([device, { nic }]) => {
      if (nic?.network !== network.metadata.name) return [];
      const desired = buildNetworkHost(instance, device, nic, network);
      return (
        withNetworkPortAddresses(desired, network, ports.get(formatKey({ namespace, name: desired.id }))) ??
        []
      );
    });
  });
}

/** Returns the network to reconcile when a NetworkPort on this member gets other addresses or routes: its NIC may be in use. */
export function listAffectedNetworks(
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
 * Whether a change to an Instance requires this host's networks to reconcile their NICs. A launch, start or stop does not,
 * because an instance registers its own NICs before it starts.
 */
export function changeAffectsNetworks({ before, after }: InformerChange<Instance>): boolean {
  if (after === undefined) return true;
  if (before === undefined) return !shouldRun(after);
  const wiringOf = ({ metadata, spec, status }: Instance) => [
    metadata.uid,
    spec.profiles,
    spec.devices,
    spec.dnsAliases,
    isAddressRefused({ status }),
    status?.heldAddresses,
  ];
  return !isDeepStrictEqual(wiringOf(before), wiringOf(after));
}

/** Whether any running instance on this host has a NIC on the bridge, including instances that the API does not know. */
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
