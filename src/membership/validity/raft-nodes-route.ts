import { apiError } from '../../api/api-error.ts';
import { jsonResponse, type HttpResponse } from '../../apiserver/http/response.ts';
import type { Exchange } from '../../apiserver/http/exchange.ts';
import type { ExtraRoute } from '../../apiserver/paths/extra-route.ts';
import type { Membership } from '../../consensus/membership/membership.ts';
import { decodeTombstone, tombstonesPrefix } from '../../consensus/membership/peer-entry.ts';
import type { Store } from '../../consensus/store/store.ts';
import { redirectUnlessLeader } from '../member-routes.ts';

export const raftNodesPath = '/muster/v1/raft-nodes';

export interface RaftNodesDeps {
  readonly store: Pick<Store, 'leadership' | 'range'>;
  readonly membership: Pick<Membership, 'listNodes' | 'peers' | 'removeLeftover'>;
}

/** Serves the leader's Raft configuration, and removes leftover nodes from it. RBAC controls access to both. */
export function createRaftNodesRoute(deps: RaftNodesDeps): ExtraRoute {
  return { prefix: raftNodesPath, handle: (exchange) => answer(deps, exchange) };
}

async function answer(deps: RaftNodesDeps, exchange: Exchange): Promise<HttpResponse> {
  const { method, url, signal } = exchange;
  const { store, membership } = deps;
  const elsewhere = redirectUnlessLeader({ leadership: store.leadership, peers: membership.peers }, exchange);
  if (elsewhere !== undefined) return elsewhere;
  const nodes = await membership.listNodes(signal);
  const wanted = decodeURIComponent(url.pathname.slice(raftNodesPath.length + 1));
  if (method === 'GET' && wanted === '') return jsonResponse(200, { nodes });
  if (method !== 'DELETE' || wanted === '') {
    throw apiError(
      'MethodNotAllowed',
      `only GET ${raftNodesPath} and DELETE ${raftNodesPath}/ID-OR-ADDRESS are supported`,
    );
  }
  const ids = findIds(deps, wanted);
  const node = nodes.find(({ id }) => ids.has(id));
  if (node === undefined) throw apiError('NotFound', `no Raft node has the id or address "${wanted}"`);
  const member = membership.peers.findById(node.id);
  if (member !== undefined) {
    throw apiError(
      'Conflict',
      `that Raft node is the member ${member.name}: delete the Member ${member.name} instead`,
    );
  }
  await membership.removeLeftover(node.id, signal);
  return jsonResponse(200, { removed: node });
}

/** Returns the Raft ids that match `wanted`: an id, a Raft address, or the address of a current or removed member. */
function findIds({ store, membership }: RaftNodesDeps, wanted: string): ReadonlySet<string> {
  const gone = store.range(tombstonesPrefix).entries.map(({ value }) => decodeTombstone(value));
  const known = [...gone, ...membership.peers.list()].filter(({ address }) => address === wanted);
  return new Set([wanted.replace(/^member:/, ''), ...known.map(({ id }) => id)]);
}
