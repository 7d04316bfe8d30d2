import { healingSettings } from '../../api/defaults.ts';
import {
  cephDisks,
  clusterLinks,
  clusters,
  images,
  members,
  instances,
} from '../../api/generated/resources.ts';
import type { StoragePool } from '../../api/generated/storage-pool.ts';
import type { GitFetcher } from '../../api/cluster/git.ts';
import { agentComponent } from '../../api/names.ts';
import type { StreamedSubresource } from '../../apiserver/subresources/streamed-subresource.ts';
import { readOnce } from '../../base/read-once.ts';
import type { Consensus, FreeSpaceView } from '../../consensus/consensus.ts';
import type { PeerDirectory } from '../../consensus/membership/membership.ts';
import { createDeadline } from '../../base/deadline.ts';
import type { Clock } from '../../base/clock.ts';
import { runHostAgent } from '../../hostagent/agent.ts';
import { enforceSavedNftTables } from '../../hostagent/drift/enforce-saved-nft-tables.ts';
import type { HostAgentDeps as AgentDeps } from '../../hostagent/agents/host-agent-deps.ts';
import type { RunHook } from '../../controllers/healing/fence-agents.ts';
import { runHook } from '../../hostagent/exec/run-hook.ts';
import { createHostPathSymlinkGuard, type ResolvePath } from '../../hostagent/shared/host-paths.ts';
import { buildHostAgentPaths } from '../../hostagent/shared/host-agent-paths.ts';
import { announceShutdown } from '../../hostagent/agents/lease-agent.ts';
import type { Host } from '../../hostagent/host/host.ts';
import { isHostShuttingDown } from '../../hostagent/shutdown/is-host-shutting-down.ts';
import { shutDownHost } from '../../hostagent/shutdown/shut-down-host.ts';
import { openRemoteSource } from '../../hostagent/instance/disk/remote-source.ts';
import { openApiConnection, type ApiConnection, type ApiEndpoint } from '../../runtime/api-connection.ts';
import { isAborted, pause } from '../../runtime/backoff.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { createInformer } from '../../runtime/create-informer.ts';
import { fetchContentFromMember } from '../../hostagent/image/fetch-content.ts';
import { getFromLinkedCluster, linkEndpoint } from '../../runtime/link-connection.ts';
import { awaitWithAbortGracePeriod } from '../../runtime/await-with-abort-grace-period.ts';
import { createEventRecorder, eventDelayMs, type EventRecorder } from '../../runtime/record-event.ts';
import { createMemberRequester } from '../../subresources/ask-member.ts';
import { createMemberResources } from '../../subresources/member-resources.ts';
import { createNetworkState } from '../../subresources/network-state.ts';
import { createUsageReader, recordUsageHistory, type UsageReader } from '../../subresources/read-usage.ts';
import { createInstanceSubresources } from '../../subresources/instance-subresources.ts';
import { createUploads } from '../../hostagent/image/uploads.ts';
import type { ServingDeps, ForwardingContext } from '../../subresources/forward-request.ts';
import { MemberConnections } from '../../subresources/member-connections.ts';
import { createExportImport } from '../../subresources/export-import.ts';
import { createImageContent } from '../../subresources/image-content.ts';
import { createRemoteImages } from '../../subresources/remote-images.ts';
import { createFillSubresources } from '../../subresources/serve-fill.ts';
import { createTransferSubresources } from '../../subresources/serve-transfer.ts';
import { createSnapshotContent } from '../../subresources/snapshot-content.ts';
import { createTrashContent } from '../../subresources/trash-content.ts';
import type { MemberContext } from './member-context.ts';
import { runTogether } from './run-together.ts';
import { createStaleStatusReadBarrier, type StaleStatusReadBarrier } from './stale-status-read-barrier.ts';
import { resourcePath } from '../../api/resource.ts';

