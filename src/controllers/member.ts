import { hasFeature } from '../api/cluster/features.ts';
import { findShutdown } from '../api/cluster/shutdown.ts';
import { isMemberIn, reachableCondition } from '../api/cluster/member-state.ts';
import { findCondition, isTrue } from '../api/conditions.ts';
import { coldStartGraceMs } from '../api/defaults.ts';
import type { Member } from '../api/generated/member.ts';
import { members as resource } from '../api/generated/resources.ts';
import { clusterName } from '../api/names.ts';
import { keyOf } from '../api/resource.ts';
import { isDeleting } from '../reconcilers/finalizers.ts';
import { planMember } from '../reconcilers/maintenance/plan-member.ts';
import { expectedAbsenceStep, type ExpectedAbsenceDeps } from '../reconcilers/member/awaited.ts';
import { databaseRoleStep, type DatabaseRoleDeps } from '../reconcilers/member/database-role.ts';
import {
  deleteAfterEvacuationStep,
  deleteUnjoinedMemberOnRequestStep,
  type DecommissionDeps,
} from '../reconcilers/member/decommission.ts';
import { pruneDiscardRequestsStep } from '../reconcilers/member/discards.ts';
import { evacuationProgressStep, type EvacuationDeps } from '../reconcilers/member/evacuation.ts';
import { instanceCountStep, type InstanceCountDeps } from '../reconcilers/member/instance-count.ts';
import {
  bindKeyBeforeRemovalStep,
  joinTokenStep,
  type JoinTokenStepDeps,
} from '../reconcilers/member/joined.ts';
import { onlineConditionStep, type OnlineDeps, summarizeMember } from '../reconcilers/member/online.ts';
import { reachableConditionStep, type ReachableDeps } from '../reconcilers/member/reachable.ts';
import {
  memberFinalizerStep,
  memberRemovalStep,
  type MemberFinalizerDeps,
  type RemovalDeps,
} from '../reconcilers/member/removal.ts';
import { listKeysWhere, periodicKeys, relatedKeys } from '../runtime/key-stream.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import { createRemovalActions } from './member-removal.ts';
import type { DatabaseControl } from './views/database-view.ts';
import { listAffectedMaintenanceMembers, gatherMaintenanceInputs } from './views/maintenance-view.ts';
import { gatherMemberRemovalInputs } from './views/removal-view.ts';
import { isReferenceChange, enqueueOnChange, recountDebounceMs } from './views/wakers.ts';
import type { ClusterView } from './views/cluster-view.ts';

type MemberDeps = ExpectedAbsenceDeps &
  DatabaseRoleDeps &
  DecommissionDeps &
  EvacuationDeps &
  InstanceCountDeps &
  JoinTokenStepDeps &
  MemberFinalizerDeps &
  OnlineDeps &
  ReachableDeps &
  RemovalDeps;

export interface MemberControl extends Pick<DatabaseControl, 'remove'> {
  readonly isColdStart: boolean;
  readonly reachability: ReachableDeps;
  readonly offerJoinToken: JoinTokenStepDeps['offerToken'];
  readonly preSharedKeys: JoinTokenStepDeps['preSharedKeys'];
  readonly revokeJoinTokens: RemovalDeps['revokeJoinTokens'];
}

// The resync is cheap: a pass costs one copy of the object, and writes only what changed.
const lookEveryMs = 2_000;
const settledLookEveryMs = 30_000;
// Missing heartbeats cause no event, so the in-memory state is polled, which costs little more than waking the process. The
// interval is shorter while a member has just joined or changed, because a user is waiting for that.
const compareEveryMs = 1_000;
const promptCompareEveryMs = 200;
const recentMs = 30_000;

