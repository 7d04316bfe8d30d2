import { isDeepStrictEqual } from 'node:util';
import { listUpgradeBlockers } from '../api/cluster/upgrade-blockers.ts';
import type { Cluster } from '../api/generated/cluster.ts';
import type { Member } from '../api/generated/member.ts';
import type { Network } from '../api/generated/network.ts';
import { clusters as resource } from '../api/generated/resources.ts';
import { listConfiguredTunnelEndpoints } from '../api/network/encryption.ts';
import { keyOf } from '../api/resource.ts';
import { nowLowerBound } from '../base/clock.ts';
import {
  caRotationStep,
  type CaRotationControl,
  type CaRotationDeps,
} from '../reconcilers/cluster/ca-rotation.ts';
import { certificateExpiryStep, type CertificatesDeps } from '../reconcilers/cluster/certificates.ts';
import { featureLevelStep, type FeatureLevelDeps } from '../reconcilers/cluster/feature-level.ts';
import { membershipStatusStep, type MembershipDeps } from '../reconcilers/cluster/membership.ts';
import { wireGuardPeersStep, type WireGuardPeersDeps } from '../reconcilers/network/encryption.ts';
import { createChangePredicate } from '../runtime/what-changed.ts';
import { listKeysWhere, notifiedKeys, periodicKeys } from '../runtime/key-stream.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import { isRelevantMemberChange } from './views/bookkeeping.ts';
import { memberSilenceThresholdMs, type DatabaseControl } from './views/database-view.ts';
import { enqueueOnChange } from './views/wakers.ts';
import type { ClusterView } from './views/cluster-view.ts';

type ClusterDeps = CaRotationDeps & CertificatesDeps & FeatureLevelDeps & MembershipDeps & WireGuardPeersDeps;

const compareEveryMs = 1_000;
const lookEveryMs = 30_000;

const isOtherPeer = createChangePredicate(({ spec, status }: Member) => [
  spec.address,
  spec.roles,
  status?.address,
  status?.wireGuardKey,
]);
const isOtherEndpoint = createChangePredicate((network: Network) => listConfiguredTunnelEndpoints([network]));

export function createClusterController(
  { informers, database }: ClusterView,
  {
    clusterId,
    authority,
    leaderLevel,
    departures,
  }: Pick<ClusterDeps, 'clusterId' | 'leaderLevel'> &
    Pick<DatabaseControl, 'departures'> & { readonly authority: CaRotationControl },
  tools: ControllerTools,
): Controller {
  const { backupSchedules, clusters, members, networks } = informers;
  const deps: ClusterDeps = {
    clusterId,
    leaderLevel,
    leadingSinceMs: nowLowerBound(tools.clock),
    isHeard(member) {
      const { isHeard, ms } = database.silenceOf(member);
      return isHeard && ms < memberSilenceThresholdMs && !departures.names.has(member);
    },
    announce: (cluster, message) => tools.events.record(cluster, 'Normal', 'FeatureLevelRaised', message),
    nowMs: () => nowLowerBound(tools.clock),
    exchange: () => authority.exchange(),
    memberNames: () => authority.memberNames(),
    advanceRotation: (from, move, signal) => authority.advanceRotation(from, move, signal),
    listMembers: () => members.list(),
    listUpgradeBlockers: () => listUpgradeBlockers({ backupSchedules: backupSchedules.list() }),
    listNetworks: () => networks.list(),
    memberCount: () => members.list().length,
    nodes: () =>
      database.nodes()?.map(({ name, role, isLeader }) => ({ name, isLeader, isVoter: role === 'voter' })),
  };
  // The database emits no events, so it is polled. Most polls find no change.
  const isOutdated = ({ spec, status }: Cluster): boolean => {
    const hold = status?.upgradeHold;
    if (hold !== undefined && !isDeepStrictEqual(deps.listUpgradeBlockers(), hold.blockers ?? []))
      return true;
    // The end of a hold may be waiting for a heartbeat.
    if (status?.upgradeHold !== undefined && spec?.upgradeHold?.finish?.level === status.upgradeHold.level)
      return true;
    const nodes = deps.nodes();
    if (nodes === undefined) return false;
    const leader = nodes.find(({ isLeader }) => isLeader)?.name;
    return leader !== status?.leader || nodes.filter(({ isVoter }) => isVoter).length !== status?.voterCount;
  };
  return createController<Cluster, ClusterDeps>(
    {
      resource,
      informer: clusters,
      statusSteps: [
        wireGuardPeersStep,
        membershipStatusStep,
        featureLevelStep,
        caRotationStep,
        certificateExpiryStep,
      ],
      deletionSteps: [membershipStatusStep],
      depsFor: () => deps,
      alsoOn: [
        enqueueOnChange(members, clusters, tools.clock, { when: isRelevantMemberChange }),
        enqueueOnChange(members, clusters, tools.clock, { when: isOtherPeer }),
        enqueueOnChange(networks, clusters, tools.clock, { when: isOtherEndpoint }),
        notifiedKeys(authority, () => clusters.list().map(keyOf)),
        periodicKeys(() => listKeysWhere(clusters, isOutdated), compareEveryMs, tools.clock),
        periodicKeys(() => clusters.list().map(keyOf), lookEveryMs, tools.clock),
      ],
    },
    tools,
  );
}