export interface HostAgentDeps {
  readonly clusterApi: ClusterApi;
  /** This member's own API endpoint. Other members are reached with the same credentials. */
  readonly endpoint: ApiEndpoint;
  readonly peers: PeerDirectory;
  readonly isOffline: ForwardingContext['isOffline'];
  readonly disk: FreeSpaceView;
  readonly reports: Consensus['reports'];
}

export interface HostAgentPart {
  /** The subresources that this host serves. */
  readonly subresources: readonly StreamedSubresource[];
  /** For subresources that need more than the host. */
  readonly serving: ServingDeps<{ readonly host: Host }>;
  readonly usage: UsageReader;
  readonly askMember: ReturnType<typeof createMemberRequester>;
  readonly awaitInstanceStatus: StaleStatusReadBarrier['pass'];
  /** Returns the last known pools. */
  listPools(): readonly StoragePool[];
  /** Reconciles this host until the signal aborts. Instances keep running. */
  run(deps: HostAgentDeps, signal: AbortSignal): Promise<void>;
  readonly runHook: RunHook;
  readonly resolvePath: ResolvePath;
  readonly git: GitFetcher;
  /** If the cluster heals: stops the agent, and reports that the coming outage is planned. */
  announceShutdown(): Promise<void>;
  /** Whether the service manager reports a shutdown. */
  isHostGoingDown(): Promise<boolean>;
  /** Stops all instances. Nothing restarts them until this process starts again. */
  stopInstances(): Promise<void>;
  close(): void;
}

const kindsRecheckMs = 200;
const kindsLimitMs = 5_000;

