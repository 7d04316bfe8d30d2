import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import { apiError } from '../../api/api-error.ts';
import type { WriteDeps } from '../admission/admission-rule.ts';
import { checkMayExport } from '../admission/restriction.ts';
import type { User } from '../authn/user.ts';
import type { WritableStore } from '../../consensus/store/writable-store.ts';
import { headerOf, sendHead } from '../http/exchange.ts';
import type { ResourceVerb } from '../http/request-info.ts';
import { notFound, resourceDetails } from '../registry/refusals.ts';
import type { ResourceKind } from '../registry/resource-kind.ts';
import { type ReviewDeps, serveAccessReview, isReview } from '../reviews/serve-access-review.ts';
import type { View } from '../schema/served-kind.ts';
import { type CertificateDeps, issueCertificate } from '../subresources/certificate.ts';
import { evictInstance } from '../subresources/eviction.ts';
import { patchPeerNameAndAddress } from '../subresources/peer.ts';
import { serveScale } from '../subresources/scale.ts';
import { subresourcesOf } from '../subresources/stored-subresources.ts';
import { sessionHeader, type StreamedSubresource } from '../subresources/streamed-subresource.ts';
import { type TokenDeps, issueToken } from '../subresources/token.ts';
import { findSession } from '../web/session-store.ts';
import { cordonMember } from './write/cordon-member.ts';
import { createObject } from './write/create-object.ts';
import { deleteCollection, deleteObject } from './write/delete-object.ts';
import { endWhenForbidden } from './watch/end-when-forbidden.ts';
import { getObject } from './read/get-object.ts';
import { listObjects } from './read/list-objects.ts';
import { type ResourceMetricsDeps, serveResourceMetrics } from './read/serve-resource-metrics.ts';
import { patchObject } from './write/patch-object.ts';
import type { ResourceContext, VerbResult } from './resource-context.ts';
import { updateObject } from './write/update-object.ts';
import { type WatchDeps, watchObjects } from './watch/watch-objects.ts';
import { describeError } from '../../base/describe-error.ts';
import { hideClusterEvents } from './hide-cluster-events.ts';

/** The combined dependencies of all verbs. */
export interface DispatchDeps
  extends CertificateDeps, ResourceMetricsDeps, ReviewDeps, TokenDeps, WatchDeps, WriteDeps {
  readonly store: WritableStore;
  readonly subresources: readonly StreamedSubresource[];
  readonly connectAs: (user: User) => Duplex;
}

type VerbHandler = (deps: DispatchDeps, context: ResourceContext) => Promise<VerbResult>;

const handlers: Readonly<Record<ResourceVerb, VerbHandler>> = {
  create: createObject,
  delete: deleteObject,
  deletecollection: deleteCollection,
  get: getObject,
  list: listObjects,
  patch: patchObject,
  update: updateObject,
  watch: watchObjects,
};

/** Subresources with their own format. The others are read and written like their object. */
const formHandlers: ReadonlyMap<string, VerbHandler> = new Map<string, VerbHandler>([
  ['scale', serveScale],
  ['token', issueToken],
  ['certificate', issueCertificate],
  ['peer', patchPeerNameAndAddress],
]);

/**
 * These headers keep a browser from rendering a guest's content. It is served from the web page's origin, and could
 * otherwise act as the viewing user.
 */
const neverAPage = {
  'cache-control': 'no-store',
  'content-disposition': 'attachment',
  'content-security-policy': 'sandbox',
  'cross-origin-resource-policy': 'same-origin',
  'x-content-type-options': 'nosniff',
};

export async function dispatch(deps: DispatchDeps, given: ResourceContext): Promise<VerbResult> {
  const context = hideClusterEvents(deps, given);
  const { info, kind } = context;
  const { verb, name, subresource } = info;
  if (kind.served.isAbsent === true) return dispatchAbsent(deps, context);
  if (kind.served.view !== undefined) return dispatchView(deps, context, kind.served.view);
  if (isReview(kind)) {
    if (verb !== 'create') throw notSupported(context);
    return serveAccessReview(deps, context);
  }
  if (subresource === undefined) {
    // A POST to an object's path is not allowed. The name belongs in the body.
    if (verb === 'create' && name !== undefined) throw notSupported(context);
    return handlers[verb](deps, context);
  }
  const stored = subresourcesOf(kind.served).find((candidate) => candidate.name === subresource);
  if (stored === undefined) return stream(deps, context);
  if (!stored.verbs.includes(verb)) throw notSupported(context);
  const handle = formHandlers.get(subresource) ?? handlers[verb];
  return handle(deps, context);
}

