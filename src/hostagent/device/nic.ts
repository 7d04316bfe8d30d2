import { networkSettings } from '../../api/defaults.ts';
import { parseRate } from '../../api/formats/quantity.ts';
import type { Instance, InstanceDeviceNic } from '../../api/generated/instance.ts';
import type { NetworkPort } from '../../api/generated/network-port.ts';
import type { Network } from '../../api/generated/network.ts';
import { deviceId, nicHwaddr } from '../../api/instance/device-names.ts';
import { awaitsAddress, holdsAddress, isAddressRefused } from '../../api/instance/is-address-refused.ts';
import { listDnsAliases } from '../../api/instance/list-dns-aliases.ts';
import { defaultNamespace } from '../../api/names.ts';
import { admitsNamespace, describeNotAdmitted, spansMembers } from '../../api/network/network.ts';
import { validateNicRequests } from '../../api/network/nic-grants.ts';
import { isParentType, parentInterfaceOn } from '../../api/network/parent-network.ts';
import type { NetworkHost } from '../network/driver.ts';
import { networkLabel } from '../shared/network-names.ts';
import { describeNic, buildNicParentFields } from './describe-nic.ts';
import type { DeviceProblem, NicAttachment, NicSpec, ResolvedNic } from './driver.ts';
import {
  describeUnmetAddressRequest,
  hasRequestedAddresses,
  withNetworkPortAddresses,
} from './with-network-port-addresses.ts';

export function resolveNic(
  instance: Instance,
  device: string,
  nic: InstanceDeviceNic,
  network: Network,
  port: NetworkPort | undefined,
  memberName: string,
): DeviceProblem | ResolvedNic {
  // A NIC on a parent interface is validated later, when it is attached. If such a NIC becomes invalid while its instance
  // runs, it is therefore unplugged first, and only then rejected.
  const trouble = isParentType(network.spec.type)
    ? undefined
    : (findUnserved(nic, network) ??
      findDenied(instance, nic, network) ??
      findAwaited(instance, nic, network));
  if (trouble !== undefined) return trouble;
  const desired = buildNetworkHost(instance, device, nic, network);
  const host = withNetworkPortAddresses(desired, network, port);
  if (host === undefined || !hasRequestedAddresses(desired, host, network))
    return describeUnmetAddressRequest(network, port);
  const spec: NicSpec = {
    type: 'nic',
    id: host.id,
    name: nic.name ?? device,
    hwaddr: host.hwaddr,
    ...wireNic(network),
    ...buildNicParentFields(host, parentInterfaceOn(network, memberName)),
    ...(nic.mtu === undefined ? {} : { mtu: nic.mtu }),
    ...(nic.isolated === true ? { isIsolated: true } : {}),
    ...(nic.queueLength === undefined ? {} : { queueLength: nic.queueLength }),
    ...(nic.hostName === undefined ? {} : { altName: nic.hostName }),
    ...(host.routes === undefined ? {} : { routes: host.routes }),
  };
  return { type: 'nic', network, spec, host };
}

function findUnserved(nic: InstanceDeviceNic, network: Network): DeviceProblem | undefined {
  // VLAN 1 is the untagged one.
  if ((nic.vlan ?? 1) !== 1 || (nic.taggedVlans ?? []).length > 0) {
    const message = `network ${nic.network} does not support VLANs: its gateway, DHCP and DNS are untagged; use a network of type host-bridge or macvlan`;
    return { reason: 'NotServed', message };
  }
  if (nic.isolated === true && spansMembers(network))
    return {
      reason: 'NotServed',
      message: `isolated works only within one member, and network ${nic.network} spans several; use a NetworkACL`,
    };
  if (network.spec.type === 'ovn' && (nic.priority ?? 0) > 0)
    return {
      reason: 'NotServed',
      message: `network ${nic.network} is of type ovn, which does not support priority; remove it`,
    };
  return undefined;
}

