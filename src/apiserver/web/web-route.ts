import { isPagePath, webPaths } from '../../api/access/web-session.ts';
import { apiError } from '../../api/api-error.ts';
import { type HttpResponse, jsonResponse } from '../http/response.ts';
import type { Exchange } from '../http/exchange.ts';
import type { ExtraRoute } from '../paths/extra-route.ts';
import { servePage } from './serve-page.ts';
import {
  deleteOwnSession,
  issueSignInCode,
  listOwnSessions,
  showSession,
  signIn,
  signOut,
} from './session-routes.ts';
import { finishSignOn, startSignOn, type SignOnDeps } from './sign-on.ts';

export interface WebDeps extends SignOnDeps {
  /** The directory of the built web page. */
  readonly webDirectory?: string | undefined;
}

type Handler = (exchange: Exchange, deps: WebDeps) => Promise<HttpResponse>;

const asJson =
  (handle: (exchange: Exchange, deps: WebDeps) => Promise<object>): Handler =>
  async (exchange, deps) =>
    jsonResponse(200, await handle(exchange, deps), { 'cache-control': 'no-store' });

const handlers: ReadonlyMap<string, Handler> = new Map([
  [`GET ${webPaths.session}`, asJson(showSession)],
  [`POST ${webPaths.session}`, asJson(signIn)],
  [`DELETE ${webPaths.session}`, asJson(signOut)],
  [`POST ${webPaths.codes}`, asJson(issueSignInCode)],
  [`GET ${webPaths.sessions}`, asJson(listOwnSessions)],
  [`GET ${webPaths.signOn}`, startSignOn],
  [`GET ${webPaths.callback}`, finishSignOn],
]);

/** Everything below `/ui`: the web page, and signing in to it. */
export function createWebRoute(deps: WebDeps): ExtraRoute {
  return {
    prefix: '/ui',
    isPublic: true,
    async handle(exchange) {
      const { method } = exchange;
      const { pathname } = exchange.url;
      if ((pathname === '/' || isPagePath(pathname)) && (method === 'GET' || method === 'HEAD'))
        return servePage(exchange, deps.webDirectory);
      if (method === 'DELETE' && pathname.startsWith(`${webPaths.sessions}/`))
        return jsonResponse(
          200,
          await deleteOwnSession(exchange, deps, pathname.slice(webPaths.sessions.length + 1)),
        );
      const handle = handlers.get(`${method} ${pathname}`);
      if (handle === undefined) throw apiError('MethodNotAllowed', `${method} is not supported at this path`);
      return handle(exchange, deps);
    },
  };
}
