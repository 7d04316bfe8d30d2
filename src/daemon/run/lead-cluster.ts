import type { GitFetcher } from '../../api/cluster/git.ts';
import { isWitness } from '../../api/cluster/witness.ts';
import { members } from '../../api/generated/resources.ts';
import { operationUserExtraKey } from '../../api/operation.ts';
import { viewStore } from '../../apiserver/admission/store-view.ts';
import { compilePlacementExpression } from '../../apiserver/cel/placement-expression.ts';
import type { Consensus } from '../../consensus/consensus.ts';
import { createReportAssembler } from '../../controllers/assemble-reports.ts';
import { createControllers } from '../../controllers/create-controllers.ts';
import type { RunHook } from '../../controllers/healing/fence-agents.ts';
import type { ControllerInformers } from '../../controllers/informers.ts';
import type { Membership } from '../../consensus/membership/membership.ts';
import type { Store } from '../../consensus/store/store.ts';
import type { leaderLoops } from '../../controllers/loops.ts';
import { reconcileNotifiers } from '../../controllers/notifier/reconcile-notifiers.ts';
import { reconcileRepositories } from '../../manifests/git/reconcile-repositories.ts';
import { reconcileManifests } from '../../manifests/reconcile-manifests.ts';
import { createPruneJudges } from '../../plan/prune/create-prune-judges.ts';
import { openDnsHook } from '../../membership/acme/dns-hook.ts';
import { reconcileAcme } from '../../membership/acme/reconcile-acme.ts';
import { createCaRotationControl } from '../../membership/authority/authority-control.ts';
import type { ResolvePath } from '../../hostagent/shared/host-paths.ts';
import { replaceLeakedKeys } from '../../membership/authority/replace-leaked-keys.ts';
import type { StoredRotation } from '../../membership/authority/stored-rotation.ts';
import { ensureJoinToken } from '../../membership/client/issue-join-token.ts';
import {
  createEssentialObjects,
  createPoolFromInitOptions,
} from '../../membership/founding/essential-objects.ts';
import { reconcileEssentials } from '../../membership/founding/reconcile-essentials.ts';
import { revokeJoinTokens } from '../../membership/joining/sweep-tokens.ts';
import { reconcileLinks } from '../../membership/links/reconcile-links.ts';
import { ovnSigner } from '../../membership/pki/ovn-signer.ts';
import { createMemberKeyControl } from '../../membership/preshared/member-key.ts';
import { runUnlessRenaming } from '../../membership/renaming/run-under-one-name.ts';
import { checkClusterSettings } from '../../membership/settings/check-cluster-settings.ts';
import type { ApiEndpoint } from '../../runtime/api-connection.ts';
import { createClusterApi, type ClusterApiConnection } from '../../runtime/create-cluster-api.ts';
import { leaderHeaders } from '../../runtime/leader-run.ts';
import type { EventRecorder } from '../../runtime/record-event.ts';
import { runBackups } from '../backup/run-backups.ts';
import { createCrdDirectorySync } from './create-crd-directory-sync.ts';
import { createSettingProbes } from './create-setting-probes.ts';
import type { MemberContext } from './member-context.ts';
import { openTransferClients } from './open-transfer-clients.ts';
import { runTogether } from './run-together.ts';
import type { SupervisedTask } from './supervise.ts';
import type { ApiServer } from '../../apiserver/api-server.ts';
import { requesterHeader } from '../../api/names.ts';

export interface LeadDeps {
  readonly context: MemberContext;
  readonly endpoint: ApiEndpoint;
  readonly connectInside: ApiServer['connectInside'];
  readonly membership: Membership;
  readonly reports: Consensus['reports'];
  readonly store: Store;
  readonly record: StoredRotation;
  /** Started with the first term and kept afterwards. A member that never leads does not need them. */
  readonly informers: ControllerInformers;
  readonly events: EventRecorder;
  readonly runHook: RunHook;
  readonly resolvePath: ResolvePath;
  readonly git: GitFetcher;
  /** Aborts when the member stops, not when a term ends. */
  readonly signal: AbortSignal;
}

// After an election, the followers' waiting requests go first: checking the CRDs and filling the caches take a second of CPU.
const headStartMs = { perMember: 20, max: 1_000 };

