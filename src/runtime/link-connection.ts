import { linkProxyPath } from '../api/link/link.ts';
import type { Clock } from '../base/clock.ts';
import { openApiConnection, type ApiEndpoint } from './api-connection.ts';
import { createRequester } from './request.ts';

/**
 * The other cluster of a ClusterLink, as the link's identity, for whatever takes an endpoint (`createClusterApi`,
 * `sendContent`, `openRemoteSource`). `own` is how the caller reaches the API of its own cluster: that holds the link's key,
 * tries the remote addresses in turn, and passes bodies, trailers and upgrades on as they come. So the caller needs the right
 * to `clusterlinks/proxy`, which controllers and host agents have, and no key.
 *
 * A link that is gone, pending or unreachable answers `ServiceUnavailable`, never `NotFound`: that is always the other
 * cluster's word. Of the headers that are Muster's own, those that begin with `muster-` pass. What comes back is a stranger's.
 */
export function linkEndpoint(own: ApiEndpoint, linkName: string): ApiEndpoint {
  return { ...own, server: own.server.replace(/\/$/, '') + linkProxyPath(linkName) };
}

/** One small GET in the other cluster, which holds nobody up for long. */
export async function askLinked(
  own: ApiEndpoint,
  link: string,
  path: string,
  clock: Clock,
): Promise<unknown> {
  using connection = openApiConnection(linkEndpoint(own, link));
  const limits = { deadlineMs: 4_000, mostBytes: 65_536 };
  const ask = createRequester({ connection, server: `cluster ${link}`, clock, ...limits });
  return await ask({ method: 'GET', path }, new AbortController().signal);
}
