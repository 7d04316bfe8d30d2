import type { IncomingMessage, ServerResponse } from 'node:http';
import { commandHeaders } from '../api/declared/refusals.ts';
import { toObjectName } from '../api/formats/lxd-name.ts';
import type { Clock } from '../base/clock.ts';
import { describeStack } from '../base/describe-error.ts';
import type { Logger } from '../base/logger.ts';
import { sanitizeAndTruncateLine } from '../base/sanitize-line.ts';
import { createClusterApi } from '../runtime/create-cluster-api.ts';
import { drainRequestBody, readBody } from './body.ts';
import { isTrusted, type Call, type Caller, type Route, type ServerFacts } from './call.ts';
import { readProjectName } from './objects.ts';
import { Operations } from './operations.ts';
import { LxdError, notFound, sendError, sendReply, syncResponse, toLxdError, type Reply } from './reply.ts';
import { redirectToDefaultProject } from './resources/sharing.ts';
import { routeGroups } from './routes.ts';

export interface LxdApiDeps {
  readonly server: ServerFacts;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Aborts when the member stops. */
  readonly stopping: AbortSignal;
}

/** LXD's REST API, as a client of the Kubernetes API that acts as the caller. */
export interface LxdApi {
  /** Never rejects. An untrusted client's `caller` has the name `system:anonymous`. */
  serve(request: IncomingMessage, response: ServerResponse, caller: Caller): Promise<void>;
}

type Exchange = Pick<Call, 'caller' | 'request' | 'response'>;

const routes = routeGroups.flatMap((group) => group.routes);

interface Match extends Pick<Call, 'collection'> {
  readonly route: Route;
  readonly params: ReadonlyMap<string, string>;
}

const objectParams = [':backup', ':name', ':pool', ':snapshot'];

export function createLxdApi(deps: LxdApiDeps): LxdApi {
  const operations = new Operations(deps.clock, deps.server.memberName);
  return {
    async serve(request, response, caller) {
      try {
        const reply = await answer(deps, operations, { request, response, caller });
        if (reply !== undefined) sendReply(response, reply);
      } catch (error) {
        // After a 408, do not drain the rest of the body, because it has already missed its deadline.
        const isLate = toLxdError(error)?.code === 408;
        if (isTrusted({ caller }) && !response.headersSent && !isLate)
          await drainRequestBody(request, deps.clock);
        if (!request.complete && !response.headersSent) response.setHeader('connection', 'close');
        const isOver = response.headersSent || response.statusCode === 101 || request.socket.destroyed;
        const known = toLxdError(error);
        if (isOver) response.destroy();
        else sendError(response, known ?? new LxdError(500, "Internal error; see this member's log"));
        if (known === undefined && !isOver)
          deps.logger.error({ error: describeStack(error) }, 'an LXD request failed unexpectedly');
      }
    },
  };
}

async function answer(
  deps: LxdApiDeps,
  operations: Operations,
  exchange: Exchange,
): Promise<Reply | undefined> {
  const { request, response, caller } = exchange;
  const { method = '', url = '' } = request;
  const { pathname = '', searchParams: query = new URLSearchParams() } = URL.parse(`http://lxd${url}`) ?? {};
  if (method === 'GET' && pathname === '/') return syncResponse(['/1.0']);
  const found = findRoute(routes, method, pathname);
  if (!isTrusted(exchange) && found?.route.isPublic !== true) throw new LxdError(403, 'not authorized');
  if (found === undefined)
    throw new LxdError(501, `${method} ${sanitizeAndTruncateLine(pathname, 200)} is not supported by Muster`);
  const { server, clock, stopping } = deps;
  const scope = readScope(query);
  const gone = new AbortController();
  response.once('close', () => gone.abort(new LxdError(499, 'The client disconnected')));
  const endpoint = { server: `https://${server.memberName}`, caPem: '', connectInside: caller.connect };
  const clusterApi = createClusterApi({
    ...endpoint,
    fieldValidation: 'Strict',
    extraHeaders: { 'user-agent': 'lxd-api', ...commandHeaders },
  });
  const started: Promise<void>[] = [];
  const cleanUps: Parameters<Call['onFailure']>[0][] = [];
  const fail = async (error: unknown): Promise<never> => {
    // The first error is the one to report.
    for (const cleanUp of cleanUps.splice(0))
      await cleanUp({ ...call, signal: stopping }).catch(() => undefined);
    throw error;
  };
  const call: Call = {
    ...exchange,
    ...scope,
    server,
    clock,
    query,
    groups: routeGroups,
    operations,
    endpoint,
    clusterApi,
    lasting: stopping,
    signal: gone.signal,
    collection: found.collection,
    param: (name) => found.params.get(name) ?? '',
    readBody: () => readBody(request, clock, caller.readBytes),
    onFailure: (cleanUp) => void cleanUps.push(cleanUp),
    startOperation(order) {
      const run = async (...given: Parameters<typeof order.run>) =>
        (await order.run(...given).catch(fail)) ?? undefined;
      const { shown, finished } = operations.start(call, { ...order, run });
      started.push(finished);
      const location = `/1.0/operations/${shown.id}`;
      return { code: 202, metadata: shown, operation: location, headers: { location } };
    },
  };
  try {
    return await found.route.handle(await redirectToDefaultProject(call, found.route)).catch(fail);
  } finally {
    void Promise.all(started).then(() => clusterApi.close());
  }
}

/** Clients send these parameters empty when they are not set. */
function readScope(query: URLSearchParams): Pick<Call, 'namespace' | 'recursion' | 'target'> {
  const namespace = readProjectName(query);
  if (!/^[a-z0-9-]{1,63}$/.test(namespace)) throw notFound('Project');
  const recursion = Number(/^\d/.exec(query.get('recursion') ?? '')?.[0] ?? 0);
  return { namespace, recursion, target: query.get('target') || undefined };
}

/** `pathname` begins with `/1.0`. Returns undefined if no route has this method and path. */
function findRoute(routes: readonly Route[], method: string, pathname: string): Match | undefined {
  const [version, ...segments] = decode(pathname);
  if (version !== '1.0') return undefined;
  const collection =
    segments[0] === 'containers' || segments[0] === 'virtual-machines' ? segments[0] : 'instances';
  if (collection !== 'instances') segments[0] = 'instances';
  for (const route of routes) {
    const params =
      route.method === method ? match(route.path.split('/').filter(Boolean), segments) : undefined;
    if (params !== undefined) return { route, params, collection };
  }
  return undefined;
}

function decode(pathname: string): string[] {
  try {
    return pathname.split('/').filter(Boolean).map(decodeURIComponent);
  } catch {
    throw new LxdError(400, 'The path has an invalid escape');
  }
}

function match(pattern: readonly string[], segments: readonly string[]): Map<string, string> | undefined {
  const takesRest = pattern.at(-1)?.startsWith('*') === true;
  if (takesRest ? segments.length < pattern.length : segments.length !== pattern.length) return undefined;
  const params = new Map<string, string>();
  for (const [index, part] of pattern.entries()) {
    if (part.startsWith('*')) params.set(part.slice(1), segments.slice(index).join('/'));
    else if (part.startsWith(':'))
      params.set(part.slice(1), (objectParams.includes(part) ? toObjectName : String)(segments[index] ?? ''));
    else if (part !== segments[index]) return undefined;
  }
  return params;
}
