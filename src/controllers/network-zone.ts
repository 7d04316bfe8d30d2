import type { NetworkZone } from '../api/generated/network-zone.ts';
import { networkZones as resource } from '../api/generated/resources.ts';
import { buildZoneContent } from '../api/network/zone-records.ts';
import { ready, type ReadyDeps } from '../reconcilers/created-on-members.ts';
import { departedParts, type DepartedPartsDeps } from '../reconcilers/departed-parts.ts';
import { published, type PublishedDeps } from '../reconcilers/networkzone/published.ts';
import { followZoneContent } from '../runtime/follow-zone-content.ts';
import { isOtherSpec } from '../runtime/what-changed.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import { onAvailability, onChange } from './views/wakers.ts';
import type { World } from './views/world.ts';

export function createNetworkZoneController(
  { informers, hasMember, listOnlineMembers }: World,
  tools: ControllerTools,
): Controller {
  const { networkPorts, networks, networkZones } = informers;
  const { clock } = tools;
  return createController<NetworkZone, DepartedPartsDeps & PublishedDeps & ReadyDeps>(
    {
      resource,
      informer: networkZones,
      statusSteps: [departedParts, published, ready],
      depsFor: (zone) => ({
        hasMember,
        listOnlineMembers,
        buildContent: () => buildZoneContent(zone, networkZones.list(), networkPorts.list()),
        getNetwork: (name) => networks.get(name),
        nowMs: () => clock.now(),
      }),
      summarize: (_stored, _draft, unsettled) => unsettled,
      alsoOn: [
        onAvailability(informers, networkZones, clock),
        onChange(networks, networkZones, clock, {
          when: isOtherSpec,
          concerns: ({ spec }, { key }) => spec.networks?.includes(key) === true,
        }),
        followZoneContent(networkZones, networkPorts, clock),
      ],
    },
    tools,
  );
}
