import { isTrue } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { nicOfPort } from '../../api/policy/nic-of-port.ts';
import { sourcesOfNetwork, compilePolicy } from '../../api/policy/compile-policy.ts';
import { acceptedCondition, compileForwards } from '../../api/policy/forwards.ts';
import { formatKey } from '../../api/resource.ts';
import type { OvnRenderInputs } from '../../reconcilers/ovn/render-cluster.ts';
import type { ControllerInformers } from '../informers.ts';

export function readOvnInputs(informers: ControllerInformers, clusterId: string): OvnRenderInputs {
  const acls = informers.acls.list();
  const forwards = informers.forwards.list().filter(({ status }) => isTrue(status, acceptedCondition));
  const forwardsOn = Map.groupBy(forwards, ({ spec }) => spec.network);
  return {
    clusterId,
    listenAddresses: new Set(forwards.map(({ spec }) => spec.listenAddress)),
    networks: informers.networks.list(),
    members: informers.members.list(),
    ports: informers.networkPorts.list(),
    findLiveTarget({ metadata: { namespace = '' }, spec }) {
      const instance = informers.instances.get(formatKey({ namespace, name: spec.instance }));
      return instance && liveMoveTargetOf(instance);
    },
    compileRules(network, ports) {
      const nics = ports.map((port) => nicOfPort(port, network));
      const policy = compilePolicy({
        acls,
        nics,
        ...sourcesOfNetwork(network),
        getAddressSet: (namespace, name) => informers.addressSets.get(formatKey({ namespace, name })),
        getNamespaceLabels: (name) => informers.namespaces.get(name)?.metadata.labels,
      });
      return {
        policy,
        forwards: compileForwards(network, forwardsOn.get(network.metadata.name) ?? [], nics),
      };
    },
  };
}

export function liveMoveTargetOf({ status }: Instance): string | undefined {
  return status?.move?.live === true ? status.move.to : undefined;
}
