import { transferUser } from '../../api/link/replica.ts';
import type { TransferClients } from '../../controllers/transfer/transfer-endpoint.ts';
import type { ApiEndpoint } from '../../runtime/api-connection.ts';
import { createClusterApi, type ClusterApiConnection } from '../../runtime/create-cluster-api.ts';
import { leaderHeaders } from '../../runtime/leader-run.ts';
import { linkEndpoint } from '../../runtime/link-connection.ts';

const maxAnswerBytes = 32 * 2 ** 20;

/** Returns the clients that Transfers use for this cluster and for linked ones. They are valid for one term. */
export function openTransferClients(endpoint: ApiEndpoint, term: number): TransferClients & Disposable {
  const asTransfers = { 'impersonate-user': transferUser, 'impersonate-group': transferUser };
  const own = createClusterApi({ ...endpoint, extraHeaders: { ...leaderHeaders(term), ...asTransfers } });
  const linked = new Map<string, ClusterApiConnection>();
  return {
    own,
    linked(link) {
      const api = linked.get(link) ?? createClusterApi({ ...linkEndpoint(endpoint, link), maxAnswerBytes });
      linked.set(link, api);
      return api;
    },
    [Symbol.dispose]() {
      for (const api of [own, ...linked.values()]) void api.close();
    },
  };
}
