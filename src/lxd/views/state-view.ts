import { networkSettings } from '../../api/defaults.ts';
import type { Instance, InstanceStatusAddress } from '../../api/generated/instance.ts';
import type { Network } from '../../api/generated/network.ts';
import { deviceId, findDefaultHwaddr } from '../../api/instance/device-names.ts';
import type { LxdConfigMap } from '../lxd-objects.ts';
import { toLxdStatus, type InstanceView } from './instance-view.ts';

interface Traffic {
  readonly bytes: number;
  readonly packets: number;
  readonly errors: number;
  readonly dropped: number;
}

/** The part of an instance's subresource `state` that LXD's state has. */
export interface Usage {
  readonly cpuSeconds: number;
  readonly memoryBytes: number;
  readonly processCount: number;
  readonly isFromGuest?: boolean | undefined;
  readonly interfaces: Readonly<Record<string, Readonly<Record<'received' | 'sent', Traffic>>>>;
  readonly space?: { readonly usedBytes: number } | undefined;
}

const idle: Traffic = { bytes: 0, packets: 0, errors: 0, dropped: 0 };
const loopback = {
  addresses: [
    { family: 'inet', address: '127.0.0.1', netmask: '8', scope: 'local' },
    { family: 'inet6', address: '::1', netmask: '128', scope: 'local' },
  ],
  counters: showCounters(idle, idle),
  host_name: '',
  hwaddr: '',
  mtu: 65_536,
  state: 'up',
  type: 'loopback',
};

export function toLxdInstanceState(
  instance: Instance,
  view: InstanceView,
  usage: Usage | undefined,
  networks: ReadonlyMap<string, Network>,
): object {
  const isUp = ['Frozen', 'Running'].includes(view.status);
  const [root] =
    Object.entries(view.expanded_devices).find(([, { type, path }]) => type === 'disk' && path === '/') ?? [];
  return {
    ...toLxdStatus(instance),
    disk:
      root === undefined || usage?.space === undefined ? {} : { [root]: { usage: usage.space.usedBytes } },
    memory: { usage: usage?.memoryBytes ?? 0, usage_peak: 0, swap_usage: 0, swap_usage_peak: 0 },
    network: isUp ? { ...showInterfaces(instance, view, usage, networks), lo: loopback } : null,
    pid: instance.status?.pid ?? 0,
    // LXD's clients take a positive count to mean that a VM's agent is up, so report -1 until the guest has been measured.
    processes:
      isUp && view.type === 'virtual-machine' && usage?.isFromGuest !== true
        ? -1
        : (usage?.processCount ?? Number(isUp)),
    cpu: { usage: Math.round((usage?.cpuSeconds ?? 0) * 1e9) },
  };
}

function showInterfaces(
  { metadata, status }: Instance,
  view: InstanceView,
  usage: Usage | undefined,
  networks: ReadonlyMap<string, Network>,
): object {
  const addresses = Map.groupBy(status?.addresses ?? [], (one) => one.interface);
  const nics = Object.entries(view.expanded_devices).filter(([, { type }]) => type === 'nic');
  const names = new Set([...Object.keys(usage?.interfaces ?? {}), ...addresses.keys()]);
  const shown = [...names].map((name) => {
    const own = addresses.get(name) ?? [];
    const [device, nic]: readonly [string?, LxdConfigMap?] =
      nics.find(([key, one]) => (one['name'] ?? key) === name) ??
      nics.find(([, one]) => one['network'] === own[0]?.network) ??
      [];
    const { received = idle, sent = idle } = usage?.interfaces[name] ?? {};
    const link = describeLink(metadata, device, nic, networks);
    return [
      own[0]?.guestInterface ?? name,
      {
        addresses: own.map((one) => showAddress(one, networks)),
        counters: showCounters(received, sent),
        ...link,
      },
    ] as const;
  });
  return Object.fromEntries(shown);
}

function describeLink(
  metadata: Instance['metadata'],
  device: string | undefined,
  nic: LxdConfigMap = {},
  networks: ReadonlyMap<string, Network>,
): object {
  const network = networks.get(nic['network'] ?? '');
  return {
    host_name: nic['host_name'] ?? (device === undefined ? '' : deviceId(metadata.uid ?? '', device)),
    hwaddr: nic['hwaddr'] ?? (device === undefined ? '' : findDefaultHwaddr(metadata, device)),
    mtu: Number(nic['mtu'] ?? network?.spec.mtu ?? (network && networkSettings(network).bridge.mtu) ?? 0),
    state: 'up',
    type: 'broadcast',
  };
}

/** The prefix length is known only on a managed network. */
function showAddress(
  { family, address, network = '' }: InstanceStatusAddress,
  networks: ReadonlyMap<string, Network>,
): object {
  const { spec, status } = networks.get(network) ?? {};
  const subnet =
    family === 'inet'
      ? (status?.ipv4Address ?? spec?.ipv4?.address)
      : (status?.ipv6Address ?? spec?.ipv6?.address);
  const isLinkLocal = /^(fe80:|169\.254\.)/i.test(address);
  return { family, address, netmask: subnet?.split('/')[1] ?? '', scope: isLinkLocal ? 'link' : 'global' };
}

function showCounters(received: Traffic, sent: Traffic): object {
  return {
    bytes_received: received.bytes,
    bytes_sent: sent.bytes,
    packets_received: received.packets,
    packets_sent: sent.packets,
    errors_received: received.errors,
    errors_sent: sent.errors,
    packets_dropped_inbound: received.dropped,
    packets_dropped_outbound: sent.dropped,
  };
}
