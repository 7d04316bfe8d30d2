import { clusterSettings } from '../api/defaults.ts';
import type { Instance } from '../api/generated/instance.ts';
import type { NetworkForward } from '../api/generated/network-forward.ts';
import { networkACLs, networkAddressSets, networkForwards } from '../api/generated/resources.ts';
import { isServing } from '../api/instance/is-ready.ts';
import { clusterName } from '../api/names.ts';
import { addressesOfPort, spansMembers } from '../api/network/network.ts';
import { keyInNamespaceOf, keyOf } from '../api/resource.ts';
import { canonicalIp } from '../base/net/canonical-ip.ts';
import { acceptForwardStep, type AcceptForwardDeps } from '../reconcilers/policy/acceptance.ts';
import { aclReadyStep, addressSetReadyStep } from '../reconcilers/policy/completeness.ts';
import { forwardTargetsStep, type TargetsDeps } from '../reconcilers/policy/targets.ts';
import { relatedKeys } from '../runtime/key-stream.ts';
import { oldAndNewObjects, createChangePredicate, hasSpecChanged } from '../runtime/what-changed.ts';
import { withoutPort } from '../base/net/without-port.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import type { ControllerInformers } from './informers.ts';
import { countGuardedNics } from './views/acl-view.ts';
import { isInSameNamespace, enqueueOnChange, recountDebounceMs } from './views/wakers.ts';
import type { ClusterView } from './views/cluster-view.ts';
import type { Member } from '../api/generated/member.ts';
import type { Network } from '../api/generated/network.ts';
import type { Labels } from '../api/label-selector.ts';
import { referencesAddressSet } from '../api/policy/compile-policy.ts';
import { targetsInstance, listTargetAddresses } from '../api/policy/forwards.ts';
import { isOnline } from '../reconcilers/member/availability.ts';
import { mayHaveOpenConnections } from '../reconcilers/policy/plan-draining.ts';

const usualPort = 8_443;

/** The controllers of ACLs, address sets and forwards. They only decide and report; members and OVN enforce the result. */
export function createPolicyControllers(
  clusterView: ClusterView,
  tools: ControllerTools,
): readonly Controller[] {
  const { acls, addressSets, clusters, forwards, instances, members, networkPorts, networks } =
    clusterView.informers;
  const { clock } = tools;
  return [
    createController(
      {
        resource: networkACLs,
        informer: acls,
        statusSteps: [aclReadyStep],
        depsFor: (acl) => ({
          getAddressSet: (name: string) => addressSets.get(keyInNamespaceOf(acl, name)),
          countNics: () => countGuardedNics(clusterView, acl),
        }),
        alsoOn: [
          relatedKeys(
            instances,
            (change) =>
              hasOtherNics(change)
                ? oldAndNewObjects(change).flatMap(({ status }) => status?.acls ?? [])
                : [],
            { quietMs: () => recountDebounceMs(clusterView.ledger), clock },
          ),
          enqueueOnChange(clusterView.informers.profiles, acls, clock, { when: hasSpecChanged }),
          enqueueOnChange(addressSets, acls, clock, {
            when: hasSpecChanged,
            concerns: (acl, change) => oldAndNewObjects(change).some((set) => referencesAddressSet(acl, set)),
          }),
        ],
      },
      tools,
    ),
    createController(
      {
        resource: networkAddressSets,
        informer: addressSets,
        statusSteps: [addressSetReadyStep],
        depsFor: () => undefined,
      },
      tools,
    ),
    createController<NetworkForward, AcceptForwardDeps & TargetsDeps>(
      {
        resource: networkForwards,
        informer: forwards,
        statusSteps: [acceptForwardStep, forwardTargetsStep],
        depsFor: (forward) => depsFor(forward, clusterView),
        summarize: (_stored, _draft, unsettled) => unsettled,
        alsoOn: [
          enqueueOnChange(networks, forwards, clock, {
            concerns: ({ spec }, { key }) => spec.network === key,
          }),
          enqueueOnChange(networks, forwards, clock, { when: holdsOtherAddresses }),
          enqueueOnChange(members, forwards, clock, { when: isOtherMember }),
          enqueueOnChange(clusters, forwards, clock, { when: hasSpecChanged }),
          enqueueOnChange(instances, forwards, clock, {
            when: isOtherTarget,
            concerns: (forward, change) =>
              isInSameNamespace(forward, change) &&
              oldAndNewObjects(change).some(({ metadata }) =>
                mayTarget(forward, metadata.name, metadata.labels),
              ),
          }),
          enqueueOnChange(networkPorts, forwards, clock, {
            concerns: (forward, change) =>
              isInSameNamespace(forward, change) &&
              oldAndNewObjects(change).some(
                (port) =>
                  port.spec.network === forward.spec.network &&
                  mayTarget(
                    forward,
                    port.spec.instance,
                    instances.get(keyInNamespaceOf(port, port.spec.instance))?.metadata.labels,
                  ),
              ),
          }),
          enqueueOnChange(forwards, forwards, clock, {
            concerns: (forward, { before, after }) => hasAddressOf(after ?? before, forward),
          }),
        ],
      },
      tools,
    ),
  ];
}

