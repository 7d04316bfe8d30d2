import { secrets } from '../../api/builtin.ts';
import type { ClusterLink } from '../../api/generated/cluster-link.ts';
import type { Member } from '../../api/generated/member.ts';
import { clusterLinks } from '../../api/generated/resources.ts';
import { linkRecordSecretName, type LinkPeer } from '../../api/link/link-secrets.ts';
import { linkTokenSecretName, linkTypeOf } from '../../api/link/link.ts';
import { controllerComponent, systemNamespace } from '../../api/names.ts';
import { parseKey } from '../../api/resource.ts';
import { viewStore } from '../../apiserver/admission/store-view.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { raceWithAbort } from '../../base/race-with-abort.ts';
import type { StoreReader } from '../../consensus/store/store.ts';
import { describeLink, type LinkCheckResult } from '../../reconcilers/clusterlink/link-status.ts';
import type { Random } from '../../runtime/backoff.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { commit } from '../../runtime/commit.ts';
import { createInformer } from '../../runtime/create-informer.ts';
import type { Informer } from '../../runtime/informer.ts';
import { createEventRecorder, type EventRecorder } from '../../runtime/record-event.ts';
import { createWorkQueue, type WorkResult } from '../../runtime/work-queue.ts';
import { offerLinkKey } from '../preshared/link-key.ts';
import { publishLinkToken, removeToken, redeemLinkToken } from './exchange-token.ts';
import { beginLinkReconcile, type LinkReconcileContext } from './link-reconcile-context.ts';
import { listOwnAddresses } from './link-protocol.ts';
import { probeLinkedCluster } from './probe-peer.ts';
import { probePublicLink } from './probe-public-link.ts';

export interface LinksDeps {
  /** Authenticates as a controller. */
  readonly clusterApi: ClusterApi;
  readonly store: StoreReader;
  readonly members: Pick<Informer<Member>, 'list' | 'synced'>;
  readonly memberName: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

const passMs = 60_000;

/** Runs on the leader. Creates keys and tokens, redeems the tokens of other clusters, and reports each link's status. */
export async function reconcileLinks(deps: LinksDeps, signal: AbortSignal): Promise<void> {
  const { clusterApi, clock, random, memberName } = deps;
  const common = { clusterApi, clock, random, logger: deps.logger.child({ part: 'links' }) };
  const links = createInformer(clusterLinks, common);
  const ownSecrets = createInformer(secrets, { ...common, scope: { namespace: systemNamespace } });
  const events = createEventRecorder({ ...common, component: controllerComponent, host: memberName });
  const queue = createWorkQueue({
    ...common,
    name: 'links',
    // The workers are unlimited, because a pass mostly waits for another cluster, and one slow link must not delay the
    // others.
    workers: Infinity,
    deadlineMs: passMs,
    handle: (name, until) => tend(links.get(name), { ...deps, events }, until),
  });
  links.subscribe(({ key, before, after }) => {
    const [was, is] = [before, after].map((link) => `${link?.metadata.uid} ${link?.metadata.generation}`);
    if (was !== is) queue.add(key);
    // Start this informer only once a link exists, because these Secrets include the commits of all Git repositories.
    ownSecrets.start(signal);
  });
  ownSecrets.subscribe(({ key }) => {
    for (const link of links.list())
      if (isWaitingFor(link, parseKey(key).name)) queue.add(link.metadata.name);
  });
  // Wait for the Members: if a token is redeemed without our addresses, the other cluster can never contact us.
  await raceWithAbort(deps.members.synced, signal);
  links.start(signal);
  await Promise.all([queue.run(signal), events.run(signal)]);
}

/** Whether an inactive link uses this Secret. Active links are skipped: each probe may update their Secret, and would loop. */
function isWaitingFor({ metadata: { name }, spec, status }: ClusterLink, secretName: string): boolean {
  const own = [
    spec.tokenSecret,
    spec.preSharedKeySecret,
    linkRecordSecretName(name).name,
    linkTokenSecretName(name).name,
  ];
  return status?.identityStatus !== 'active' && own.includes(secretName);
}

async function tend(
  link: ClusterLink | undefined,
  { clusterApi, store, members, clock, events }: LinksDeps & { readonly events: EventRecorder },
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  if (link === undefined || link.metadata.deletionTimestamp !== undefined) return undefined;
  const pass = await beginLinkReconcile(link, {
    clusterApi,
    ownAddresses: listOwnAddresses(members.list()),
    clock,
    signal,
  });
  const finding = pass === undefined ? missKey(link) : await examine(pass, store);
  const { status, news, recheckMs } = describeLink(link, finding, clock.now());
  const draft = { ...link, status };
  await commit(
    clusterApi,
    { resource: clusterLinks, stored: link, draft, fieldManager: 'muster-links' },
    signal,
  );
  if (news !== undefined) events.record(link, news.type, news.reason, news.message);
  return { recheckMs };
}

function missKey({ metadata, status }: ClusterLink): LinkCheckResult {
  const { namespace, name } = linkRecordSecretName(metadata.name);
  const message = `its key in the Secret ${namespace}/${name} is missing; restore it, or delete the link on both sides and create it again`;
  return { kind: 'pending', reason: 'KeyMissing', message, fingerprint: status?.fingerprint };
}

async function examine(pass: LinkReconcileContext, store: StoreReader): Promise<LinkCheckResult> {
  const { link } = pass;
  if (linkTypeOf(link) === 'public') return probePublicLink(pass);
  const { tokenSecret, preSharedKeySecret } = link.spec;
  if (preSharedKeySecret !== undefined) return examineWithKey(pass, store);
  if (pass.record().peer === undefined && tokenSecret !== undefined) {
    const pending = await redeemLinkToken(pass, tokenSecret);
    if (pending !== undefined) return pending;
  }
  const { peer } = pass.record();
  if (peer === undefined) return publishLinkToken(pass);
  if (link.status?.identityStatus !== 'active') await removeToken(pass);
  return checkPeer(pass, peer);
}

/** An established link offers its key too, because a new one restores a link that the other cluster has created again. */
async function examineWithKey(pass: LinkReconcileContext, store: StoreReader): Promise<LinkCheckResult> {
  const { peer: former } = pass.record();
  const before = former && (await checkPeer(pass, former));
  // An offer would only wait for the same timeouts again, and delay the report on which a failover depends.
  if (before?.kind === 'asked' && before.members.every(({ state }) => state === 'Unreachable')) return before;
  const pending = await offerLinkKey(pass, viewStore(store));
  const { peer } = pass.record();
  if (peer === undefined)
    return pending ?? { kind: 'pending', reason: 'Waiting', message: 'the key is being exchanged' };
  return before?.fingerprint === peer.fingerprint ? before : checkPeer(pass, peer);
}

async function checkPeer(pass: LinkReconcileContext, peer: LinkPeer): Promise<LinkCheckResult> {
  return linkTypeOf(pass.link) === 'inbound'
    ? { kind: 'accepted', fingerprint: peer.fingerprint }
    : probeLinkedCluster(pass, peer);
}
