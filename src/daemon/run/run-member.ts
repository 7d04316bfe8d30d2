import { existsSync } from 'node:fs';
import { members } from '../../api/generated/resources.ts';
import { isMemberOffline } from '../../api/healing/is-member-offline.ts';
import { viewStore } from '../../apiserver/admission/store-view.ts';
import { memberServerName, manifestsComponent } from '../../api/names.ts';
import type { ApiServer } from '../../apiserver/api-server.ts';
import type { Consensus } from '../../consensus/consensus.ts';
import type { Peer } from '../../consensus/membership/membership.ts';
import { readPeersFile } from '../../consensus/membership/peers-file.ts';
import type { LeadershipView } from '../../consensus/store/store.ts';
import { createControllerInformers } from '../../controllers/informers.ts';
import type { memberLoops } from '../../controllers/loops.ts';
import { serveAcme } from '../../membership/acme/serve-acme.ts';
import { followRotation } from '../../membership/authority/follow-rotation.ts';
import { openStoredRotation, type StoredRotation } from '../../membership/authority/stored-rotation.ts';
import {
  reconcileCertificates,
  type CertificatesDeps,
} from '../../membership/certificates/reconcile-certificates.ts';
import { checkClock, watchClock } from '../../membership/clock/check-clock.ts';
import { clockFileOf, openMemberClock } from '../../membership/clock/clock-references.ts';
import type { MemberClock } from '../../membership/clock/member-clock.ts';
import { createKubeconfigEditor } from '../../membership/files/kubeconfig-file.ts';
import type { KeyedCertificate } from '../../membership/pki/certificates.ts';
import { isMemberOf } from '../../membership/pki/is-member-of.ts';
import { runWhileNameIsCurrent } from '../../membership/renaming/run-under-one-name.ts';
import { checkMemberSettings } from '../../membership/settings/check-member-settings.ts';
import type { ApiEndpoint } from '../../runtime/api-connection.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { createClusterApi } from '../../runtime/create-cluster-api.ts';
import { runWhileLeading } from '../../runtime/leader-run.ts';
import { createEventRecorder } from '../../runtime/record-event.ts';
import { expireHistories } from '../../backup-agent/expire-histories.ts';
import { runBackups } from '../backup/run-backups.ts';
import { applyOwnManifests } from './apply-own-manifests.ts';
import { migrateOnFeatureLevelRise } from './migrate-on-feature-level-rise.ts';
import { reconcileNameAndAddresses } from './reconcile-name-and-addresses.ts';
import { leadCluster } from './lead-cluster.ts';
import type { MemberContext } from './member-context.ts';
import { openHostAgent, type HostAgentPart } from './open-host-agent.ts';
import { readProxySettings } from './read-proxy-settings.ts';
import { serveApi } from './serve-api.ts';
import { serveLxd } from './serve-lxd.ts';
import { superviseAll, type SupervisedTask } from './supervise.ts';

export interface RunningMember {
  readonly port: number;
  readonly leadership: Pick<LeadershipView, 'leader' | 'subscribe'>;
  readonly connectInside: ApiServer['connectInside'];
  readonly peers: () => readonly Peer[];
  /** Resolves with the new name once the member has stopped. The caller must restart it under that name. */
  readonly renamed: Promise<string>;
  /** Transfers this member's cluster duties to the others, before a stop that is not a quick restart. */
  leave(): Promise<void>;
  /** Used before a stop that is part of a host shutdown. */
  readonly instances: Pick<HostAgentPart, 'isHostGoingDown' | 'stopInstances'>;
  /** Stops everything in order. Instances keep running. */
  stop(): Promise<void>;
}

/** Starts every part of a member, in dependency order. */
export async function startMember(given: MemberContext): Promise<RunningMember> {
  const context = { ...given, clock: await openCheckedClock(given) };
  await using starting = new AsyncDisposableStack();
  const { config, identity } = context;

  const hostAgent = openHostAgent(context);
  starting.defer(() => hostAgent.close());
  const consensus = await context.platform.openConsensus(context);
  starting.defer(() => consensus.close());
  starting.use(context.platform.useProxySettings(() => readProxySettings(consensus.store)));
  const { peers } = consensus.membership;
  const record = openStoredRotation(consensus.store);

  // Late-bound, because some of the API server's routes are its clients too, acting on behalf of the cluster.
  const served: { apiServer?: ApiServer } = {};
  const connectInside: ApiServer['connectInside'] = (sender) => {
    if (served.apiServer === undefined) throw new Error("this member's API server has not started yet");
    return served.apiServer.connectInside(sender);
  };
  const isKnownKey = (sha256: string): boolean =>
    sha256 === identity.publicKeySha256 || peers.findByPublicKey(sha256) !== undefined;
  const authorities = (): readonly string[] => identity.authority.trusted;
  /** The endpoint of this member's own API. Without `connectInside`, it also works for another member's address. */
  const describeEndpoint = ({ certPem, keyPem }: KeyedCertificate): ApiEndpoint => ({
    server: `https://${config.address}`,
    serverName: memberServerName,
    caPem: authorities().join(''),
    certPem,
    keyPem,
    isServer: isMemberOf({ authorities, isKnownKey }),
    connectInside: () => connectInside(certPem),
  });
  const agentEndpoint = describeEndpoint(identity.member);
  const endpoint = describeEndpoint(identity.controller);
  const agentApi = createClusterApi(agentEndpoint);
  const clusterApi = createClusterApi(endpoint);
  const apiServer = await serveApi({ context, consensus, record, endpoint, clusterApi, hostAgent }, starting);
  served.apiServer = apiServer;
  // Close these clients before the API server, which waits for all client connections to end.
  starting.defer(() => clusterApi.close());
  starting.defer(() => agentApi.close());

  await serveLxd({ context, apiServer, clusterApi, store: consensus.store }, starting);
  const stopping = new AbortController();
  const kubeconfig = createKubeconfigEditor(context.dataDir.adminKubeconfig);
  const own = { context, apiServer, clusterApi, kubeconfig };
  const deps = { ...own, consensus, record, hostAgent, agentApi, agentEndpoint, endpoint };
  const work = superviseAll(listParts(deps, stopping.signal), context, stopping.signal);
  const following = new AbortController();
  const stopWork = async (): Promise<void> => {
    stopping.abort(new Error('this member is shutting down'));
    await work;
  };
  const renaming = reconcileNameAndAddresses({ ...own, consensus, agentApi, stopWork }, following.signal);
  starting.defer(async () => {
    following.abort(new Error('this member is shutting down'));
    await Promise.all([stopWork(), renaming]);
  });

  const running = starting.move();
  return {
    port: consensus.port,
    leadership: consensus.store.leadership,
    connectInside,
    peers: () => peers.list(),
    // Never resolves if the member stops without a rename.
    renamed: renaming.then((name) => name ?? new Promise<never>(() => undefined)),
    async leave() {
      await hostAgent.announceShutdown();
      await consensus.leave();
    },
    instances: hostAgent,
    stop: () => running.disposeAsync(),
  };
}

