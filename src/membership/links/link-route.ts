import { apiError } from '../../api/api-error.ts';
import { secrets } from '../../api/builtin.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { ClusterLink } from '../../api/generated/cluster-link.ts';
import { members } from '../../api/generated/resources.ts';
import { startPermissionPath } from '../../api/link/failover.ts';
import { buildLinkRecordSecret, linkRecordSecretName, readLinkRecord } from '../../api/link/link-secrets.ts';
import { linkTypeOf } from '../../api/link/link.ts';
import { readPeerKeySha256, serverNameOf, type ClusterLinkCache } from '../../apiserver/authn/links.ts';
import { unauthorized } from '../../apiserver/authn/user.ts';
import { jsonResponse, type HttpResponse } from '../../apiserver/http/response.ts';
import { connectionOf, type Exchange } from '../../apiserver/http/exchange.ts';
import type { ExtraRoute } from '../../apiserver/paths/extra-route.ts';
import type { Clock } from '../../base/clock.ts';
import { isSameSecret } from '../../base/is-same-secret.ts';
import { isJsonObject } from '../../base/json-object.ts';
import type { Logger } from '../../base/logger.ts';
import type { LeadershipView } from '../../consensus/store/store.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { isAddressList, isLinkServerName } from '../client/link-token.ts';
import { readJsonPostBody } from '../member-routes.ts';
import {
  linkPath,
  listOwnAddresses,
  tokenExpiryMs,
  type RedeemLinkTokenRequest,
  type LinkReport,
} from './link-protocol.ts';
import { reportFailoverScope, reportStartableNamespaces } from './report-failover-scope.ts';

export interface LinkRouteDeps {
  readonly links: Pick<ClusterLinkCache, 'answering'>;
  /** Authenticates as a controller. */
  readonly clusterApi: Pick<ClusterApi, 'get' | 'list' | 'update'>;
  readonly leadership: Pick<LeadershipView, 'leader'>;
  readonly memberName: string;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Serves the requests that a linked cluster may send regardless of its permissions. Any member can answer. */
export function createLinkRoute(deps: LinkRouteDeps): ExtraRoute {
  return {
    prefix: linkPath,
    isPublic: true,
    findLink({ request }) {
      const connection = connectionOf(request);
      const { link, record } = deps.links.answering(serverNameOf(connection)) ?? {};
      const pinned = record?.peer?.fingerprint;
      return pinned !== undefined && pinned === readPeerKeySha256(connection)
        ? link?.metadata.name
        : undefined;
    },
    async handle(exchange) {
      const connection = connectionOf(exchange.request);
      const known = deps.links.answering(serverNameOf(connection));
      const key = readPeerKeySha256(connection);
      if (known === undefined || key === undefined) throw unauthorized();
      if (exchange.method === 'POST') await activate(deps, { link: known.link, key }, exchange);
      else if (known.record.peer?.fingerprint !== key) throw unauthorized();
      const { name } = known.link.metadata;
      if (exchange.url.pathname !== startPermissionPath) return greet(deps, name, exchange.signal);
      return jsonResponse(200, await reportStartableNamespaces(deps.clusterApi, name, exchange.signal));
    },
  };
}

async function greet(
  { clusterApi, leadership, memberName }: LinkRouteDeps,
  link: string,
  signal: AbortSignal,
): Promise<HttpResponse> {
  // A member without a leader cannot serve requests, and its member list may be stale.
  if (leadership.leader === undefined)
    throw apiError('ServiceUnavailable', `member ${memberName} has no leader`);
  const { items } = await clusterApi.list(members, { resourceVersion: '0' }, signal);
  const estate = await reportFailoverScope(clusterApi, link, signal);
  const greeting: LinkReport = { member: memberName, addresses: listOwnAddresses(items), estate };
  return jsonResponse(200, greeting);
}

/** Redeems the token and pins the caller's key. Only the first caller succeeds, and it may retry if the response was lost. */
async function activate(
  { clusterApi, clock, logger }: LinkRouteDeps,
  { link, key }: { readonly link: ClusterLink; readonly key: string },
  exchange: Exchange,
): Promise<void> {
  const { signal, log } = exchange;
  const { secret, type, serverName, addresses } = parseActivation(await readJsonPostBody(exchange));
  const stored = await clusterApi.get(secrets, linkRecordSecretName(link.metadata.name), signal);
  const record = readLinkRecord(link, stored);
  if (stored === undefined || record === undefined) throw unauthorized();
  if (record.peer?.fingerprint === key) return;
  if (record.secret === undefined) throw apiError('Forbidden', 'the token has already been used');
  if (!isSameSecret(secret, record.secret)) {
    logger.warn({ link: link.metadata.name, from: log.address }, 'received a wrong token for a link');
    throw apiError('Forbidden', 'the link token is invalid');
  }
  const endMs = tokenExpiryMs(link);
  if (clock.now() >= endMs) throw apiError('Forbidden', `the token expired at ${formatTimestamp(endMs)}`);
  const wanted = linkTypeOf(link) === 'inbound' ? 'unidirectional' : 'bidirectional';
  if (type !== wanted) throw apiError('Forbidden', `the token is for a ${wanted} link`);
  const peer = { fingerprint: key, serverName, addresses };
  const { data } = buildLinkRecordSecret(link, { ...record, secret: undefined, peer });
  await clusterApi.update(secrets, { ...stored, data }, signal);
  logger.info(
    { link: link.metadata.name, from: log.address, fingerprint: key },
    'the token of a link was used',
  );
}

function parseActivation(body: unknown): RedeemLinkTokenRequest {
  const { secret, type, serverName, addresses } = isJsonObject(body) ? body : {};
  const isTaking = type === 'bidirectional' || type === 'unidirectional';
  if (typeof secret === 'string' && isTaking && isLinkServerName(serverName) && isAddressList(addresses)) {
    return { secret, type, serverName, addresses };
  }
  throw apiError('BadRequest', 'the body must be {secret, type, serverName, addresses}');
}
