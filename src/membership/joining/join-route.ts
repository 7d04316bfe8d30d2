import { jsonAnswer, type Answer } from '../../apiserver/http/answer.ts';
import type { Exchange } from '../../apiserver/http/exchange.ts';
import type { ExtraRoute } from '../../apiserver/paths/extra-route.ts';
import type { LeadershipView } from '../../consensus/store/store.ts';
import { joinPath, joinQuestionsPath } from '../client/join-protocol.ts';
import { answerElsewhere, provenKeyOf, readPosted } from '../member-routes.ts';
import { acceptJoin, answerQuestions, type AcceptJoinDeps } from './accept-join.ts';

export interface JoinRouteDeps extends AcceptJoinDeps {
  readonly leadership: LeadershipView;
}

/** Creates the route through which hosts join. It is public, because the join token is the credential. */
export function createJoinRoute(deps: JoinRouteDeps): ExtraRoute {
  return { prefix: joinPath, isPublic: true, handle: (exchange) => answerJoin(deps, exchange) };
}

async function answerJoin(deps: JoinRouteDeps, exchange: Exchange): Promise<Answer> {
  const body = await readPosted(exchange);
  const proven = provenKeyOf(exchange);
  if (exchange.url.pathname === joinQuestionsPath) {
    return jsonAnswer(200, await answerQuestions(deps, body, proven, exchange.signal));
  }
  const { leadership, membership } = deps;
  const elsewhere = answerElsewhere({ leadership, peers: membership.peers }, exchange);
  return elsewhere ?? jsonAnswer(200, await acceptJoin(deps, body, proven, exchange.signal));
}
