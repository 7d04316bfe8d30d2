import type { NetworkZone } from '../api/generated/network-zone.ts';
import { networkZones as resource } from '../api/generated/resources.ts';
import { buildZoneContent } from '../api/network/zone-records.ts';
import { poolOrNetworkReadyStep, type ReadyDeps } from '../reconcilers/created-on-members.ts';
import {
  pruneRemovedMembersStep,
  type PruneRemovedMembersDeps,
} from '../reconcilers/prune-removed-members-step.ts';
import { zoneSerialStep, type ZoneSerialDeps } from '../reconcilers/networkzone/published.ts';
import { changedDnsZoneKeys } from '../workflows/changed-dns-zone-keys.ts';
import { hasSpecChanged } from '../runtime/what-changed.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import { enqueueOnMemberAvailability, enqueueOnChange } from './views/wakers.ts';
import type { ClusterView } from './views/cluster-view.ts';

export function createNetworkZoneController(
  { informers, hasMember, listOnlineMembers }: ClusterView,
  tools: ControllerTools,
): Controller {
  const { networkPorts, networks, networkZones } = informers;
  const { clock } = tools;
  return createController<NetworkZone, PruneRemovedMembersDeps & ZoneSerialDeps & ReadyDeps>(
    {
      resource,
      informer: networkZones,
      statusSteps: [pruneRemovedMembersStep, zoneSerialStep, poolOrNetworkReadyStep],
      depsFor: (zone) => ({
        hasMember,
        listOnlineMembers,
        buildContent: () => buildZoneContent(zone, networkZones.list(), networkPorts.list()),
        getNetwork: (name) => networks.get(name),
        nowMs: () => clock.now(),
      }),
      summarize: (_stored, _draft, unsettled) => unsettled,
      alsoOn: [
        enqueueOnMemberAvailability(informers, networkZones, clock),
        enqueueOnChange(networks, networkZones, clock, {
          when: hasSpecChanged,
          concerns: ({ spec }, { key }) => spec.networks?.includes(key) === true,
        }),
        changedDnsZoneKeys(networkZones, networkPorts, clock),
      ],
    },
    tools,
  );
}