/** Must be called first, because the command broker has to be forked while this process is still small. */
export function openHostAgent(context: MemberContext): HostAgentPart {
  const { platform } = context;
  const broker = platform.openBroker(context.logger.child({ part: 'broker' }));
  const held: {
    host?: Host;
    pools?: { list(): readonly StoragePool[] };
    deps?: HostAgentDeps;
    surroundings?: ForwardingContext;
    work?: Promise<void>;
    sessionEvents?: EventRecorder;
  } = {};
  const open = readOnce(() =>
    platform.openHost(context.drivers, {
      commands: broker,
      clock: context.clock,
      dataDir: context.dataDir.root,
    }),
  );
  const gate = createStaleStatusReadBarrier(context.clock);
  const stopping = new AbortController();
  const uploads = createUploads(context.clock);
  const findSurroundings = (): ForwardingContext | undefined => held.surroundings;
  const member = { memberName: context.config.name, clock: context.clock };
  const serving = {
    ...member,
    findSurroundings,
    findHost: () => held.host,
    find: () => {
      const { deps, host, surroundings } = held;
      if (deps === undefined || host === undefined || surroundings === undefined) return undefined;
      const { instances: driver, commands } = host;
      return { ...surroundings, host, driver, commands, clusterApi: deps.clusterApi };
    },
  };
  const usage = createUsageReader(serving);
  return {
    serving,
    usage,
    awaitInstanceStatus: gate.pass,
    askMember: createMemberRequester({ clock: context.clock, find: findSurroundings }),
    listPools: () => held.pools?.list() ?? [],
    subresources: [
      createImageContent({
        imageStore: {
          open: (...asked) => held.host?.imageStore.open(...asked) ?? Promise.resolve(undefined),
        },
        uploads,
        ...member,
        find: findSurroundings,
      }),
      ...createExportImport({
        ...serving,
        logger: context.logger,
        spoolDirectory: buildHostAgentPaths(context.dataDir.root).images,
      }),
      createRemoteImages(context.clock),
      createNetworkState(serving),
      createMemberResources({
        ...serving,
        isCephDisk: async (uid, signal) =>
          (await held.deps?.clusterApi.list(cephDisks, {}, signal))?.items.some(
            ({ metadata }) => metadata.uid === uid,
          ) ?? true,
      }),
      ...createFillSubresources(serving),
      ...createTransferSubresources({
        ...serving,
        allowsLiveMoves: async (name, signal) =>
          (await held.deps?.clusterApi.get(clusterLinks, { name }, signal))?.spec.liveMoves === true,
      }),
      createSnapshotContent(serving),
      createTrashContent(serving),
      ...createInstanceSubresources({
        ...serving,
        usage,
        events: { record: (...event) => held.sessionEvents?.record(...event) },
      }),
    ],
    async run(deps, signal) {
      held.deps = deps;
      held.surroundings = openForwardingContext(context, deps);
      const host = (held.host = await open().catch((error: unknown) => {
        gate.open(); // without the host, no stored status can be checked
        throw error;
      }));
      const either = AbortSignal.any([signal, stopping.signal]);
      const connected = new AbortController();
      const holding =
        host.hasKernel &&
        enforceSavedNftTables({ ...context, commands: broker }, AbortSignal.any([either, connected.signal]));
      const onSynced = async (): Promise<void> => {
        connected.abort();
        await holding;
      };
      await using _ = { [Symbol.asyncDispose]: onSynced };
      await waitForKinds(context, deps.clusterApi, either);
      if (isAborted(either)) return;
      // Sessions get a separate recorder, so that many exec commands cannot exhaust an instance's Event rate limit.
      const sessionEvents = (held.sessionEvents = createAgentEvents(context, deps.clusterApi));
      held.work = runTogether(either, [
        (until) =>
          runAgent(
            context,
            deps,
            {
              host,
              uploads,
              onSynced,
              onStatusVerified: gate.open,
              sharePools: (pools) => (held.pools = pools),
            },
            until,
          ),
        (until) => sessionEvents.run(until),
        (until) => recordUsageHistory(usage, context, until),
      ]);
      await held.work;
    },
    git: platform.openGit(broker, buildHostAgentPaths(context.dataDir.root).git),
    resolvePath: createHostPathSymlinkGuard(broker, buildHostAgentPaths(context.dataDir.root).grants).resolve,
    runHook: (...asked) => runHook(broker, ...asked),
    async announceShutdown() {
      const { clock, config, logger } = context;
      const { deps, host, work = Promise.resolve() } = held;
      if (deps === undefined || host === undefined) return;
      try {
        if (!(await isHealingOn(deps.clusterApi, clock))) return;
        stopping.abort(new Error('this member is shutting down'));
        await awaitWithAbortGracePeriod(work, { part: 'host agent', clock, logger }, stopping.signal);
        await announceShutdown({
          clock,
          clusterApi: deps.clusterApi,
          guard: host.guard,
          memberName: config.name,
        });
      } catch (error) {
        logger.warn({ err: error }, 'cannot notify the cluster that this stop is planned');
      }
    },
    isHostGoingDown: () => isHostShuttingDown({ ...context, commands: broker }),
    async stopInstances() {
      const { clock, logger } = context;
      stopping.abort(new Error('this host is shutting down'));
      const { work = Promise.resolve() } = held;
      // Instances outlive musterd, so they may be running even if a newly started agent has not opened the host yet.
      const host = await open();
      await awaitWithAbortGracePeriod(work, { part: 'host agent', clock, logger }, stopping.signal).catch(
        () => undefined,
      );
      await shutDownHost({ host, clock, logger });
    },
    close: () => {
      broker.close();
    },
  };
}

/** Reads from this member's cache, so that a stop does not wait for a quorum unnecessarily. */
async function isHealingOn(clusterApi: ClusterApi, clock: Clock): Promise<boolean> {
  using deadline = createDeadline(clock, readyMs, 'checking whether healing is enabled');
  const { items } = await clusterApi.list(clusters, { resourceVersion: '0' }, deadline.signal);
  return healingSettings(items[0]).thresholdMs > 0;
}

/** Waits for Muster's CRDs. On a cluster's first start the leader has yet to create them, and informers would fail. */
async function waitForKinds(
  { clock }: MemberContext,
  clusterApi: ClusterApi,
  signal: AbortSignal,
): Promise<void> {
  for (;;) {
    try {
      using deadline = createDeadline(clock, kindsLimitMs, 'listing the members', signal);
      await clusterApi.list(members, { resourceVersion: '0' }, deadline.signal);
      return;
    } catch {
      // A missing kind or a timeout is temporary, and other components report an API that stays down.
      if (!(await pause(clock, kindsRecheckMs, signal))) return;
    }
  }
}