export function createMemberController(
  clusterView: ClusterView,
  control: MemberControl,
  tools: ControllerTools,
): Controller {
  const { informers, database, ledger, settings } = clusterView;
  const { clusters, members, instances } = informers;
  const { clock } = tools;
  const maintenance = gatherMaintenanceInputs(clusterView, clock);
  const deps: MemberDeps = {
    planOf: (member) => planMember(member, maintenance),
    nowMs: () => clock.now(),
    offlineThresholdMs: () => settings().offlineThresholdSeconds * 1_000,
    silenceOf: database.silenceOf,
    reachabilityOf: control.reachability.reachabilityOf,
    probeNow: control.reachability.probeNow,
    isColdStart: control.isColdStart,
    coldStartMs: () => coldStartGraceMs(clusters.get(clusterName)),
    isShuttingDown: () => findShutdown(clusters.get(clusterName)) !== undefined,
    clusterLevel: () => clusters.get(clusterName)?.status?.featureLevel,
    nodeOf: database.nodeOf,
    upstreamOf: (member) =>
      hasFeature(clusters.get(clusterName)?.status, 'relayStatus') ? database.upstreamOf(member) : undefined,
    countInstances: (member) => ledger.keysOn(member).length,
    offerToken: control.offerJoinToken,
    preSharedKeys: control.preSharedKeys,
    isInDatabase: (member) => database.nodes() && database.nodeOf(member) !== undefined,
    ...gatherMemberRemovalInputs(clusterView),
    revokeJoinTokens: control.revokeJoinTokens,
    removeFromDatabase: async (member, manner, signal) => {
      const isMember = database.nodes()?.some(({ name }) => name === member) ?? true;
      if (isMember) await control.remove(member, signal, manner);
    },
    ...createRemovalActions(clusterView, tools),
  };
  const isOutdated = (member: Member): boolean => isShownWrongly(member, deps);
  const compareMs = (): number =>
    members.list().some((member) => isRecent(member, clock.now())) ? promptCompareEveryMs : compareEveryMs;
  return createController<Member, MemberDeps>(
    {
      resource,
      informer: members,
      metadataSteps: [memberFinalizerStep, pruneDiscardRequestsStep],
      statusSteps: [
        deleteUnjoinedMemberOnRequestStep,
        joinTokenStep,
        evacuationProgressStep,
        expectedAbsenceStep,
        reachableConditionStep,
        onlineConditionStep,
        databaseRoleStep,
        instanceCountStep,
        deleteAfterEvacuationStep,
      ],
      deletionSteps: [
        onlineConditionStep,
        databaseRoleStep,
        instanceCountStep,
        bindKeyBeforeRemovalStep,
        memberRemovalStep,
      ],
      depsFor: () => deps,
      summarize: summarizeMember,
      alsoOn: [
        periodicKeys(() => members.list().map(keyOf), settledLookEveryMs, clock),
        periodicKeys(() => listKeysWhere(members, isUnsettled), lookEveryMs, clock),
        periodicKeys(() => listKeysWhere(members, isOutdated), compareMs, clock),
        relatedKeys(instances, listAffectedMaintenanceMembers, { quietMs: 200, clock }),
        enqueueOnChange(clusters, members, clock, {
          when: ({ before, after }) => before?.status?.featureLevel !== after?.status?.featureLevel,
        }),
        relatedKeys(
          instances,
          (change) =>
            isReferenceChange(change)
              ? [change.before?.status?.member, change.after?.status?.member].filter(
                  (name) => name !== undefined,
                )
              : [],
          { quietMs: () => 500 + recountDebounceMs(ledger), clock },
        ),
      ],
    },
    tools,
  );
}

/** Whether the Member's status differs from the leader's in-memory state. */
function isShownWrongly({ metadata, status }: Member, deps: MemberDeps): boolean {
  const { name } = metadata;
  const { ms, isHeard } = deps.silenceOf(name);
  const isSilent = ms >= deps.offlineThresholdMs();
  const isShownOnline = isTrue(status, 'Online');
  const isShownLeading = status?.roles?.includes('database-leader') === true;
  const node = deps.nodeOf(name);
  const probed = isDeleting(metadata) ? undefined : deps.reachabilityOf(name);
  return (
    (probed !== undefined && probed.reason !== findCondition(status, reachableCondition)?.reason) ||
    (isSilent && isShownOnline) ||
    (isHeard && !isSilent && (!isShownOnline || status?.awaitedSince !== undefined)) ||
    (node !== undefined && isShownOnline && status?.follows !== deps.upstreamOf?.(name)) ||
    (node !== undefined && (node.role !== status?.databaseRole || node.isLeader !== isShownLeading))
  );
}

function isRecent({ metadata, status }: Member, nowMs: number): boolean {
  const changed = status?.since ?? metadata.creationTimestamp;
  return changed === undefined || nowMs - Date.parse(changed) < recentMs;
}

function isUnsettled(member: Member): boolean {
  return isDeleting(member.metadata) || !isMemberIn(member, 'Online') || !isTrue(member.status, 'Online');
}
