import { isTrue } from '../api/conditions.ts';
import type { NetworkPort } from '../api/generated/network-port.ts';
import { networkPorts as resource } from '../api/generated/resources.ts';
import { keyInNamespaceOf } from '../api/resource.ts';
import { nicAddressAllocationStep, type PortAllocationDeps } from '../reconcilers/network/port-allocation.ts';
import { hasSpecChanged } from '../runtime/what-changed.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import { hasNetworkTopologyChanged } from './views/network-changes.ts';
import { enqueueOnChange, enqueueWhenUnblocked } from './views/wakers.ts';
import type { ClusterView } from './views/cluster-view.ts';

/** Allocates the addresses of ports. `instance-ports.ts` decides which ports exist. */
export function createNetworkPortController(
  { claims, informers }: ClusterView,
  tools: ControllerTools,
): Controller {
  const { instances, networkPorts, networks } = informers;
  const { clock } = tools;
  const waits = ({ status }: NetworkPort): boolean => !isTrue(status, 'Allocated');
  return createController<NetworkPort, PortAllocationDeps>(
    {
      resource,
      informer: networkPorts,
      statusSteps: [nicAddressAllocationStep],
      depsFor: (port) => ({
        claims,
        getNetwork: (name) => networks.get(name),
        listNetworks: () => networks.list(),
        listSeenAddresses: () =>
          (instances.get(keyInNamespaceOf(port, port.spec.instance))?.status?.addresses ?? []).map(
            ({ address }) => address,
          ),
      }),
      // A port that still exists keeps its claims, because the write may have succeeded although its response was lost.
      undo(key) {
        if (networkPorts.get(key) === undefined) claims.set(key, []);
      },
      alsoOn: [
        enqueueOnChange(networks, networkPorts, clock, {
          when: hasNetworkTopologyChanged,
          concerns: (port, { key }) => port.spec.network === key || waits(port),
        }),
        enqueueWhenUnblocked(networkPorts, networkPorts, clock, {
          when: (change) =>
            change.before?.status?.hwaddr !== undefined &&
            (hasSpecChanged(change) ||
              change.after?.status?.observedGeneration !== change.before.status.observedGeneration),
          waits,
        }),
      ],
    },
    tools,
  );
}
