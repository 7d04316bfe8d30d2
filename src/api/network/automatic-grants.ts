import { isDeepStrictEqual } from 'node:util';
import { containsSubnet } from '../../base/net/subnets.ts';
import type { Instance } from '../generated/instance.ts';
import type { Network } from '../generated/network.ts';
import type { Profile } from '../generated/profile.ts';
import { expandPresent } from '../instance/expand-instance.ts';
import { namesInstance } from '../instance/host-access.ts';
import { keyOf, parseKey } from '../resource.ts';
import { isOnLink } from './nic-grants.ts';

/** What a Network grants to the instance (`routes`) or the forward (`listenAddresses`) with this `NAMESPACE/NAME`. */
export interface NetworkNeed {
  readonly key: string;
  readonly field: 'listenAddresses' | 'routes';
  readonly network: string;
  readonly subnet: string;
}

export function listRouteNeeds(instance: Instance, profiles: readonly Profile[]): readonly NetworkNeed[] {
  const { devices } = expandPresent(instance, (name) =>
    profiles.find(({ metadata }) => metadata.name === name),
  );
  return [...devices.values()]
    .flatMap(({ nic }) => nic ?? [])
    .flatMap(({ network, ipv4Routes = [], ipv6Routes = [] }) =>
      [...ipv4Routes, ...ipv6Routes].map(
        (subnet) => ({ key: keyOf(instance), field: 'routes', network, subnet }) as const,
      ),
    );
}

/** A route to an address in the bridge's own subnet is met only by a grant of exactly that address. */
export function isMet({ key, field, subnet }: NetworkNeed, network: Network): boolean {
  const needsExact = field === 'routes' && isOnLink(subnet, network);
  return (network.spec.grants ?? []).some(
    (grant) =>
      namesInstance(grant.instances, parseKey(key)) &&
      grant[field]?.some((one) => (needsExact ? one === subnet : containsSubnet(one, subnet))),
  );
}

export function withAutomaticGrant(network: Network, need: NetworkNeed): Network {
  if (isMet(need, network)) return network;
  const grant = { instances: [need.key], [need.field]: [need.subnet], automatic: true };
  return { ...network, spec: { ...network.spec, grants: [...(network.spec.grants ?? []), grant] } };
}

export function withoutAutomaticGrants(
  network: Network,
  key: string,
  field: NetworkNeed['field'],
  subnet?: string,
): Network {
  const grants = network.spec.grants?.filter(
    (one) =>
      !(
        one.automatic &&
        one[field]?.some((own) => own === (subnet ?? own)) &&
        isDeepStrictEqual(one.instances, [key])
      ),
  );
  return { ...network, spec: { ...network.spec, grants } };
}
