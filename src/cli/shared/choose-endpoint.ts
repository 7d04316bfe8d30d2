import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import { openApiConnection, type ApiEndpoint } from '../../runtime/api-connection.ts';

// The delay before the next endpoint is tried in parallel, because a powered-off member never answers.
const headStartMs = 300;
const timeoutMs = 4_000;

/**
 * Returns the first endpoint whose member is ready. Failing that, the first that answers at all, which can report the
 * problem. Failing that, the first one, whose error is as useful as any.
 */
export async function chooseEndpoint(
  endpoints: readonly [ApiEndpoint, ...ApiEndpoint[]],
  clock: Clock,
  signal: AbortSignal,
): Promise<ApiEndpoint> {
  const [first] = endpoints;
  if (endpoints.length < 2) return first;
  using deadline = createDeadline(clock, timeoutMs, 'looking for a reachable member', signal);
  const chosen = new AbortController();
  const either = AbortSignal.any([deadline.signal, chosen.signal]);
  const answering: ApiEndpoint[] = [];
  const attempts = endpoints.map(async (endpoint, index) => {
    if (index > 0) await clock.sleep(headStartMs * index, either);
    const code = await askReady(endpoint, either);
    if (code === 200) return endpoint;
    answering.push(endpoint);
    throw new Error(`${endpoint.server} answers ${code}`);
  });
  try {
    return await Promise.any(attempts);
  } catch {
    signal.throwIfAborted();
    return answering[0] ?? first;
  } finally {
    chosen.abort(new Error('another member has answered'));
  }
}

async function askReady(endpoint: ApiEndpoint, signal: AbortSignal): Promise<number> {
  using connection = openApiConnection(endpoint);
  const response = await connection.send({ method: 'GET', path: '/readyz', headers: {} }, signal);
  response.resume();
  return response.statusCode ?? 0;
}
