import { webPaths } from '../api/access/web-session.ts';
import { apiError } from '../api/api-error.ts';
import { musterGroup, musterVersion } from '../api/meta.ts';
import { planPath } from '../api/plan.ts';
import { asStateChange } from './admission/state-change.ts';
import type { AuditLog } from './audit/audit-log.ts';
import { isMoreThanMetadata } from './audit/audit-policy.ts';
import { findRequester, impersonate } from './authn/impersonation.ts';
import { type User, anonymousUser } from './authn/user.ts';
import { requirePermission, forbidden } from './authz/authorizer.ts';
import { toDiskContentPermission } from './authz/disk-rights.ts';
import { rbacGroup } from './authz/policy-rule.ts';
import { attributesOf } from './authz/request-attributes.ts';
import { type FlowControl, levelOf } from './flow/flow-control.ts';
import { negotiateResponseFormat } from './http/accept.ts';
import { type HttpResponse, jsonResponse, unknownPathResponse } from './http/response.ts';
import { type Exchange, headerOf } from './http/exchange.ts';
import type { RequestInfo, ResourceRequest } from './http/request-info.ts';
import { checkTimeout } from './http/request-timeout.ts';
import type { ExtraRoute } from './paths/extra-route.ts';
import { isLxdPath, type LxdHandler, serveLxdRequest } from './paths/lxd-api.ts';
import type { PathHandler } from './paths/path-handler.ts';
import type { Query } from './queries/query.ts';
import type { InitialSync } from './registry/fresh-state.ts';
import type { ResourceKind } from './registry/resource-kind.ts';
import { isReview } from './reviews/serve-access-review.ts';
import { type DispatchDeps, dispatch } from './verbs/dispatch.ts';
import type { ResourceContext } from './verbs/resource-context.ts';
import { renderVerbResult } from './verbs/render-verb-result.ts';
import { isEntryPage, refuseCrossSite } from './web/cross-site.ts';
import { authenticateSender, type AuthenticateDeps } from './web/authenticate-sender.ts';

export interface RequestDeps extends DispatchDeps, Pick<AuthenticateDeps, 'authenticate' | 'sessions'> {
  readonly flow: FlowControl;
  readonly audit: AuditLog;
  readonly firstSight: InitialSync;
  readonly findBlock: () => string | undefined;
  readonly awaitInstanceStatus: ((signal: AbortSignal) => Promise<void>) | undefined;
  readonly pathHandlers: readonly PathHandler[];
  readonly extraRoutes: readonly ExtraRoute[];
  readonly findLxd: () => LxdHandler | undefined;
  /** Keyed by their plural in Muster's API group. */
  readonly queries: ReadonlyMap<string, Query>;
  readonly answerPlan?: PlanRequestHandler | undefined;
}

export type PlanRequestHandler = (deps: DispatchDeps, exchange: Exchange, user: User) => Promise<object>;

/** Undefined means that the handler has written the response itself. */
export async function handleRequest(
  exchange: Exchange,
  deps: RequestDeps,
): Promise<HttpResponse | undefined> {
  const { info } = exchange;
  if (info === undefined) return unknownPathResponse;
  const lxd = isLxdPath(info.path) ? deps.findLxd() : undefined;
  return lxd === undefined ? runStages(exchange, info, deps) : serveLxdRequest(exchange, info, lxd, deps);
}

/** The stages that every request passes, in order. Each stage throws its own rejection. */
async function runStages(
  exchange: Exchange,
  info: RequestInfo,
  deps: RequestDeps,
): Promise<HttpResponse | undefined> {
  const { log, body } = exchange;
  refuseCrossSite(exchange);
  const route = findRoute(exchange, info, deps);
  if (route?.isPublic === true) {
    const link = route.findLink?.(exchange);
    log.leave =
      link === undefined ? deps.flow.enterUnauthenticated(log.address ?? '') : deps.flow.enterAsLink(link);
    return route.handle(exchange);
  }

  if (route === undefined && isAboutState(info)) await deps.firstSight(exchange.signal);
  const user = await authenticateRequest(exchange, deps);
  if (log.sender !== anonymousUser)
    body.countAs(levelOf(user, info) === 'cluster' ? 'cluster' : 'users', user.name);
  log.user = user.name;
  refuseWhileBlocked(info, user, deps);
  const auditLevel = deps.audit.levelOf(exchange);
  log.keepsBody = isMoreThanMetadata(auditLevel);
  if (auditLevel !== 'None') log.dependents = [];
  log.leave = deps.flow.enter(user, info, exchange.isStream);
  checkTimeout(exchange.url.searchParams);
  authorizeRequest(exchange, { info, user, deps });
  if (givesRights(info)) {
    // Authorize again after a read barrier, so that a user cannot grant permissions that were just revoked through another
    // member.
    await deps.store.readBarrier(exchange.signal);
    authorizeRequest(exchange, { info, user, deps });
  }
  if (route !== undefined) return route.handle(exchange);
  if (!info.isResource) return answerPath(exchange, deps);
  return answerResource(exchange, { info, user, deps });
}

function findRoute(
  exchange: Exchange,
  info: RequestInfo,
  { extraRoutes }: RequestDeps,
): ExtraRoute | undefined {
  const path = isEntryPage(exchange) ? webPaths.page : info.path;
  return extraRoutes.find(({ prefix }) => path === prefix || path.startsWith(`${prefix}/`));
}

/** Health, version and metrics are served even by a member that has not loaded the cluster's state yet. */
function isAboutState({ path }: RequestInfo): boolean {
  return /^\/(api|apis|openapi)(\/|$)/.test(path);
}