/** Dispatches a request for a view of another kind, or for one of the view's subresources. */
async function dispatchView(
  deps: DispatchDeps,
  context: ResourceContext,
  { of, canPatch, isMeasured }: View,
): Promise<VerbResult> {
  const { info, kind } = context;
  const source = deps.registry.find(of.group, of.version, of.plural);
  if (source === undefined) throw notFound(kind, info.name ?? '');
  const behind = { ...context, kind: source };
  if (isEviction(context)) return evictInstance(deps, context, behind);
  if (info.subresource !== undefined) return stream(deps, context, behind);
  if (isMeasured === true) {
    if (info.verb !== 'get' && info.verb !== 'list') throw notSupported(context);
    return serveResourceMetrics(deps, context, behind);
  }
  if (readVerbs.has(info.verb)) return handlers[info.verb](deps, context);
  if (info.verb !== 'patch' || canPatch !== true) throw isView(context, source);
  return cordonMember(deps, context, behind);
}

function isEviction({ info: { group, resource, subresource, verb } }: ResourceContext): boolean {
  return group === '' && resource === 'pods' && subresource === 'eviction' && verb === 'create';
}

async function dispatchAbsent(deps: DispatchDeps, context: ResourceContext): Promise<VerbResult> {
  const { verb, name, subresource } = context.info;
  if (!readVerbs.has(verb)) throw isAbsent(context);
  if (subresource !== undefined) throw notFound(context.kind, name ?? '');
  return handlers[verb](deps, context);
}

/** If the request names a view, `behind` refers to the underlying object. */
async function stream(deps: DispatchDeps, context: ResourceContext, behind = context): Promise<VerbResult> {
  const { exchange, info, kind, user } = context;
  const { group, plural } = kind.served;
  const found = deps.subresources.find(
    (candidate) =>
      candidate.group === group && candidate.plural === plural && candidate.name === info.subresource,
  );
  if (found === undefined && behind !== context)
    throw apiError('NotFound', `the subresource ${plural}/${info.subresource} is not supported`);
  if (found === undefined) throw notFound(kind, info.name ?? '');
  if (!found.verbs.includes(info.verb)) throw notSupported(context);
  const object = found.find?.(info.name ?? '') ?? (await getObject(deps, behind)).object;
  checkMayExport(deps, context);
  sendHead(exchange.response, 200, neverAPage);
  const forbidden = new AbortController();
  const stopLooking = endWhenForbidden(deps.clock, context, () => {
    forbidden.abort(apiError('Forbidden', 'the permission for this request was revoked'));
  });
  const handled = found.handle({
    verb: info.verb,
    object,
    readAgain: async () => (await getObject(deps, behind)).object,
    namespace: info.namespace,
    rest: info.rest,
    query: exchange.url.searchParams,
    user,
    connectAsUser: (extra) => deps.connectAs(extra ? { ...user, extra: { ...user.extra, ...extra } } : user),
    describeFailure(error) {
      const message = describeError(error);
      return deps.hideHostPaths?.(message, exchange.url.pathname) ?? message;
    },
    session: followSession(deps, exchange.log.session ?? headerOf(exchange.request, sessionHeader)),
    // Both HTTP versions have the same methods, so handlers need not distinguish them.
    request: exchange.request as IncomingMessage,
    response: exchange.response as ServerResponse,
    signal: AbortSignal.any([exchange.signal, deps.stopping, forbidden.signal]),
    stopping: deps.stopping,
  });
  await handled.finally(stopLooking);
  return { kind: 'written' };
}

function followSession({ store }: DispatchDeps, name: string | undefined) {
  return name === undefined ? undefined : { name, hasEnded: () => findSession(store, name) === undefined };
}

const readVerbs: ReadonlySet<ResourceVerb> = new Set(['get', 'list', 'watch']);

function isAbsent({ kind }: ResourceContext): Error {
  const { plural, kind: name } = kind.served;
  const message = `Muster has no ${plural}, and cannot create them: use an Instance (kubectl explain instance) instead of a ${name}`;
  return apiError('MethodNotAllowed', message, resourceDetails(kind.served));
}

function isView({ info, kind }: ResourceContext, source: ResourceKind): Error {
  const { kind: shown, singular } = source.served;
  const ways: Partial<Record<ResourceVerb, string>> = {
    create: 'created from YAML: kubectl explain',
    // Point to "muster restart", because Kubernetes users often delete a Pod to restart it.
    delete: `${shown === 'Instance' ? 'restarted by "muster restart", or deleted with its disk' : 'deleted'}: kubectl delete`,
  };
  const way = `${ways[info.verb] ?? 'changed: kubectl edit'} ${singular}`;
  const message = `a ${kind.served.kind} is only a view of the ${shown} with the same name, which can be ${way}`;
  return apiError('MethodNotAllowed', message, resourceDetails(kind.served));
}

function notSupported({ info, kind }: ResourceContext): Error {
  const message = `${info.verb} is not supported on resources of kind "${kind.served.plural}"`;
  return apiError('MethodNotAllowed', message, resourceDetails(kind.served));
}
