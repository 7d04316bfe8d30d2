import { type HttpResponse, jsonResponse } from '../http/response.ts';
import type { Exchange } from '../http/exchange.ts';
import type { ApiMetrics } from '../metrics/api-metrics.ts';
import type { KindRegistry } from '../registry/kind-registry.ts';

/** Serves one family of non-resource paths. Returns undefined for any other path. */
export type PathHandler = (exchange: Exchange) => HttpResponse | Promise<HttpResponse> | undefined;

/** `GET /metrics`. It is subject to RBAC, because it reveals the names of kinds and what users do. */
export function createMetricsHandler(
  metrics: ApiMetrics,
  formatMore = () => Promise.resolve(''),
): PathHandler {
  const { contentType } = metrics;
  const answer = async (): Promise<HttpResponse> => {
    const [own, more] = await Promise.all([metrics.format(), formatMore()]);
    return { code: 200, contentType, body: own + more };
  };
  return ({ url }) => (url.pathname === '/metrics' ? answer() : undefined);
}

/** The Kubernetes API version that this server implements. Clients adapt their behaviour to it. */
const speaks = { major: '1', minor: '32', version: 'v1.32.0' };

export function createVersionHandler(musterVersion: string): PathHandler {
  const document = {
    major: speaks.major,
    minor: speaks.minor,
    gitVersion: `${speaks.version}+muster-${musterVersion}`,
    gitCommit: '',
    gitTreeState: 'clean',
    buildDate: '1970-01-01T00:00:00Z',
    goVersion: '',
    compiler: 'node',
    platform: `linux/${process.arch === 'x64' ? 'amd64' : process.arch}`,
  };
  return ({ url }) => (/^\/version\/?$/.test(url.pathname) ? jsonResponse(200, document) : undefined);
}

const fixedPaths = [
  ...['/api', '/api/v1', '/apis', '/healthz', '/livez'],
  ...['/openapi/v2', '/openapi/v3', '/readyz', '/version'],
];

/** `GET /` lists the available paths, for users who explore with curl. */
export function createIndexHandler(registry: KindRegistry): PathHandler {
  return ({ url }) => {
    if (url.pathname !== '/') return undefined;
    const named = registry.list().filter(({ served }) => served.group !== '');
    const groupPaths = named.flatMap(({ served: { group, version } }) => [
      `/apis/${group}`,
      `/apis/${group}/${version}`,
    ]);
    return jsonResponse(200, { paths: [...new Set([...fixedPaths, ...groupPaths])].toSorted() });
  };
}
