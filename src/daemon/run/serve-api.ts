import { realpath } from 'node:fs/promises';
import { replicators } from '../../api/generated/resources.ts';
import { viewStore } from '../../apiserver/admission/store-view.ts';
import { createApiServer, type ApiServer } from '../../apiserver/api-server.ts';
import { createClusterLinkCache } from '../../apiserver/authn/links.ts';
import { findReleaseRoot } from '../../base/release-root.ts';
import type { Consensus } from '../../consensus/consensus.ts';
import { describeFreeSpace, type DiskReport } from '../../consensus/space/disk-level.ts';
import { createReachabilityRoute } from '../../membership/addresses/reach-route.ts';
import { createNameResolver } from '../../membership/addresses/resolve-names.ts';
import { createAuthorityRoutes } from '../../membership/authority/authority-routes.ts';
import { buildServedTlsIdentity } from '../../membership/authority/served-tls-identity.ts';
import type { StoredRotation } from '../../membership/authority/stored-rotation.ts';
import { createJoinRoute } from '../../membership/joining/join-route.ts';
import { createLinkProxy } from '../../membership/links/link-proxy.ts';
import { createLinkRoute } from '../../membership/links/link-route.ts';
import { signClientCertificate } from '../../membership/pki/certificates.ts';
import { createKeyRoute } from '../../membership/preshared/key-route.ts';
import { createReleaseCheck } from '../../membership/validity/check-release.ts';
import { createRaftNodesRoute } from '../../membership/validity/raft-nodes-route.ts';
import { createMembershipRoutes } from '../../membership/validity/membership-route.ts';
import { createTrustRoute } from '../../membership/trust/trust-route.ts';
import { createPlanner } from '../../plan/create-planner.ts';
import type { ApiEndpoint } from '../../runtime/api-connection.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { formatCluster } from '../../subresources/metrics/format-cluster.ts';
import { formatPools } from '../../subresources/metrics/format-pools.ts';
import { formatReplicators } from '../../subresources/metrics/format-replicators.ts';
import { formatUsage } from '../../subresources/metrics/format-usage.ts';
import { createBackupRoute } from '../backup/backup-route.ts';
import { createEndpointFinder } from '../backup/find-endpoint.ts';
import { createRestoreSubresources } from '../../backup-agent/receive-own-disk.ts';
import { createOwnDiskSender } from '../../backup-agent/send-own-disk.ts';
import { createWebhookRoute } from '../git/webhook-route.ts';
import { buildAuditLogOptions } from './audit-options.ts';
import type { MemberContext } from './member-context.ts';
import type { HostAgentPart } from './open-host-agent.ts';
import { findReleasePaths } from './paths.ts';

export interface ServeApiDeps {
  readonly context: MemberContext;
  readonly consensus: Consensus;
  readonly record: StoredRotation;
  /** Both authenticate as a controller. */
  readonly endpoint: ApiEndpoint;
  readonly clusterApi: ClusterApi;
  readonly hostAgent: Pick<
    HostAgentPart,
    'askMember' | 'awaitInstanceStatus' | 'listPools' | 'resolvePath' | 'serving' | 'subresources' | 'usage'
  >;
}

/** Serves the API on this member's port, including the routes that members and joining hosts use with each other. */
export async function serveApi(
  { context, consensus, record, endpoint, clusterApi, hostAgent }: ServeApiDeps,
  starting: AsyncDisposableStack,
): Promise<ApiServer> {
  const { config, identity, version, featureLevels, clock } = context;
  const { store, membership } = consensus;
  const { peers } = membership;
  const { authority, member } = identity;
  const { clusterId, name: memberName } = config;
  const logger = context.logger.child({ part: 'membership' });
  const deps = {
    clusterApi,
    store,
    membership,
    peers,
    leadership: store.leadership,
    record,
    authority,
    member,
    clusterId,
    memberName,
    version,
    clock,
    logger,
    // A new resolver each time avoids its cache: an administrator may have just corrected the DNS name.
    resolveNames: (addresses: readonly string[]) => createNameResolver(clock)(addresses),
  };
  const checkRelease = createReleaseCheck(store, { version, featureLevels });
  const links = createClusterLinkCache(store);
  const linkProxy = starting.use(createLinkProxy(links, clock));
  const backups = {
    ...hostAgent.serving,
    resolvePath: hostAgent.resolvePath,
    clusterApi,
    findEndpoint: createEndpointFinder(endpoint, memberName, membership),
    logger: context.logger.child({ part: 'backups' }),
  };
  const ofBackups = [createOwnDiskSender(backups), ...createRestoreSubresources(backups)];
  const apiServer = createApiServer({
    store,
    clock,
    logger: context.logger,
    version,
    memberName,
    ...(await buildServedTlsIdentity(identity, { name: memberName, certPem: member.certPem }, clock)),
    authorities: () => authority.trusted,
    tokenKeys: () => authority.tokenKeys,
    signCertificate: (request) => signClientCertificate(authority, { ...request, groups: [] }, clock.now()),
    ownDirectories: {
      data: [context.dataDir.root, await realpath(context.dataDir.root)],
      installation: findReleaseRoot(import.meta.url),
    },
    webDirectory: findReleasePaths().web,
    subresources: [...hostAgent.subresources, linkProxy, ...ofBackups],
    planner: createPlanner(context.logger.child({ part: 'plan' })),
    readUsage: hostAgent.usage.read,
    readSamples: hostAgent.usage.readSamples,
    formatMetrics: async () =>
      formatUsage(memberName, await hostAgent.usage.readOwn()) +
      formatPools(memberName, hostAgent.listPools()) +
      formatReplicators(viewStore(store).list(replicators), clock.now()) +
      (store.readStatistics().isLeading ? formatCluster(viewStore(store), clock.now()) : ''),
    extraRoutes: [
      createReachabilityRoute(deps),
      createJoinRoute(deps),
      createTrustRoute(deps),
      createKeyRoute(deps),
      createLinkRoute({ ...deps, links }),
      createBackupRoute(deps),
      createWebhookRoute(deps),
      createRaftNodesRoute(deps),
      ...createMembershipRoutes(deps),
      ...createAuthorityRoutes(deps),
    ],
    audit: await buildAuditLogOptions(context.dataDir),
    otherMembers: { listNames: () => peers.list().map(({ name }) => name), ask: hostAgent.askMember },
    healthChecks: { disk: () => checkDisk(consensus.disk.report), release: checkRelease },
    findBlock: checkRelease,
    awaitInstanceStatus: hostAgent.awaitInstanceStatus,
    isMemberKey: (name, sha256) => peers.findByName(name)?.publicKeySha256 === sha256,
  });
  starting.defer(() => apiServer.close());
  const cutFormerMembers = (): void => {
    apiServer.cutFormerMembers((publicKeySha256) => membership.wasRemoved(publicKeySha256));
  };
  starting.defer(peers.subscribe(cutFormerMembers));
  consensus.onApiConnection((socket, remote) => {
    apiServer.handleConnection(socket, remote);
  });
  return apiServer;
}

function checkDisk(report: DiskReport): string | undefined {
  return report.level === 'ok'
    ? undefined
    : `the disk of the database is ${report.level}: ${describeFreeSpace(report)}`;
}
