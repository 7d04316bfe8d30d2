import { authorityPath, type CaResponse } from '../../api/cluster/authority.ts';
import { ignoreReasons } from '../../api/api-error.ts';
import type { Clock } from '../../base/clock.ts';
import { openApiConnection, type ApiEndpoint } from '../../runtime/api-connection.ts';
import { replaceClusterCasInBundle } from './kubeconfig-authorities.ts';
import { createRequester } from '../../runtime/request.ts';

const deadlineMs = 10_000;

/**
 * Fetches the cluster's current CAs from a member that the caller already trusts. Returns undefined if the member's release
 * does not have this endpoint.
 */
export async function fetchAuthorities(
  endpoint: ApiEndpoint,
  clock: Clock,
  signal: AbortSignal,
): Promise<CaResponse | undefined> {
  using connection = openApiConnection(endpoint);
  const send = createRequester({ connection, server: endpoint.server, clock, deadlineMs });
  return await send<CaResponse>({ method: 'GET', path: authorityPath }, signal).catch(
    ignoreReasons('NotFound', 'Forbidden'),
  );
}

/** Returns the current signing CA, which join tokens must name. The caller's kubeconfig may not have it yet. */
export async function fetchSigningAuthority(
  endpoint: ApiEndpoint,
  clock: Clock,
  signal: AbortSignal,
): Promise<string> {
  const answer = await fetchAuthorities(endpoint, clock, signal);
  return answer?.certificates[0] ?? endpoint.caPem;
}

/** Returns the CA bundle for a new kubeconfig: the cluster's current CAs, plus any others that the caller trusts. */
export async function fetchTrustedCaBundle(
  endpoint: ApiEndpoint,
  clock: Clock,
  signal: AbortSignal,
): Promise<string> {
  const answer = await fetchAuthorities(endpoint, clock, signal);
  if (answer === undefined) return endpoint.caPem;
  return replaceClusterCasInBundle(endpoint.caPem, { clusterPems: answer.certificates, keepsOthers: true });
}
