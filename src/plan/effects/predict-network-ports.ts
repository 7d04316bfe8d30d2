import { isDeepStrictEqual } from 'node:util';
import { findCondition } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { NetworkPort } from '../../api/generated/network-port.ts';
import { networks } from '../../api/generated/resources.ts';
import { expandWithExistingProfiles } from '../../api/instance/expand-instance.ts';
import type { StoreView } from '../../apiserver/admission/store-view.ts';
import type { InstanceReferenceLookup } from '../../hostagent/instance/spec/resolve-instance.ts';
import { AllocationRegistry } from '../../reconcilers/network/claims.ts';
import { listDesiredPorts } from '../../reconcilers/network/desired-ports.ts';
import { allocateNicAddresses } from '../../reconcilers/network/port-allocation.ts';

/**
 * Returns the instance's ports as the controllers would allocate them in this view. The ports of other instances are not read:
 * `findProblem` reports a reserved address that is taken.
 */
export function predictNetworkPorts(
  instance: Instance,
  clusterView: InstanceReferenceLookup,
  view: StoreView,
): readonly NetworkPort[] {
  const { devices } = expandWithExistingProfiles(instance, clusterView.getProfile);
  return listDesiredPorts(instance, devices, clusterView.getNetwork).map((desired) => {
    const stored = clusterView.getPort(desired.metadata.name);
    if (stored !== undefined && staysRefused(stored, desired)) return stored;
    const kept = stored?.spec.network === desired.spec.network ? stored.status : undefined;
    const port = { ...desired, status: { ...kept } };
    const outcome = allocateNicAddresses(port, {
      claims: new AllocationRegistry(),
      getNetwork: clusterView.getNetwork,
      listNetworks: () => view.list(networks),
      listSeenAddresses: () => (instance.status?.addresses ?? []).map(({ address }) => address),
    });
    if (outcome.kind === 'settled') return { ...port, status: { ...port.status, conditions: [] } };
    const { reason, message } = outcome;
    const refusal = { type: 'Allocated', status: 'False', reason, message, lastTransitionTime: '' } as const;
    return { ...port, status: { ...port.status, conditions: [refusal] } };
  });
}

/** Whether the port still asks for what another port holds. */
function staysRefused(stored: NetworkPort, desired: NetworkPort): boolean {
  const { reason = '' } = findCondition(stored.status, 'Allocated') ?? {};
  const fields = ['network', 'hwaddr', 'ipv4Address', 'ipv6Address', 'routes'] as const;
  return (
    ['AddressTaken', 'RouteTaken'].includes(reason) &&
    fields.every((field) => isDeepStrictEqual(stored.spec[field], desired.spec[field]))
  );
}
