import type { Instance } from '../../api/generated/instance.ts';
import type { NetworkPort } from '../../api/generated/network-port.ts';
import type { Network } from '../../api/generated/network.ts';
import { deviceId, nicHwaddr } from '../../api/instance/device-names.ts';
import { listDnsAliases } from '../../api/instance/list-dns-aliases.ts';
import { musterApiVersion } from '../../api/meta.ts';
import { defaultNamespace } from '../../api/names.ts';
import { admitsNamespace, spansMembers } from '../../api/network/network.ts';
import { validateNicRequests } from '../../api/network/nic-grants.ts';
import { canonicalIp } from '../../base/net/canonical-ip.ts';
import type { Devices } from '../instance/devices.ts';

/**
 * Whether a renamed instance has released its addresses to its successor. It keeps them while it runs, because another instance
 * might otherwise get them.
 */
export function hasReleasedAddresses({ status }: Pick<Instance, 'status'>): boolean {
  return status?.renamedTo !== undefined && (status.state ?? 'Stopped') === 'Stopped';
}

/** Returns one port for each NIC on a network that spans members. */
export function listDesiredPorts(
  instance: Instance,
  devices: Devices,
  getNetwork: (name: string) => Network | undefined,
): readonly NetworkPort[] {
  const { metadata, status } = instance;
  const { name, namespace = defaultNamespace, uid = '', labels } = metadata;
  const member = status?.member;
  if (member === undefined || hasReleasedAddresses(instance)) return [];
  const owner = { apiVersion: musterApiVersion, kind: 'Instance', name, uid, controller: true };
  return [...devices].flatMap(([device, { nic }]) => {
    const network = nic && getNetwork(nic.network);
    if (!nic || !network || !spansMembers(network) || !admitsNamespace(network, namespace)) return [];
    const { routes, isUnfiltered } = validateNicRequests({ namespace, name, uid }, nic, network).granted;
    const dnsAliases = listDnsAliases(instance);
    const port: NetworkPort = {
      apiVersion: musterApiVersion,
      kind: 'NetworkPort',
      metadata: {
        name: deviceId(uid, device),
        namespace,
        ownerReferences: [owner],
        ...(labels && { labels }),
      },
      spec: {
        network: nic.network,
        instance: name,
        device,
        member,
        hwaddr: nic.hwaddr ?? nicHwaddr(uid, device),
        ipv4Address: nic.ipv4Address,
        ipv6Address: nic.ipv6Address && canonicalIp(nic.ipv6Address),
        routes: routes && [...routes],
        acls: nic.acls,
        ...(dnsAliases && { dnsAliases }),
        unfiltered: isUnfiltered || undefined,
      },
    };
    return [port];
  });
}
