import { isTrue } from '../../api/conditions.ts';
import { networkSettings } from '../../api/defaults.ts';
import type { NetworkForward } from '../../api/generated/network-forward.ts';
import type { Network } from '../../api/generated/network.ts';
import { defaultNamespace } from '../../api/names.ts';
import { admitsNamespace, describeNotAdmitted } from '../../api/network/network.ts';
import { genevePort, ovnDatabases } from '../../api/network/ovn.ts';
import {
  acceptedCondition,
  clusterAddressReason,
  hasDuplicatePort,
  isListenAddressGranted,
  listForwardedPorts,
  overlap,
  type ForwardedPorts,
} from '../../api/policy/forwards.ts';
import { supportsAclsAndForwards } from '../../api/policy/compile-policy.ts';
import { keyOf } from '../../api/resource.ts';
import { compareText } from '../../base/compare-text.ts';
import { containsSubnet, hostOfCidr } from '../../base/net/subnets.ts';
import type { Draft } from '../draft.ts';
import { blocked, settled, type Outcome, type Step } from '../step.ts';

export interface AcceptForwardDeps {
  readonly listNetworks: () => readonly Network[];
  /** Returns the forwards of all namespaces that have the same listen address, including this one. */
  readonly listWithSameAddress: (forward: NetworkForward) => readonly NetworkForward[];
  /** Returns the members' addresses and the virtual address, each with the API's port. */
  readonly listClusterAddresses: () => readonly { readonly address: string; readonly port: number }[];
  readonly getZonePort: () => number;
}

/** Grants a forward its listen address. An accepted forward keeps it; of two new ones, the older wins. */
export const acceptForwardStep: Step<Draft<NetworkForward>, AcceptForwardDeps> = {
  condition: acceptedCondition,
  run(draft, deps) {
    const refusal = findForwardRejection(draft, deps) ?? findConflict(draft, deps);
    if (refusal !== undefined) draft.status.targets = undefined;
    const isClusters = findApiPort(draft, deps) !== undefined;
    return refusal ?? (isClusters ? { kind: 'settled', reason: clusterAddressReason } : settled);
  },
};

export function findForwardRejection(forward: NetworkForward, deps: AcceptForwardDeps): Outcome | undefined {
  const { namespace = defaultNamespace } = forward.metadata;
  const { healthCheck, listenAddress, network: name } = forward.spec;
  const network = deps.listNetworks().find(({ metadata }) => metadata.name === name);
  if (network === undefined) return refuse('NetworkNotFound', `network "${name}" does not exist`);
  const { type } = network.spec;
  if (!supportsAclsAndForwards(network))
    return refuse('NotServed', `a network of type ${type} does not support forwards`);
  if (type !== 'ovn' && healthCheck !== undefined)
    return refuse(
      'NotServed',
      'only networks of type ovn support health checks; on a bridge, set spec.readiness on the instances',
    );
  if (!admitsNamespace(network, namespace))
    return refuse('NotAllowed', describeNotAdmitted(network, namespace));
  if (!isListenAddressGranted(forward, network)) {
    const remedy = 'an administrator can add it to spec.grants[].listenAddresses of the Network';
    return refuse('NotAllowed', `network ${name} does not grant it the address ${listenAddress}; ${remedy}`);
  }
  if (hasDuplicatePort(forward)) return refuse('PortTwice', 'two of its ports overlap');
  const holder = findHolder(forward, network, deps);
  return holder === undefined ? undefined : refuse('AddressTaken', `${listenAddress} ${holder}`);
}

