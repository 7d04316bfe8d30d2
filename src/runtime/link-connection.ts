import { linkProxyPath } from '../api/link/link.ts';
import type { Clock } from '../base/clock.ts';
import { openApiConnection, type ApiEndpoint } from './api-connection.ts';
import { createRequester } from './request.ts';

/**
 * Returns an endpoint for the other cluster of a ClusterLink, authenticated as the link, for `createClusterApi`,
 * `sendStreamingRequest` or `openRemoteSource`. Requests go through `own`, the caller's own API server, which holds the link's key,
 * tries the remote addresses in turn, and streams bodies, trailers and upgrades. So the caller needs no key, only the
 * permission `clusterlinks/proxy`, which controllers and host agents have.
 *
 * A link that is missing, pending or unreachable yields `ServiceUnavailable`; `NotFound` always comes from the other cluster.
 * Of Muster's own headers, those that begin with `muster-` are passed on. Responses are untrusted.
 */
export function linkEndpoint(own: ApiEndpoint, linkName: string): ApiEndpoint {
  return { ...own, server: own.server.replace(/\/$/, '') + linkProxyPath(linkName) };
}

/** Sends one GET to the other cluster, with a short deadline and a small size limit. */
export async function getFromLinkedCluster(
  own: ApiEndpoint,
  link: string,
  path: string,
  clock: Clock,
): Promise<unknown> {
  using connection = openApiConnection(linkEndpoint(own, link));
  const limits = { deadlineMs: 4_000, maxBytes: 65_536 };
  const ask = createRequester({ connection, server: `cluster ${link}`, clock, ...limits });
  return await ask({ method: 'GET', path }, new AbortController().signal);
}