/** Uses the controller's credentials: the API server admits users on behalf of the cluster, and the host agent does not. */
function openForwardingContext({ identity }: MemberContext, deps: HostAgentDeps): ForwardingContext {
  const { certPem, keyPem } = identity.controller;
  const endpoint = { ...deps.endpoint, certPem, keyPem };
  return { peers: deps.peers, isOffline: deps.isOffline, connections: new MemberConnections(endpoint) };
}

async function runAgent(
  context: MemberContext,
  { clusterApi, endpoint, peers, disk, reports }: HostAgentDeps,
  own: Pick<AgentDeps, 'host' | 'onStatusVerified' | 'onSynced' | 'sharePools' | 'uploads'>,
  signal: AbortSignal,
): Promise<void> {
  const { clock, random, version, featureLevels, config } = context;
  const logger = context.logger.child({ part: 'hostagent' });
  const memberName = config.name;
  const events = createAgentEvents(context, clusterApi);
  using readiness = openApiConnection(endpoint);
  const deps: AgentDeps = {
    memberName,
    clusterApi,
    sendReport: (report, until) => reports.send(report, until),
    events,
    clock,
    random,
    logger,
    ...own,
    version,
    featureLevels,
    createInformer: (resource, scope) =>
      createInformer(resource, {
        clusterApi,
        clock,
        random,
        logger,
        ...(scope === undefined ? {} : { scope }),
      }),
    fetchContent: (member, name, fromBytes, until) =>
      fetchContentFromMember(
        { endpoint: findEndpoint({ endpoint, peers }, member), resource: images, name, fromBytes, clock },
        until,
      ),
    openRemoteSource: (member, resource, object) =>
      openRemoteSource(findEndpoint({ endpoint, peers }, member), resource, object),
    openLinkedSource: (link, resource, metadata) =>
      openRemoteSource(linkEndpoint(endpoint, link), resource, { metadata }),
    askLinked: (link, path) => getFromLinkedCluster(endpoint, link, path, clock),
    isReady: (until) => answers(readiness, '/readyz', clock, until),
    confirmRunning: ({ metadata }, until) =>
      answers(readiness, `${resourcePath(instances, metadata)}/state`, clock, until).catch(() => false),
    databaseDisk: {
      level: () => disk.report.level,
      subscribe: (changed) => disk.subscribe(changed),
    },
  };
  await runTogether(signal, [(either) => runHostAgent(deps, either), (either) => events.run(either)]);
}

function createAgentEvents(
  { clock, config, logger, random }: MemberContext,
  clusterApi: ClusterApi,
): EventRecorder {
  return createEventRecorder({
    clusterApi,
    component: agentComponent,
    delayMs: eventDelayMs,
    host: config.name,
    clock,
    random,
    logger,
  });
}

const readyMs = 2_000;

/** Whether a GET of the path returns 200. The deadline keeps a hung API from blocking the check. */
async function answers(
  connection: ApiConnection,
  path: string,
  clock: Clock,
  signal: AbortSignal,
): Promise<boolean> {
  using deadline = createDeadline(clock, readyMs, `asking for ${path}`, signal);
  const response = await connection.send({ method: 'GET', path, headers: {} }, deadline.signal);
  response.resume();
  return response.statusCode === 200;
}

function findEndpoint(
  { endpoint, peers }: Pick<HostAgentDeps, 'endpoint' | 'peers'>,
  memberName: string,
): ApiEndpoint {
  const peer = peers.findByName(memberName);
  if (peer === undefined) throw new Error(`member ${memberName} not found`);
  const { connectInside: _own, ...remote } = endpoint;
  return { ...remote, server: `https://${peer.address}` };
}
