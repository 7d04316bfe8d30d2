import type { NetworkACL } from '../../../src/api/generated/network-acl.ts';
import type { NetworkAddressSet } from '../../../src/api/generated/network-address-set.ts';
import type { NetworkForward } from '../../../src/api/generated/network-forward.ts';
import type { NetworkPort } from '../../../src/api/generated/network-port.ts';
import type { NetworkZone } from '../../../src/api/generated/network-zone.ts';
import type { AclPeer } from '../../../src/api/label-selector.ts';
import { musterApiVersion as apiVersion } from '../../../src/api/meta.ts';

interface AclOptions extends Pick<NetworkACL['spec'], 'instanceSelector'> {
  readonly namespace?: string;
  readonly generation?: number;
  readonly peer?: AclPeer;
}

/** Has one rule, which allows the peer in. */
export function buildAcl(name: string, options: AclOptions = {}): NetworkACL {
  const {
    namespace = 'default',
    generation = 1,
    peer = { instanceSelector: {} },
    instanceSelector,
  } = options;
  const spec: NetworkACL['spec'] = {
    instanceSelector,
    ingress: { rules: [{ action: 'Allow', from: [peer] }] },
  };
  return { apiVersion, kind: 'NetworkACL', metadata: { name, namespace, generation }, spec };
}

export function buildAddressSet(name: string, namespace = 'default'): NetworkAddressSet {
  return { apiVersion, kind: 'NetworkAddressSet', metadata: { name, namespace }, spec: { addresses: [] } };
}

export function buildForward(instance: string, network: string, host = 0): NetworkForward {
  const spec = { network, listenAddress: `192.0.2.${host + 1}`, targets: [{ instance }] };
  return { apiVersion, kind: 'NetworkForward', metadata: { name: instance, namespace: 'default' }, spec };
}

export function buildPort(instance: string, network: string, acls: string[] = []): NetworkPort {
  const spec = { instance, network, acls, device: 'eth0', hwaddr: '02:00:00:00:00:01', member: 'b' };
  return { apiVersion, kind: 'NetworkPort', metadata: { name: instance, namespace: 'default' }, spec };
}

export function buildZone(name: string, network: string): NetworkZone {
  const spec = { networks: [network], nameservers: ['ns.example.org'], peers: [] };
  return { apiVersion, kind: 'NetworkZone', metadata: { name }, spec };
}
