import { networkSettings } from '../../api/defaults.ts';
import type { Instance, InstanceDeviceNic } from '../../api/generated/instance.ts';
import type { Network } from '../../api/generated/network.ts';
import { parseRate } from '../../api/quantity.ts';
import { defaultNamespace } from '../../api/names.ts';
import { deviceId, nicHwaddr } from '../instance/names.ts';
import type { NetworkHost } from '../network/driver.ts';
import { wireCard } from '../network/wire-card.ts';
import type { DeviceTrouble, NicAttachment, NicSpec, ResolvedNic } from './driver.ts';
import { judgeNicWishes } from './nic-grants.ts';

export function resolveNic(
  instance: Instance,
  device: string,
  nic: InstanceDeviceNic,
  network: Network,
): DeviceTrouble | ResolvedNic {
  const { denied } = judgeNicWishes(instance.metadata, nic, network);
  if (denied.length > 0) {
    const message = `network ${nic.network} does not allow it ${denied.join(', ')}; who may change the Network can, in its spec.grants`;
    return { reason: 'NotAllowed', message };
  }
  const host = buildNetworkHost(instance, device, nic, network);
  const spec: NicSpec = {
    type: 'nic',
    id: host.id,
    name: nic.name ?? device,
    hwaddr: host.hwaddr,
    ...wireCard(network),
    ...(nic.mtu === undefined ? {} : { mtu: nic.mtu }),
    ...(nic.isolated === true ? { isIsolated: true } : {}),
    ...(nic.queueLength === undefined ? {} : { queueLength: nic.queueLength }),
    ...(nic.hostName === undefined ? {} : { altName: nic.hostName }),
    ...(host.routes === undefined ? {} : { routes: host.routes }),
  };
  return { type: 'nic', network, spec, host };
}

export function attachmentOf({ type: _type, id: hostName, routes: _routes, ...nic }: NicSpec): NicAttachment {
  return { kind: 'nic', hostName, ...nic };
}

/** One interface as its network's DHCP and DNS have to know it. */
export function buildNetworkHost(
  { metadata: { name, namespace = defaultNamespace, uid = '' } }: Instance,
  device: string,
  nic: InstanceDeviceNic,
  network: Network,
): NetworkHost {
  const { hwaddr, ipv4Address, ipv6Address, ingressLimit, egressLimit } = nic;
  return {
    id: deviceId(uid, device),
    hwaddr: hwaddr ?? nicHwaddr(uid, device),
    ...(networkSettings(network).dns.mode === 'none' ? {} : { name: { name, namespace } }),
    ...(ipv4Address === undefined ? {} : { ipv4Address }),
    ...(ipv6Address === undefined ? {} : { ipv6Address }),
    ...(ingressLimit === undefined ? {} : { ingressRate: parseRate(ingressLimit) }),
    ...(egressLimit === undefined ? {} : { egressRate: parseRate(egressLimit) }),
    ...judgeNicWishes({ namespace, name }, nic, network).granted,
  };
}
