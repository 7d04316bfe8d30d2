import { sharedKinds } from '../api/sharing.ts';
import { controllerComponent } from '../api/names.ts';
import type { OvnSigner } from '../api/network/ovn.ts';
import type { CompileExpression } from '../api/placement/placement-program.ts';
import type { Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import { raceWithAbort } from '../base/race-with-abort.ts';
import type { Random } from '../runtime/backoff.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';
import { createEventRecorder, eventDelayMs } from '../runtime/record-event.ts';
import type { WorkQueueCounts } from '../runtime/work-queue.ts';
import type { CaRotationControl } from '../reconcilers/cluster/ca-rotation.ts';
import { createBackupRestoreController } from './backup-restore.ts';
import { createCephClusterController, createCephDiskController } from './ceph.ts';
import { createClaimController } from './claims.ts';
import { createClusterController } from './cluster.ts';
import { createClusterGroupController } from './cluster-group.ts';
import type { ControllerTools } from './controller.ts';
import { createRoleController } from './database-roles.ts';
import { createDisruptionBudgetController } from './disruption-budget.ts';
import { createFailoverController } from './healing/failover.ts';
import { createFenceAgents, type RunHook } from './healing/fence-agents.ts';
import { createFenceDeviceController } from './healing/fence-device.ts';
import { createHealingController } from './healing/healing.ts';
import { createStandbyController } from './healing/standby.ts';
import { createImageController } from './image.ts';
import type { ControllerInformers } from './informers.ts';
import { createInstancePortsController } from './instance-ports.ts';
import { createInstanceSetController } from './instance-set.ts';
import { createInstanceController } from './instance.ts';
import { createMaintenanceReviewController } from './maintenance-review.ts';
import { createMaintenanceController } from './maintenance.ts';
import { createMemberController, type MemberControl } from './member.ts';
import { createNetworkPortController } from './network-port.ts';
import { createNetworkZoneController } from './network-zone.ts';
import { createNetworkController } from './network.ts';
import { createOvnController } from './ovn/ovn.ts';
import { createPolicyControllers } from './network-policies.ts';
import { createBackupScheduleController } from './backup-schedule.ts';
import { createPassiveKindControllers } from './passive-kinds.ts';
import { createPlacementGroupController } from './placement-group.ts';
import { createProfileController } from './profile.ts';
import { ReachabilityMonitor, type MemberProbe } from './reachability.ts';
import { createRenameController } from './rename.ts';
import { createRestrictionController } from './restriction.ts';
import { createSharingController } from './sharing.ts';
import { createShutdownController } from './shutdown.ts';
import { createSnapshotController } from './snapshot.ts';
import { createSnapshotScheduleController, withProfileSchedules } from './snapshot-schedule.ts';
import { createStoragePoolController } from './storage-pool.ts';
import { createStorageVolumeController } from './storage-volume.ts';
import { createReplicatorController } from './transfer/replicator.ts';
import type { TransferClients } from './transfer/transfer-endpoint.ts';
import { createTransferController } from './transfer/transfer.ts';
import { createTrashController } from './trash.ts';
import { createUnknownInstancesController } from './unknown-instances.ts';
import { createUpgradeController } from './upgrade.ts';
import { createDatabaseView, type DatabaseControl } from './views/database-view.ts';
import { createClusterView } from './views/cluster-view.ts';
import { createOperationController, type OperationTools } from './operation.ts';
import { createExpiredInstancesController } from './expired-instances.ts';
import { createEphemeralInstancesController } from './ephemeral-instances.ts';
import { createSurvivalController } from './healing/survival.ts';

export interface ControllersDeps {
  /** This client's writes must fail once another member leads: see `leaderHeaders`. */
  readonly clusterApi: ClusterApi;
  /** The caller starts the informers. */
  readonly informers: ControllerInformers;
  readonly clusters: TransferClients;
  readonly connectAsRequester: OperationTools['connectAsRequester'];
  readonly database: DatabaseControl;
  readonly probe: MemberProbe;
  /** Ensures that a join token exists for this name, and returns its Secret. */
  readonly offerJoinToken: (memberName: string, signal: AbortSignal) => Promise<string>;
  readonly preSharedKeys: MemberControl['preSharedKeys'];
  /** Revokes the tokens with which this member's host could rejoin. */
  readonly revokeJoinTokens: (memberName: string, signal: AbortSignal) => Promise<void>;
  /** The API server's CEL compiler, for the placement program. */
  readonly compileExpression: CompileExpression;
  readonly clusterId: string;
  readonly authority: CaRotationControl;
  readonly runHook: RunHook;
  readonly ovnSigner: OvnSigner;
  /** The member that runs the controllers. */
  readonly memberName: string;
  /** The newest feature level of that member's release. */
  readonly leaderLevel: number;
  /** Whether this member has known no earlier leader since it started, as after a power cut of all hosts. */
  readonly isColdStart?: boolean;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

export interface Controllers {
  /** Waits for the caches, then reconciles until the signal aborts. Call it only once. */
  run(signal: AbortSignal): Promise<void>;
  counts(): Readonly<Record<string, WorkQueueCounts>>;
}

/** Creates all controllers for one term, so that no assumption survives from before another member led. */
export function createControllers(deps: ControllersDeps): Controllers {
  const { clusterApi, informers, database, authority, memberName, clock, random, logger } = deps;
  const { clusterId, isColdStart = false, offerJoinToken, revokeJoinTokens } = deps;
  const events = createEventRecorder({
    clusterApi,
    component: controllerComponent,
    delayMs: eventDelayMs,
    host: memberName,
    clock,
    random,
    logger,
  });
  const tools: ControllerTools = { clusterApi, events, clock, random, logger };
  const clusterView = createClusterView(
    informers,
    createDatabaseView({ database, clock, memberName }),
    deps.compileExpression,
  );
  const fenceAgents = createFenceAgents(clusterApi, deps.runHook);
  const reachability = new ReachabilityMonitor(
    clusterView,
    { probe: deps.probe, departures: database.departures, memberName },
    tools,
  );
  const controllers = [
    reachability.controller,
    createRoleController(clusterView, database, tools, (name) => reachability.isFailing(name)),
    createClusterController(
      clusterView,
      { clusterId, authority, leaderLevel: deps.leaderLevel, departures: database.departures },
      tools,
    ),
    createMemberController(
      clusterView,
      {
        remove: (name, signal, manner) => database.remove(name, signal, manner),
        offerJoinToken,
        preSharedKeys: deps.preSharedKeys,
        revokeJoinTokens,
        isColdStart,
        reachability,
      },
      tools,
    ),
    createClusterGroupController(clusterView, tools),
    createPlacementGroupController(clusterView, tools),
    createRestrictionController(clusterView, tools),
    createInstanceController(clusterView, { ...tools, clusterApi }),
    createInstanceSetController(clusterView, clusterApi, tools, isColdStart),
    createEphemeralInstancesController(informers.instances, clusterApi, tools),
    createExpiredInstancesController(informers.instances, tools),
    createRenameController(clusterView, clusterApi, tools),
    createClaimController(clusterView, tools),
    createOperationController(informers, { ...deps, events }),
    createMaintenanceController(clusterView, tools),
    createMaintenanceReviewController(clusterView, { ...tools, clusterApi }),
    createUpgradeController(informers.clusters, { ...tools, clusterApi }),
    createShutdownController(clusterView, isColdStart, tools),
    createDisruptionBudgetController(clusterView, tools),
    createUnknownInstancesController(clusterView, tools),
    createHealingController(clusterView, fenceAgents, { ...tools, clusterApi }),
    createStandbyController(clusterView, { ...tools, clusterApi }),
    createSurvivalController(clusterView, tools),
    createFenceDeviceController(clusterView, fenceAgents, tools),
    createFailoverController(clusterView, { ...tools, ...fenceAgents, clusterApi }),
    createImageController(clusterView, { ...tools, clusterApi }),
    createProfileController(clusterView, tools),
    createBackupScheduleController(informers, tools),
    ...createPassiveKindControllers(informers, tools),
    ...sharedKinds.map((kind) => createSharingController(kind, informers, clusterApi, tools)),
    createSnapshotController(clusterView, { ...tools, clusterApi }),
    createSnapshotScheduleController(
      'snapshot-schedule',
      withProfileSchedules(clusterView),
      clusterView,
      clusterApi,
      tools,
    ),
    createSnapshotScheduleController(
      'volume-schedule',
      clusterView.informers.storageVolumes,
      clusterView,
      clusterApi,
      tools,
    ),
    createTransferController(informers.transfers, { ...tools, clusterApi, clusters: deps.clusters }),
    createReplicatorController(informers, { ...tools, clusterApi, clusters: deps.clusters }),
    createStoragePoolController(clusterView, tools),
    createStorageVolumeController(clusterView, tools),
    createBackupRestoreController(informers, clusterApi, tools),
    createTrashController(informers, clusterApi, tools),
    createCephClusterController(informers, clusterApi, tools),
    createCephDiskController(informers, tools),
    createNetworkController(clusterView, tools),
    createOvnController(informers, deps, tools),
    ...createPolicyControllers(clusterView, tools),
    createInstancePortsController(clusterView, clusterApi, tools),
    createNetworkPortController(clusterView, tools),
    createNetworkZoneController(clusterView, tools),
  ];
  return {
    counts: () => Object.fromEntries(controllers.map(({ name, counts }) => [name, counts])),
    async run(signal) {
      try {
        if (!(await haveSynced(informers, signal))) return;
        logger.info({ controllers: controllers.length }, 'caches synced, controllers started');
        await Promise.all([events.run(signal), ...controllers.map((controller) => controller.run(signal))]);
      } finally {
        clusterView.close();
      }
    },
  };
}

/** Waits for the caches. Returns false if the signal aborted the wait. */
async function haveSynced(informers: ControllerInformers, signal: AbortSignal): Promise<boolean> {
  const filled = Promise.all(Object.values(informers).map(({ synced }) => synced));
  await raceWithAbort(filled, signal).catch(() => undefined); // only the signal makes it fail
  return !signal.aborted;
}
