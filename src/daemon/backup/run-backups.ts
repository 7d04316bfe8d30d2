import { restoreUserExtraKey } from '../../api/cluster/backup.ts';
import type { ApiServer } from '../../apiserver/api-server.ts';
import { createDirectoryProbe } from '../../backup/directory-probe.ts';
import { reconcileDrills } from '../../backup/drill/reconcile-drills.ts';
import { reconcilePoints } from '../../backup/points/reconcile-points.ts';
import { reconcileBackups, type BackupDeps } from '../../backup/reconcile-backups.ts';
import { reconcileRestores, type RestoreDeps } from '../../restore/reconcile-restores.ts';
import { oneAtATime } from '../../base/keyed-mutex.ts';
import type { Membership } from '../../consensus/membership/membership.ts';
import type { Store } from '../../consensus/store/store.ts';
import { buildHostAgentPaths } from '../../hostagent/shared/host-agent-paths.ts';
import type { ApiEndpoint } from '../../runtime/api-connection.ts';
import { createClusterApi } from '../../runtime/create-cluster-api.ts';
import type { MemberContext } from '../run/member-context.ts';
import { packStore } from './backup-route.ts';
import { createEndpointFinder } from './find-endpoint.ts';
import { readNamespaces } from './read-namespaces.ts';
import { readDataDirFreeBytes } from './read-data-dir-free-bytes.ts';

export interface RunBackupsDeps extends Pick<BackupDeps, 'events' | 'member' | 'resolvePath'> {
  readonly context: MemberContext;
  /** Authenticates as a controller. */
  readonly endpoint: ApiEndpoint;
  readonly connectInside: ApiServer['connectInside'];
  readonly membership: Pick<Membership, 'peers'>;
  readonly store: Store;
}

/** Runs the BackupSchedules that name this member and, while it is the Raft leader, those that name no member. */
export async function runBackups(deps: RunBackupsDeps, signal: AbortSignal): Promise<void> {
  const { context, endpoint, membership, store, events, member } = deps;
  const { config, clock, random, version } = context;
  const { clusterId, name: memberName } = config;
  const findEndpoint = createEndpointFinder(endpoint, memberName, membership);
  const own = { store, clusterId, memberName, version, clock };
  using clusterApi = createClusterApi(endpoint);
  const serially = oneAtATime();
  const trialDirectory = `dqlite.trying-as-${member === undefined ? 'leader' : 'member'}`;
  const backupDeps: BackupDeps = {
    clusterApi,
    findEndpoint,
    member,
    clusterId,
    events,
    clock,
    random,
    workDirectory: buildHostAgentPaths(context.dataDir.root).restic,
    probeDirectory: createDirectoryProbe(clock),
    resolvePath: deps.resolvePath,
    logger: context.logger.child({ part: 'backups' }),
    packStore: async (until) =>
      (await packStore({ ...own, authority: context.identity.authority }, until)).chunks,
    // Test loads of backups run one at a time in the same directory, so the next one removes the leftovers of a crash.
    tryStore: (archive) => serially(() => context.platform.tryStore(context, trialDirectory, archive)),
  };
  const restoreDeps: RestoreDeps = {
    ...backupDeps,
    endpoint,
    memberName,
    endpointAs: (user) => ({
      ...endpoint,
      connectInside: () => deps.connectInside({ ...user, extra: { [restoreUserExtraKey]: ['true'] } }),
    }),
    readStagingBytes: (name, until) => readDataDirFreeBytes(findEndpoint(name), until),
  };
  await Promise.all([
    reconcileRestores(restoreDeps, signal),
    reconcileBackups(backupDeps, signal),
    reconcileDrills(backupDeps, signal),
    reconcilePoints({ ...backupDeps, readNamespaces }, signal),
  ]);
}
