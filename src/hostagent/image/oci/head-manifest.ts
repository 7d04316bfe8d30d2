import { json } from 'node:stream/consumers';
import { asObject, asText } from '../../../base/json-object.ts';
import type { OutboundResponse } from '../../../base/net/outbound/send-request.ts';
import { findRoute } from '../remote/find-route.ts';
import type { Reference } from './reference.ts';
import type { Registry } from './pull-workspace.ts';

const accept = [
  'application/vnd.oci.image.index.v1+json',
  'application/vnd.oci.image.manifest.v1+json',
  'application/vnd.docker.distribution.manifest.list.v2+json',
  'application/vnd.docker.distribution.manifest.v2+json',
].join(', ');
const limits = { idleMs: 10_000, maxBytes: 65_536 };

/**
 * Returns the digest that a public tag has now, or undefined if the registry does not tell. Docker Hub counts each GET of a manifest
 * against its rate limit, and skopeo cannot send a HEAD. No credentials are sent.
 */
export async function fetchManifestDigest(
  { caBundle, named, url }: Registry,
  { repository, version }: Reference,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { sendRequest } = await import('../../../base/net/outbound/send-request.ts');
  async function send(
    to: URL,
    method: string,
    headers: Readonly<Record<string, string>>,
  ): Promise<OutboundResponse> {
    const isNamed = named.some((one) => new URL(one).origin === to.origin);
    const route = await findRoute(to, isNamed ? 'administrator' : 'remote', signal);
    return sendRequest(to, { ...route, ...limits, caBundle, method, headers, signal });
  }
  const manifest = new URL(
    `/v2${repository.slice(repository.indexOf('/'))}/manifests/${version.slice(1)}`,
    url,
  );
  if (manifest.hostname === 'docker.io') {
    manifest.hostname = `registry-1.${manifest.hostname}`;
    if (repository.split('/').length === 2)
      manifest.pathname = manifest.pathname.replace('/v2/', '/v2/library/');
  }
  let answer = await send(manifest, 'HEAD', { accept });
  answer.body.destroy();
  const issuer = findTokenUrl(answer.headers['www-authenticate'] ?? '');
  if (issuer !== undefined) {
    const { access_token: other, token = other } = asObject(await json((await send(issuer, 'GET', {})).body));
    answer = await send(manifest, 'HEAD', { accept, authorization: `Bearer ${asText(token)}` });
    answer.body.destroy();
  }
  return answer.status === 200 ? answer.headers['docker-content-digest'] : undefined;
}

function findTokenUrl(challenge: string): URL | undefined {
  const read = (name: string): string =>
    new RegExp(`^Bearer .*?\\b${name}="([^"]*)"`, 'i').exec(challenge)?.[1] ?? '';
  const url = URL.parse(read('realm'));
  if (url === null || !/^https?:$/.test(url.protocol)) return undefined;
  for (const name of ['service', 'scope']) url.searchParams.set(name, read(name));
  return url;
}
