import { isDeepStrictEqual } from 'node:util';
import type { Cluster } from '../../api/generated/cluster.ts';
import { buildNetworkSpec } from '../network/build-network-spec.ts';
import type { NetworkSpec } from '../network/driver.ts';
import type { NetworkDrivers } from '../network/network-agent.ts';
import { planNetwork } from '../network/plan.ts';
import type { ReconcilePolicies } from '../network/policy-reconciler.ts';
import type { Nic, DeviceDriver, DeviceProblem, ResolvedNic } from './driver.ts';
import { attachmentOf } from './nic.ts';
import { containsSubnet } from '../../base/net/subnets.ts';
import type { Network } from '../../api/generated/network.ts';
import { spansMembers } from '../../api/network/network.ts';

export interface NicDriver extends DeviceDriver<ResolvedNic> {
  /** Reserves the NIC's addresses on its network. Throws `InUse` if another NIC has one of them. */
  takeAddresses(nic: Nic, signal: AbortSignal): Promise<DeviceProblem | undefined>;
  /** Returns the IP addresses that the NIC has on a managed network, whether or not it reserves them. */
  listAssigned(nic: Nic): Promise<readonly string[]>;
}

/**
 * Attaching checks that the network is up, because its status may be `Created` from before the host rebooted. It
 * also registers the NIC, because a static address must be known before the instance sends a DHCP request.
 */
export function createNicDriver(
  drivers: NetworkDrivers,
  memberName: string,
  reconcilePolicies: ReconcilePolicies,
  getCluster?: () => Cluster | undefined,
): NicDriver {
  /**
   * The networks that this process has seen up, with their specs. The network agent keeps them up, so later
   * starts skip the check.
   */
  const seenUp = new Map<string, NetworkSpec>();
  const takeAddresses: NicDriver['takeAddresses'] = async ({ network, host }, signal) => {
    const { name } = network.metadata;
    if (host.nic?.refusal !== undefined)
      return { reason: 'NotAllowed', message: `network ${name} ${host.nic.refusal}` };
    const driver = drivers[network.spec.type];
    if (driver === undefined) return notReady(`network ${name} has a type that this member does not support`);
    const wanted = buildNetworkSpec(network, memberName, getCluster?.());
    const outside = findOutside(network, host.ipv4Address);
    if (outside !== undefined) return outside;
    const wait = driver.findWait?.(wanted);
    if (wait !== undefined) return notReady(`network ${name} ${wait}`);
    if (!isDeepStrictEqual(seenUp.get(name), wanted)) {
      const missing = planNetwork(wanted, driver.render(wanted), await driver.observe(wanted, signal));
      if (missing.length > 0) return notReady(`network ${name} is not up on this member yet`);
      seenUp.set(name, wanted);
    }
    await driver.apply(wanted, { action: 'putHost', host, network: wanted }, signal);
    await reconcilePolicies(network, signal, host.owner);
    return undefined;
  };
  return {
    takeAddresses,
    async listAssigned({ network, host }) {
      if (spansMembers(network))
        return [host.ipv4Address, host.ipv6Address].filter((one) => one !== undefined);
      return (await drivers[network.spec.type]?.listAssigned?.(network.metadata, host.id)) ?? [];
    },
    async attach(nic, signal) {
      const trouble = await takeAddresses(nic, signal);
      if (trouble !== undefined) return trouble;
      await drivers.bridge.releaseNic?.(nic.host.id, nic.network.metadata.name, signal);
      return [attachmentOf(nic.spec)];
    },
  };
}

/** Reports a reserved address outside the bridge's subnet, which no retry can fix. */
function findOutside(
  { metadata, spec, status }: Network,
  address: string | undefined,
): DeviceProblem | undefined {
  const subnet = status?.ipv4Address;
  if (
    spec.type !== 'bridge' ||
    address === undefined ||
    subnet === undefined ||
    containsSubnet(subnet, address)
  )
    return undefined;
  const message = `its reserved address ${address} is outside ${subnet}, the subnet of network ${metadata.name}; change or remove ipv4.address of the NIC`;
  return { reason: 'AddressOutside', message };
}

function notReady(message: string): DeviceProblem {
  return { reason: 'NetworkNotReady', message };
}