/** Runs the leader's controllers. Every write carries the term, so that the writes of a deposed leader fail. */
export async function leadCluster(deps: LeadDeps, term: number, signal: AbortSignal): Promise<void> {
  const { context, endpoint, membership, store, record, informers, events } = deps;
  const { clock, random, config, paths, featureLevels, dataDir } = context;
  const { authority } = context.identity;
  const { peers } = membership;
  using clusterApi = createClusterApi({ ...endpoint, extraHeaders: leaderHeaders(term) });
  using clusters = openTransferClients(endpoint, term);
  const common = { clusterApi, store, peers, clock, random, logger: context.logger };
  const connectAs = (user: string): ClusterApiConnection =>
    createClusterApi({
      ...endpoint,
      extraHeaders: {
        ...leaderHeaders(term),
        'Impersonate-User': user,
        [requesterHeader]: encodeURIComponent(user),
      },
    });
  const countMembers = (): number => peers.list().length;
  using _reports = deps.reports.serve(createReportAssembler({ clusterApi, countMembers, clock }, signal));
  const { firstTerm, formerLeaders } = store.leadership;
  // A witness at another site outlasts a power cut of all hosts, and may lead until the first of them takes over.
  const isColdStart =
    firstTerm === term ||
    formerLeaders?.values().every((name) => isWitness(viewStore(store).get(members, { name }))) === true;
  if (!isColdStart)
    await clock.sleep(Math.min(countMembers() * headStartMs.perMember, headStartMs.max), signal);
  const syncDefinitions = createCrdDirectorySync(
    { ...common, featureLevel: featureLevels.newest },
    paths.crds,
  );
  await syncDefinitions(signal);
  await createEssentialObjects(clusterApi, peers, signal);
  await createPoolFromInitOptions(clusterApi, { dataDir, logger: context.logger }, signal);
  // Informers from an earlier term are still running, and starting them again has no effect.
  for (const informer of Object.values<Startable>({ ...informers })) informer.start(deps.signal);

  const control = (until: AbortSignal): Promise<void> =>
    createControllers({
      ...common,
      informers,
      database: membership,
      probe: context.platform.openMemberProbe(context, peers),
      memberName: config.name,
      leaderLevel: featureLevels.newest,
      isColdStart,
      clusterId: config.clusterId,
      compileExpression: compilePlacementExpression,
      offerJoinToken: (name, either) =>
        ensureJoinToken({ ...common, caPem: authority.certPem }, name, either),
      preSharedKeys: createMemberKeyControl(common),
      revokeJoinTokens: (name, either) => revokeJoinTokens(common, name, either),
      clusters,
      connectAsRequester: (user) =>
        createClusterApi({
          ...endpoint,
          connectInside: () => deps.connectInside({ ...user, extra: { [operationUserExtraKey]: ['true'] } }),
          extraHeaders: leaderHeaders(term),
        }),
      ovnSigner,
      runHook: deps.runHook,
      authority: createCaRotationControl(record, { peers, term, clock }),
      logger: context.logger.child({ part: 'controllers' }),
    }).run(until);
  const syncing = { ...common, events, judgePruning: createPruneJudges(store) };
  const seeds = { id: 'default', directory: paths.defaultManifests, policy: 'seed' as const };
  const hasArrived = (name: string): boolean => membership.lastHeard().has(name);
  const dnsHook = openDnsHook(dataDir.root, deps.runHook);
  const probe = createSettingProbes({ store, clock, dataRoot: dataDir.root });
  const loops: Record<keyof typeof leaderLoops, SupervisedTask> = {
    leakedKeys: (until) => replaceLeakedKeys({ ...common, record, authority, term }, until),
    controllers: (until) => runUnlessRenaming({ ...common, members: informers.members }, control, until),
    defaultManifests: (until) =>
      reconcileManifests({ ...syncing, revision: () => store.revision }, seeds, until),
    clusterLinks: (until) =>
      reconcileLinks({ ...common, members: informers.members, memberName: config.name }, until),
    gitRepositories: (until) => reconcileRepositories({ ...syncing, connectAs, git: deps.git }, until),
    notifiers: (until) => reconcileNotifiers({ ...common, clusterId: config.clusterId }, until),
    acme: (until) =>
      reconcileAcme({ ...common, clusters: informers.clusters, memberName: config.name, dnsHook }, until),
    clusterSettings: (until) => checkClusterSettings({ ...common, informers, probe }, until),
    essentials: (until) => reconcileEssentials({ ...common, syncDefinitions, hasArrived, authority }, until),
    backups: (until) => runBackups({ ...deps, member: undefined }, until),
  };
  await runTogether(signal, Object.values(loops));
}

type Startable = Pick<ControllerInformers['members'], 'start'>;
