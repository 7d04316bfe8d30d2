import { BlockList, isIPv4 } from 'node:net';
import { KeyError } from '../../lxd/key-error.ts';
import type { HostDefaults } from './addresses.ts';
import type { PreseedNetwork } from './preseed.ts';

/** LXD names a fan's underlay subnet. In Muster each member names its own address in that subnet. */
export function replaceFanKeys(network: PreseedNetwork, host: HostDefaults): PreseedNetwork {
  const {
    'fan.underlay_subnet': underlay = 'auto',
    'fan.overlay_subnet': overlay,
    ...config
  } = network.config;
  const problem = findUnderlayProblem(underlay, host);
  if (problem !== undefined)
    throw new KeyError(
      ['config', 'fan.underlay_subnet'],
      `networks: ${network.name}: fan.underlay_subnet: ${problem}`,
    );
  const address = underlay === 'auto' ? undefined : findAddressIn(underlay, host);
  return {
    ...network,
    config: {
      ...(overlay === undefined ? {} : { 'ipv4.address': overlay.replace(/\.0\//, '.1/') }),
      ...(address === undefined ? {} : { 'bridge.tunnel.address': address }),
      ...config,
    },
  };
}

export function findUnderlayProblem(subnet: string, host: HostDefaults): string | undefined {
  if (subnet === 'auto') return undefined;
  if (!isIPv4(/^(.*)\/(16|24)$/.exec(subnet)?.[1] ?? ''))
    return 'write auto, or a /16 or /24 such as 10.20.0.0/16';
  return findAddressIn(subnet, host) === undefined ? `this host has no address in ${subnet}` : undefined;
}

function findAddressIn(subnet: string, { address, addresses = [] }: HostDefaults): string | undefined {
  const [base = '', prefix] = subnet.split('/');
  const inside = new BlockList();
  inside.addSubnet(base, Number(prefix));
  return [address, ...addresses].find((one) => isIPv4(one) && inside.check(one));
}
