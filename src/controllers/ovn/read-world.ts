import type { Instance } from '../../api/generated/instance.ts';
import { formatKey } from '../../api/resource.ts';
import type { OvnWorld } from '../../reconcilers/ovn/render-cluster.ts';
import type { ControllerInformers } from '../informers.ts';

export function readOvnWorld(informers: ControllerInformers, clusterId: string): OvnWorld {
  return {
    clusterId,
    networks: informers.networks.list(),
    members: informers.members.list(),
    ports: informers.networkPorts.list(),
    findLiveTarget({ metadata: { namespace = '' }, spec }) {
      const instance = informers.instances.get(formatKey({ namespace, name: spec.instance }));
      return instance && liveTargetOf(instance);
    },
    compileRules: () => ({ policy: { groups: [], sets: new Map(), problems: [] }, forwards: [] }),
  };
}

export function liveTargetOf({ status }: Instance): string | undefined {
  return status?.move?.live === true ? status.move.to : undefined;
}
