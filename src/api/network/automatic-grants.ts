import { isDeepStrictEqual } from 'node:util';
import { containsSubnet } from '../../base/net/subnets.ts';
import type { Instance } from '../generated/instance.ts';
import type { Network } from '../generated/network.ts';
import type { Profile } from '../generated/profile.ts';
import { expandWithExistingProfiles } from '../instance/expand-instance.ts';
import { isGrantFor } from '../instance/host-access.ts';
import { keyOf, parseKey } from '../resource.ts';
import { isOnLink } from './nic-grants.ts';

/** What a Network grants to the instance (`routes`) or the forward (`listenAddresses`) with this `NAMESPACE/NAME`. */
export interface RequiredNetworkGrant {
  readonly key: string;
  /** The UID of the instance. Absent for a forward. */
  readonly uid?: string | undefined;
  readonly field: 'listenAddresses' | 'routes';
  readonly network: string;
  readonly subnet: string;
}

export function listRequiredRouteGrants(
  instance: Instance,
  profiles: readonly Profile[],
): readonly RequiredNetworkGrant[] {
  const { devices } = expandWithExistingProfiles(instance, (name) =>
    profiles.find(({ metadata }) => metadata.name === name),
  );
  return [...devices.values()]
    .flatMap(({ nic }) => nic ?? [])
    .flatMap(({ network, ipv4Routes = [], ipv6Routes = [] }) =>
      [...ipv4Routes, ...ipv6Routes].map(
        (subnet) =>
          ({ key: keyOf(instance), uid: instance.metadata.uid, field: 'routes', network, subnet }) as const,
      ),
    );
}

/** Whether the Network grants what is needed. A route into the bridge's own subnet needs a grant of exactly that address. */
export function hasRequiredGrant(
  { key, uid, field, subnet }: RequiredNetworkGrant,
  network: Network,
): boolean {
  const needsExact = field === 'routes' && isOnLink(subnet, network);
  return (network.spec.grants ?? []).some(
    (grant) =>
      isGrantFor(grant, { ...parseKey(key), uid }) &&
      grant[field]?.some((one) => (needsExact ? one === subnet : containsSubnet(one, subnet))),
  );
}

export function withAutomaticGrant(network: Network, need: RequiredNetworkGrant): Network {
  if (hasRequiredGrant(need, network)) return network;
  const grant = {
    instances: [need.key],
    [need.field]: [need.subnet],
    automatic: true,
    instanceUID: need.uid,
  };
  // Drop the grants that an earlier instance with this name has left behind.
  const kept = network.spec.grants?.filter(
    (one) =>
      !(
        one.automatic &&
        one.instances.join() === need.key &&
        !isGrantFor(one, { ...parseKey(need.key), uid: need.uid })
      ),
  );
  return { ...network, spec: { ...network.spec, grants: [...(kept ?? []), grant] } };
}

export function withoutAutomaticGrants(
  network: Network,
  key: string,
  field: RequiredNetworkGrant['field'],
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