async function authenticateRequest(exchange: Exchange, deps: RequestDeps): Promise<User> {
  const { request, log } = exchange;
  const { user, session } = await authenticateSender(exchange, deps);
  log.sender = user;
  if (session !== undefined) log.session = session.metadata.name;
  const other = impersonate(user, request, deps.authorizer);
  if (other !== user) log.actsAs = other;
  log.requester = findRequester(user, other, request);
  return other;
}

/**
 * Refuses requests while this member's release is too old for the cluster, because it may misread what the others write. The
 * cluster's own components are exempt, so that the host agent can report when the block ends.
 */
function refuseWhileBlocked(info: RequestInfo, user: User, { findBlock }: RequestDeps): void {
  const block = info.isResource && levelOf(user, info) !== 'cluster' ? findBlock() : undefined;
  if (block === undefined) return;
  throw apiError('ServiceUnavailable', `this member is blocked, use another one: ${block}`);
}

interface Checked<T extends RequestInfo> {
  readonly info: T;
  readonly user: User;
  readonly deps: RequestDeps;
}

function authorizeRequest({ url, log }: Exchange, { info, user, deps }: Checked<RequestInfo>): void {
  const attributes = attributesOf(info, url.searchParams);
  log.decision = deps.authorizer.decide(user, attributes);
  const lesser = log.decision.isAllowed
    ? undefined
    : (asStateChange(attributes) ?? toDiskContentPermission(attributes));
  if (lesser !== undefined) log.decision = deps.authorizer.decide(user, lesser);
  if (!log.decision.isAllowed) throw forbidden(user, attributes);
}

function givesRights(info: RequestInfo): boolean {
  if (!info.isResource || !['create', 'patch', 'update'].includes(info.verb)) return false;
  const { group, resource } = info;
  return (
    group === rbacGroup ||
    (group === musterGroup &&
      ['clusterlinks', 'identities'].includes(resource) &&
      info.subresource !== 'proxy')
  );
}

async function answerPath(exchange: Exchange, deps: RequestDeps): Promise<HttpResponse> {
  if (exchange.method !== 'GET' && exchange.method !== 'HEAD') return unknownPathResponse;
  for (const handler of deps.pathHandlers) {
    const answer = await handler(exchange);
    if (answer !== undefined) return answer;
  }
  return unknownPathResponse;
}

async function answerQuery(
  { url, signal }: Exchange,
  query: Query,
  { info, user, deps }: Checked<ResourceRequest>,
): Promise<HttpResponse> {
  if (info.verb !== 'list' || info.version !== musterVersion) return unknownPathResponse;
  // Authorize again without the field selector, because the first check may have passed with a permission on only one name.
  requirePermission(deps.authorizer, user, attributesOf(info, new URLSearchParams()));
  return jsonResponse(
    200,
    await query({ user, namespace: info.namespace, parameters: url.searchParams, signal }),
  );
}

async function answerResource(
  exchange: Exchange,
  { info, user, deps }: Checked<ResourceRequest>,
): Promise<HttpResponse | undefined> {
  const query = info.group === musterGroup ? deps.queries.get(info.resource) : undefined;
  if (query !== undefined) return answerQuery(exchange, query, { info, user, deps });
  if (info.path === planPath && info.verb === 'create' && deps.answerPlan !== undefined)
    return jsonResponse(200, await deps.answerPlan(deps, exchange, user));
  const kind = deps.registry.find(info.group, info.version, info.resource);
  if (kind === undefined || !isScopeRight(kind, info)) return unknownPathResponse;
  if (showsInstanceStatus(info, user)) await deps.awaitInstanceStatus?.(exchange.signal);
  const context: ResourceContext = {
    exchange,
    info,
    kind,
    user,
    representation: negotiateResponseFormat(exchange, info, isReview(kind)),
    term: readTerm(exchange),
    isStillAllowed: () => isStillAllowed(exchange, info, deps),
  };
  const answer = await dispatch(deps, context);
  return answer.kind === 'written' ? undefined : renderVerbResult(answer, context, deps.clock);
}

/** Whether a user's request reads instance status. Cluster components are exempt: they read a stale status to fix it. */
function showsInstanceStatus(info: ResourceRequest, user: User): boolean {
  const { group, resource, verb } = info;
  const isInstance = group === '' ? resource === 'pods' : group === musterGroup && resource === 'instances';
  return isInstance && ['get', 'list', 'watch'].includes(verb) && levelOf(user, info) !== 'cluster';
}

/**
 * A path with a namespace requires a namespaced kind. Without one, a namespaced kind can be addressed only as a collection.
 */
function isScopeRight({ served }: ResourceKind, { namespace, name }: ResourceRequest): boolean {
  if (!served.namespaced) return namespace === undefined;
  return namespace !== undefined || name === undefined;
}

function readTerm({ request }: Exchange): number | undefined {
  const text = headerOf(request, 'muster-leader-term');
  if (text === undefined) return undefined;
  const term = Number(text);
  if (Number.isSafeInteger(term) && term > 0) return term;
  throw apiError('BadRequest', `the header Muster-Leader-Term must be a positive integer, not "${text}"`);
}

async function isStillAllowed(exchange: Exchange, info: RequestInfo, deps: RequestDeps): Promise<boolean> {
  try {
    const user = await authenticateRequest(exchange, deps);
    refuseWhileBlocked(info, user, deps);
    authorizeRequest(exchange, { info, user, deps });
    return true;
  } catch {
    // Any error ends the stream. The client reconnects, and then gets the actual error.
    return false;
  }
}