function depsFor(
  forward: NetworkForward,
  { indexes, informers }: ClusterView,
): AcceptForwardDeps & TargetsDeps {
  const { network: name } = forward.spec;
  const network = informers.networks.get(name);
  return {
    listNetworks: () => informers.networks.list(),
    listWithSameAddress: (one) => informers.forwards.list().filter((other) => hasAddressOf(one, other)),
    listClusterAddresses: () => listClusterAddresses(informers),
    getZonePort: () => clusterSettings(informers.clusters.get(clusterName)).zonePort,
    listInstances: () => indexes.instancesByNamespace.of(forward.metadata.namespace ?? ''),
    listForwardingMembers: () => listForwardingMembers(network, informers),
    addressesOf: (instance) =>
      network !== undefined && spansMembers(network)
        ? indexes.portsByInstance
            .of(keyOf(instance))
            .flatMap((port) => (port.spec.network === name ? addressesOfPort(port) : []))
        : (instance.status?.addresses ?? []).flatMap((one) => (one.network === name ? one.address : [])),
  };
}

function listForwardingMembers(network: Network | undefined, { members }: ControllerInformers): string[] {
  return (network?.status?.members ?? []).flatMap(({ name, state }) => {
    const member = members.get(name);
    return state !== 'Pending' && member !== undefined && isOnline(member) ? name : [];
  });
}

/**
 * Whether the instance could be a target. A forward's pass reads its whole namespace, so other instances must not trigger it.
 */
function mayTarget(forward: NetworkForward, name: string, labels: Labels = {}): boolean {
  const { draining = [], targets: current = [] } = forward.status ?? {};
  return (
    targetsInstance(forward, name, labels) ||
    listTargetAddresses(forward).length > 0 ||
    [...current, ...draining].some(({ instance }) => instance === name)
  );
}

function hasAddressOf(one: NetworkForward | undefined, other: NetworkForward): boolean {
  return one !== undefined && canonicalIp(one.spec.listenAddress) === canonicalIp(other.spec.listenAddress);
}

function listClusterAddresses({ clusters, members }: ControllerInformers) {
  const virtual = clusters.get(clusterName)?.spec?.virtualAddress;
  const ofMembers = members.list().flatMap(({ spec, status }) => {
    const port = Number(/:(\d+)$/.exec(spec.address)?.[1] ?? usualPort);
    const own = withoutPort(spec.address);
    return [own, ...(status?.addresses ?? [])].map((address) => ({ address, port }));
  });
  return [...ofMembers, ...(virtual ? [{ address: virtual.address, port: virtual.port ?? usualPort }] : [])];
}

const hasOtherNics = createChangePredicate(({ metadata, status }: Instance) => [
  metadata.generation,
  status?.acls,
]);
const isOtherTarget = createChangePredicate((one: Instance) =>
  isServing(one)
    ? [one.metadata.labels, one.status?.member, one.status?.addresses]
    : mayHaveOpenConnections(one),
);
const holdsOtherAddresses = createChangePredicate(({ metadata, status }: Network) => [
  ...[metadata.uid, metadata.generation],
  ...[status?.ipv4Address, status?.ipv6Address, status?.ovn],
]);
const isOtherMember = createChangePredicate((one: Member) => [
  one.metadata.uid,
  one.metadata.generation,
  isOnline(one),
]);