function findDenied(instance: Instance, nic: InstanceDeviceNic, network: Network): DeviceProblem | undefined {
  const { namespace = defaultNamespace } = instance.metadata;
  if (!admitsNamespace(network, namespace))
    return { reason: 'NotAllowed', message: describeNotAdmitted(network, namespace) };
  const { denied } = validateNicRequests(instance.metadata, nic, network);
  if (denied.length > 0) {
    const message = `network ${nic.network} does not grant it ${denied.join(', ')}; an administrator can add that to spec.grants of the Network`;
    return { reason: 'NotAllowed', message };
  }
  return undefined;
}

/**
 * Returns a problem while the NIC may not use an address that it reserves. On a network that spans members, the
 * NetworkPorts enforce that instead.
 */
function findAwaited(
  instance: Instance,
  nic: InstanceDeviceNic,
  network: Network,
): DeviceProblem | undefined {
  if (network.spec.type !== 'bridge' || spansMembers(network)) return undefined;
  const address = [nic.ipv4Address, nic.ipv6Address].find(
    (one) => one !== undefined && awaitsAddress(instance, nic.network, one),
  );
  if (address === undefined) return undefined;
  return isAddressRefused(instance)
    ? {
        reason: 'AddressTaken',
        message: `address ${address} on network ${nic.network} belongs to another instance; choose another`,
      }
    : { reason: 'NetworkNotReady', message: `network ${nic.network} has not assigned ${address} yet` };
}

export function attachmentOf({ type: _type, id: hostName, routes: _routes, ...nic }: NicSpec): NicAttachment {
  return { kind: 'nic', hostName, ...nic };
}

/** Describes a NIC for its network's DHCP and DNS. */
export function buildNetworkHost(
  instance: Instance,
  device: string,
  nic: InstanceDeviceNic,
  network: Network,
): NetworkHost {
  const { metadata, spec, status } = instance;
  const { name, namespace = defaultNamespace, uid = '', labels = {} } = metadata;
  const { hwaddr, ingressLimit, egressLimit } = nic;
  // Ignore the NIC's static addresses until they are granted, so that it keeps its current ones.
  const { ipv4Address, ipv6Address } = findAwaited(instance, nic, network) === undefined ? nic : {};
  const { granted, denied } = validateNicRequests({ namespace, name, uid }, nic, network);
  const aliases = listDnsAliases({ metadata: { name }, spec });
  const isMachine = spec.type === 'virtual-machine';
  const nicInfo = describeNic(
    { instance: { namespace, name, uid }, isMachine, device, nic, denied },
    network,
  );
  // A default MAC address is unique to the instance. An explicit one counts as its own only once the status records it.
  const isOwnHwaddr = hwaddr === undefined || holdsAddress({ status }, nic.network, hwaddr.toLowerCase());
  return {
    id: deviceId(uid, device),
    hwaddr: hwaddr ?? nicHwaddr(uid, device),
    owner: { namespace, instance: name, labels, acls: nic.acls ?? [] },
    ...(networkSettings(network).dns.mode === 'none'
      ? {}
      : { name: { name, namespace, ...(aliases && { aliases }) } }),
    ...(ipv4Address === undefined ? {} : { ipv4Address }),
    ...(ipv6Address === undefined ? {} : { ipv6Address }),
    ...(ingressLimit === undefined ? {} : { ingressRate: parseRate(ingressLimit) }),
    ...(egressLimit === undefined ? {} : { egressRate: parseRate(egressLimit) }),
    ...granted,
    ...(nicInfo && { nic: nicInfo }),
    ...(admitsNamespace(network, namespace) ? {} : { isBarred: true }),
    ...(isAddressRefused({ status }) && !isOwnHwaddr ? { isRefused: true } : {}),
  };
}

/** Returns how a network's NICs are attached, and their default MTU. */
function wireNic(network: Network): Pick<NicSpec, 'bridge' | 'mtu' | 'network'> {
  const name = networkLabel(network.metadata.name, network.spec.type);
  if (network.spec.type === 'bridge') return { bridge: name, mtu: networkSettings(network).bridge.mtu };
  if (network.spec.type === 'ovn') return { network: name, mtu: networkSettings(network).bridge.mtu };
  return { network: name };
}