/** Unless a record accounts for the host's time, the other members are asked before anything reads it. */
async function openCheckedClock(context: MemberContext): Promise<MemberClock> {
  const {
    dataDir,
    platform: { clockReferences },
  } = context;
  const clock = await openMemberClock(dataDir, context.clock, clockReferences);
  if (existsSync(clockFileOf(dataDir)) && clock.read().trust === 'trusted') return clock;
  const peers = await readPeersFile(dataDir.peers);
  await checkClock(
    { ...context, clock, clockReferences, listPeers: () => peers },
    new AbortController().signal,
  );
  return clock;
}

interface PartsDeps extends CertificatesDeps {
  readonly context: MemberContext & { readonly clock: MemberClock };
  readonly apiServer: ApiServer;
  readonly consensus: Consensus;
  readonly record: StoredRotation;
  readonly hostAgent: HostAgentPart;
  readonly agentApi: ClusterApi;
  readonly agentEndpoint: ApiEndpoint;
  readonly endpoint: ApiEndpoint;
}

/** Returns the loops that every member runs. */
function listParts(deps: PartsDeps, signal: AbortSignal): Record<keyof typeof memberLoops, SupervisedTask> {
  const { context, consensus, record, hostAgent, agentApi, agentEndpoint, endpoint, clusterApi } = deps;
  const { config, clock, random, logger } = context;
  const { store, membership, disk, reports } = consensus;
  const { peers } = membership;
  const isOffline = (name: string): boolean => isMemberOffline(viewStore(store).get(members, { name }));
  const events = createEventRecorder({
    clusterApi,
    component: manifestsComponent,
    host: config.name,
    clock,
    random,
    logger,
  });
  const informers = createControllerInformers({ clusterApi, clock, random, logger });
  const lead = {
    context,
    endpoint,
    connectInside: deps.apiServer.connectInside.bind(deps.apiServer),
    membership,
    reports,
    store,
    record,
    informers,
    events,
    signal,
    runHook: hostAgent.runHook,
    resolvePath: hostAgent.resolvePath,
    git: hostAgent.git,
  };
  const underOwnName =
    (run: SupervisedTask): SupervisedTask =>
    (until) =>
      runWhileNameIsCurrent({ peers, self: { id: config.id, name: config.name }, clock }, run, until);
  return {
    events: (until) => events.run(until),
    'host agent': underOwnName((until) =>
      hostAgent.run(
        { clusterApi: agentApi, endpoint: agentEndpoint, peers, isOffline, disk, reports },
        until,
      ),
    ),
    clock: (until) =>
      watchClock(
        {
          ...context,
          clusterApi,
          events,
          clockReferences: context.platform.clockReferences,
          listPeers: () => peers.list(),
        },
        until,
      ),
    certificates: (until) => reconcileCertificates({ ...deps, clockChanges: clock }, until),
    acme: underOwnName((until) => serveAcme(deps, until)),
    settings: underOwnName((until) =>
      checkMemberSettings(
        {
          clusterApi,
          store,
          clock,
          random,
          logger,
          memberName: config.name,
          isSimulated: context.drivers !== 'real',
        },
        until,
      ),
    ),
    'data directory': (until) => migrateOnFeatureLevelRise(context, store, until),
    authority: (until) => followRotation(deps, until),
    manifests: underOwnName((until) => applyOwnManifests(context, { clusterApi, events, store }, until)),
    backups: underOwnName((until) => runBackups({ ...lead, member: config.name }, until)),
    'backup baselines': (until) =>
      expireHistories({ clock, clusterApi, logger, findHost: () => hostAgent.serving.find()?.host }, until),
    leader: (until) =>
      runWhileLeading(
        {
          leadership: store.leadership,
          clock,
          random,
          logger,
          run: (term, over) => leadCluster(lead, term, over),
        },
        until,
      ),
  };
}
