import { isDeepStrictEqual } from 'node:util';
import { withoutWitnesses } from '../api/cluster/witness.ts';
import type { Member } from '../api/generated/member.ts';
import type { Network } from '../api/generated/network.ts';
import type { Profile } from '../api/generated/profile.ts';
import { networks as resource } from '../api/generated/resources.ts';
import { clusterName } from '../api/names.ts';
import { keyOfNetworkAcl, listsAcl } from '../api/policy/compile-policy.ts';
import { isJoinedBridge, spansMembers } from '../api/network/network.ts';
import { lacksParent } from '../api/network/parent-network.ts';
import { departedParts, type DepartedPartsDeps } from '../reconcilers/departed-parts.ts';
import { inUse, protection, type InUseDeps } from '../reconcilers/in-use.ts';
import { allocation, type AllocationDeps } from '../reconcilers/network/allocation.ts';
import { encrypted, type EncryptedDeps } from '../reconcilers/network/encryption.ts';
import { readiness } from '../reconcilers/network/readiness.ts';
import type { ReadyDeps } from '../reconcilers/created-on-members.ts';
import { joined, type JoinedDeps } from '../reconcilers/network/joined.ts';
import { peering, type PeeringDeps } from '../reconcilers/network/peering.ts';
import { claimsOf } from '../reconcilers/network/subnet-claims.ts';
import { programmed } from '../reconcilers/ovn/programmed.ts';
import { guarded, type GuardedDeps } from '../reconcilers/policy/completeness.ts';
import type { InformerChange } from '../runtime/informer.ts';
import { differsIn, isOtherSpec } from '../runtime/what-changed.ts';
import { withoutPort } from '../base/net/without-port.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import { isOtherLayout } from './views/network-changes.ts';
import { partHolders } from './views/part-holders.ts';
import { onAvailability, onChange, onUserCount, onUnblocked } from './views/wakers.ts';
import type { World } from './views/world.ts';
import { withGrants, type GrantedDeps } from '../reconcilers/network/granted.ts';

type NetworkDeps = AllocationDeps &
  DepartedPartsDeps &
  EncryptedDeps &
  GrantedDeps &
  GuardedDeps &
  InUseDeps &
  JoinedDeps &
  PeeringDeps &
  ReadyDeps;

export function createNetworkController(world: World, tools: ControllerTools): Controller {
  const { claims, informers, references, listOnlineMembers } = world;
  const { members, networkPorts, networks, profiles } = informers;
  const { clock } = tools;
  const depsFor = (network: Network): NetworkDeps => ({
    claims,
    getCluster: () => informers.clusters.get(clusterName),
    listOnlineMembers: () => listTakingPart(network, listOnlineMembers()),
    listMembers: () => withoutWitnesses(members.list()),
    getNetwork: (name) => networks.get(name),
    hasAcl: (entry) => informers.acls.get(keyOfNetworkAcl(entry)) !== undefined,
    hasMember: world.hasMember,
    ...buildAllocationDeps(informers),
    listUsers: () => [
      ...references.listUsers(resource, network.metadata),
      ...listRouted(network, networks.list()),
    ],
    listInstanceAddresses: () =>
      references
        .instancesOf(resource, network.metadata)
        .flatMap(({ status }) => status?.addresses?.map(({ address }) => address) ?? []),
    listHolders: () => partHolders(network.status?.members, listOnlineMembers()),
  });
  return createController<Network, NetworkDeps>(
    {
      resource,
      informer: networks,
      metadataSteps: [protection],
      statusSteps: [
        departedParts,
        inUse,
        encrypted,
        peering,
        allocation,
        joined,
        programmed,
        guarded,
        withGrants(readiness),
      ],
      deletionSteps: [departedParts, inUse],
      depsFor,
      summarize: (_stored, _draft, unsettled) => unsettled,
      undo(key) {
        if (networks.get(key) === undefined) claims.set(key, []);
      },
      alsoOn: [
        onAvailability(informers, networks, clock),
        onChange(informers.acls, networks, clock, {
          when: ({ before, after }) => before === undefined || after === undefined,
          concerns: (network, { key }) => listsAcl(network, key),
        }),
        onChange(informers.clusters, networks, clock, {
          when: isOtherSpec,
          concerns: (network) => network.spec.raw !== undefined || spansMembers(network),
        }),
        onUserCount(world, resource, clock),
        onChange(profiles, networks, clock, { when: isOtherWiring }),
        onChange(networks, networks, clock, {
          when: (change) => isOtherLayout(change) || isSubnetChange(change),
        }),
        onChange(members, networks, clock, { when: isOtherAddress, concerns: isJoinedBridge }),
        onUnblocked(networkPorts, networks, clock, { when: isOtherSpec, waits: lacksNodeAddress }),
      ],
    },
    tools,
  );
}

/** Omits the members that have no parent interface, unless no member has one. */
function listTakingPart(network: Network, members: readonly string[]): readonly string[] {
  const taking = members.filter((member) => !lacksParent(network, member));
  return taking.length > 0 ? taking : members;
}

/** Returns the networks that use this one as their uplink. */
function listRouted({ metadata }: Network, all: readonly Network[]): readonly string[] {
  return all
    .filter(({ spec }) => spec.ovn?.uplink === metadata.name)
    .map((other) => `network ${other.metadata.name}`);
}

/** Other networks may be waiting for the subnet, or may have been given the same one concurrently. */
function isSubnetChange({ before, after }: InformerChange<Network>): boolean {
  const subnetsOf = (network: Network | undefined) => (network === undefined ? [] : claimsOf(network));
  return !isDeepStrictEqual(subnetsOf(before), subnetsOf(after));
}

/** A device can also override a NIC of an earlier profile, and so change which instances use any network. */
const isOtherWiring = differsIn(({ spec }: Profile) => spec.devices);

const isOtherAddress = differsIn(({ spec, status }: Member) => [
  spec.address,
  spec.roles,
  status?.address,
  status?.addresses,
]);

function lacksNodeAddress({ status }: Network): boolean {
  return status?.ipv4Address !== undefined && status.nodes?.some((node) => !node.ipv4Address) === true;
}

interface AddressSources {
  readonly members: { list(): readonly Member[] };
  readonly networks: { list(): readonly Network[] };
}

export function buildAllocationDeps(sources: AddressSources): AllocationDeps {
  return {
    listNetworks: () => sources.networks.list(),
    listForeignSubnets: () => hostAddresses(sources).map((address) => `${address}/16`),
    listHostAddresses: () => hostAddresses(sources),
  };
}

/** Members report their addresses without prefix lengths. Avoiding a /16 around each keeps a new subnet clear of most sites. */
function hostAddresses({ members }: AddressSources): readonly string[] {
  return members
    .list()
    .flatMap(({ spec, status }) => [withoutPort(spec.address), ...(status?.addresses ?? [])]);
}
