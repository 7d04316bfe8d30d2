import { jsonResponse, type HttpResponse } from '../../apiserver/http/response.ts';
import type { Exchange } from '../../apiserver/http/exchange.ts';
import type { ExtraRoute } from '../../apiserver/paths/extra-route.ts';
import type { LeadershipView } from '../../consensus/store/store.ts';
import { joinPath, joinQuestionsPath } from '../client/join-protocol.ts';
import { redirectUnlessLeader, tlsClientKeyHashOf, readJsonPostBody } from '../member-routes.ts';
import { acceptJoin, serveMemberConfigQuestions, type AcceptJoinDeps } from './accept-join.ts';

export interface JoinRouteDeps extends AcceptJoinDeps {
  readonly leadership: LeadershipView;
}

/** Creates the route through which hosts join. It is public, because the join token is the credential. */
export function createJoinRoute(deps: JoinRouteDeps): ExtraRoute {
  return { prefix: joinPath, isPublic: true, handle: (exchange) => answerJoin(deps, exchange) };
}

async function answerJoin(deps: JoinRouteDeps, exchange: Exchange): Promise<HttpResponse> {
  const body = await readJsonPostBody(exchange);
  const proven = tlsClientKeyHashOf(exchange);
  if (exchange.url.pathname === joinQuestionsPath) {
    return jsonResponse(200, await serveMemberConfigQuestions(deps, body, proven, exchange.signal));
  }
  const { leadership, membership } = deps;
  const elsewhere = redirectUnlessLeader({ leadership, peers: membership.peers }, exchange);
  return elsewhere ?? jsonResponse(200, await acceptJoin(deps, body, proven, exchange.signal));
}
