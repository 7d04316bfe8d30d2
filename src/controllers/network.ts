import { isDeepStrictEqual } from 'node:util';
import { withoutWitnesses } from '../api/cluster/witness.ts';
import type { Member } from '../api/generated/member.ts';
import type { Network } from '../api/generated/network.ts';
import type { Profile } from '../api/generated/profile.ts';
import { networks as resource } from '../api/generated/resources.ts';
import { clusterName } from '../api/names.ts';
import { keyOfNetworkAcl, networkListsAcl } from '../api/policy/compile-policy.ts';
import { isOverlayBridge, spansMembers } from '../api/network/network.ts';
import { lacksParent } from '../api/network/parent-network.ts';
import {
  pruneRemovedMembersStep,
  type PruneRemovedMembersDeps,
} from '../reconcilers/prune-removed-members-step.ts';
import { inUseStep, inUseProtectionStep, type InUseDeps } from '../reconcilers/in-use.ts';
import { subnetAllocationStep, type AllocationDeps } from '../reconcilers/network/allocation.ts';
import { encryptionStatusStep, type EncryptionStatusDeps } from '../reconcilers/network/encryption.ts';
import { readinessStep } from '../reconcilers/network/readiness.ts';
import type { ReadyDeps } from '../reconcilers/created-on-members.ts';
import { tunnelMeshStep, type TunnelMeshDeps } from '../reconcilers/network/joined.ts';
import { peeringStep, type PeeringDeps } from '../reconcilers/network/peering.ts';
import { subnetClaimsOf } from '../reconcilers/network/subnet-claims.ts';
import { awaitOvnProgrammedStep } from '../reconcilers/ovn/programmed.ts';
import { requireNetworkAclsStep, type RequireNetworkAclsDeps } from '../reconcilers/policy/completeness.ts';
import type { InformerChange } from '../runtime/informer.ts';
import { createChangePredicate, hasSpecChanged } from '../runtime/what-changed.ts';
import { withoutPort } from '../base/net/without-port.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import { hasNetworkTopologyChanged } from './views/network-changes.ts';
import { listMembersPendingCleanup } from './views/list-members-pending-cleanup.ts';
import {
  enqueueOnMemberAvailability,
  enqueueOnOtherUserChange,
  enqueueOnChange,
  enqueueOnUsedByChange,
  enqueueWhenUnblocked,
} from './views/wakers.ts';
import type { ClusterView } from './views/cluster-view.ts';
import { withDnsmasqGrantCheck, type DnsmasqGrantDeps } from '../reconcilers/network/granted.ts';

type NetworkDeps = AllocationDeps &
  PruneRemovedMembersDeps &
  EncryptionStatusDeps &
  DnsmasqGrantDeps &
  RequireNetworkAclsDeps &
  InUseDeps &
  TunnelMeshDeps &
  PeeringDeps &
  ReadyDeps;

export function createNetworkController(clusterView: ClusterView, tools: ControllerTools): Controller {
  const { claims, informers, references, listOnlineMembers } = clusterView;
  const { members, networkPorts, networks, profiles } = informers;
  const { clock } = tools;
  const depsFor = (network: Network): NetworkDeps => ({
    claims,
    getCluster: () => informers.clusters.get(clusterName),
    listOnlineMembers: () => listTakingPart(network, listOnlineMembers()),
    listMembers: () => withoutWitnesses(members.list()),
    getNetwork: (name) => networks.get(name),
    hasAcl: (entry) => informers.acls.get(keyOfNetworkAcl(entry)) !== undefined,
    hasMember: clusterView.hasMember,
    ...buildAllocationDeps(informers),
    listUsers: () => references.listUsers(resource, network.metadata),
    listInstanceAddresses: () =>
      references
        .instancesOf(resource, network.metadata)
        .flatMap(({ status }) => status?.addresses?.map(({ address }) => address) ?? []),
    listHolders: () => listMembersPendingCleanup(network.status?.members, listOnlineMembers()),
  });
  return createController<Network, NetworkDeps>(
    {
      resource,
      informer: networks,
      metadataSteps: [inUseProtectionStep],
      statusSteps: [
        pruneRemovedMembersStep,
        inUseStep,
        encryptionStatusStep,
        peeringStep,
        subnetAllocationStep,
        tunnelMeshStep,
        awaitOvnProgrammedStep,
        requireNetworkAclsStep,
        withDnsmasqGrantCheck(readinessStep),
      ],
      deletionSteps: [pruneRemovedMembersStep, inUseStep],
      depsFor,
      summarize: (_stored, _draft, unsettled) => unsettled,
      undo(key) {
        if (networks.get(key) === undefined) claims.set(key, []);
      },
      alsoOn: [
        enqueueOnMemberAvailability(informers, networks, clock),
        enqueueOnChange(informers.acls, networks, clock, {
          when: ({ before, after }) => before === undefined || after === undefined,
          concerns: (network, { key }) => networkListsAcl(network, key),
        }),
        enqueueOnChange(informers.clusters, networks, clock, {
          when: hasSpecChanged,
          concerns: (network) => network.spec.raw !== undefined || spansMembers(network),
        }),
        enqueueOnUsedByChange(clusterView, resource, clock),
        enqueueOnOtherUserChange(clusterView, resource, clock),
        enqueueOnChange(profiles, networks, clock, { when: isOtherWiring }),
        enqueueOnChange(networks, networks, clock, {
          when: (change) => hasNetworkTopologyChanged(change) || isSubnetChange(change),
        }),
        enqueueOnChange(members, networks, clock, { when: isOtherAddress, concerns: isOverlayBridge }),
        enqueueWhenUnblocked(networkPorts, networks, clock, {
          when: hasSpecChanged,
          waits: lacksNodeAddress,
        }),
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
/** Other networks may be waiting for the subnet, or may have been given the same one concurrently. */
function isSubnetChange({ before, after }: InformerChange<Network>): boolean {
  const subnetsOf = (network: Network | undefined) => (network === undefined ? [] : subnetClaimsOf(network));
  return !isDeepStrictEqual(subnetsOf(before), subnetsOf(after));
}

/** A device can also override a NIC of an earlier profile, and so change which instances use any network. */
const isOtherWiring = createChangePredicate(({ spec }: Profile) => spec.devices);

const isOtherAddress = createChangePredicate(({ spec, status }: Member) => [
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