function findHolder(forward: NetworkForward, own: Network, deps: AcceptForwardDeps): string | undefined {
  const { listenAddress } = forward.spec;
  const hasIt = (subnet: string | undefined): boolean =>
    subnet !== undefined && containsSubnet(subnet, listenAddress);
  // An OVN network's listen addresses are usually in its uplink's subnet, so only the uplink's router addresses count as taken.
  const other = deps.listNetworks().find(({ metadata, status = {} }) => {
    const isUplink = metadata.name === own.spec.ovn?.uplink;
    const subnets = isUplink ? [] : [status.ipv4Address, status.ipv6Address];
    const gateways = [
      status.ipv4Address,
      status.ipv6Address,
      status.ovn?.ipv4Address,
      status.ovn?.ipv6Address,
    ];
    return [...subnets, ...gateways.map((one) => one && hostOfCidr(one))].some(hasIt);
  });
  if (other !== undefined)
    return `belongs to network ${other.metadata.name}; choose one outside of its subnet`;
  const router = deps
    .listNetworks()
    .find(({ spec }) => spec.grants?.some(({ routes }) => routes?.some(hasIt)));
  if (router !== undefined)
    return `is in a subnet that network ${router.metadata.name} grants for routes; choose another`;
  const api = findApiPort(forward, deps);
  if (api === undefined) return undefined;
  const isMeant = own.spec.grants?.some(({ listenAddresses }) =>
    listenAddresses?.some((one) => containsSubnet(listenAddress, one)),
  );
  const kept = listClusterPorts(api, deps);
  const sparesThem = listForwardedPorts(forward)?.every((one) => !kept.some((port) => overlap(one, port)));
  return isMeant === true && sparesThem === true
    ? undefined
    : `is the cluster's own address: it must be granted individually, and the forward must list ports other than ${kept.map(({ first, protocol }) => `${first}/${protocol}`).join(', ')}`;
}

function findApiPort({ spec }: NetworkForward, deps: AcceptForwardDeps): number | undefined {
  return deps.listClusterAddresses().find(({ address }) => containsSubnet(address, spec.listenAddress))?.port;
}

/** The ports that no forward may take, even if still unused. A forward on a tunnel port would get all its networks' packets. */
function listClusterPorts(api: number, deps: AcceptForwardDeps): readonly ForwardedPorts[] {
  const tunnels = deps
    .listNetworks()
    .flatMap((network) =>
      [networkSettings(network).bridge.tunnelPort, network.status?.wireGuardPort ?? []].flat(),
    );
  const databases = Object.values(ovnDatabases).flatMap(({ port, raftPort }) => [port, raftPort]);
  const of = (protocol: ForwardedPorts['protocol'], ports: readonly number[]) =>
    [...new Set(ports)].map((port) => ({ protocol, first: port, last: port }));
  return [
    ...of('tcp', [api, ...databases.toSorted(), deps.getZonePort()]),
    ...of('udp', [...tunnels, genevePort, deps.getZonePort()]),
  ];
}

function findConflict(forward: NetworkForward, deps: AcceptForwardDeps): Outcome | undefined {
  const rival = deps
    .listWithSameAddress(forward)
    .find(
      (other) =>
        comesFirst(other, forward) && !canShare(other, forward) && !findForwardRejection(other, deps),
    );
  if (rival === undefined) return undefined;
  const isOwn = rival.metadata.namespace === forward.metadata.namespace;
  const whose = isOwn
    ? `forward ${rival.metadata.name}; forwards on one network can share an address with different ports`
    : 'another namespace';
  return refuse('AddressTaken', `${forward.spec.listenAddress} is taken by ${whose}`);
}

function comesFirst(one: NetworkForward, other: NetworkForward): boolean {
  const rank = (forward: NetworkForward): string =>
    `${isTrue(forward.status, acceptedCondition) ? 0 : 1} ${forward.metadata.creationTimestamp ?? ''} ${keyOf(forward)}`;
  return keyOf(one) !== keyOf(other) && compareText(rank(one), rank(other)) < 0;
}

function canShare(one: NetworkForward, other: NetworkForward): boolean {
  if (one.metadata.namespace !== other.metadata.namespace || one.spec.network !== other.spec.network)
    return false;
  const [these, those] = [one, other].map(listForwardedPorts);
  return (
    those !== undefined && these?.every((port) => those.every((another) => !overlap(port, another))) === true
  );
}

function refuse(reason: string, message: string): Outcome {
  return blocked(reason, message, true);
}
