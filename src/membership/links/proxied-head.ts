import type { IncomingHttpHeaders } from 'node:http';

// An allowlist, because headers that identify the caller (a token, a cookie, the leader's term) apply to one cluster only.
const passedOn =
  /^(?:accept|content-type|range|user-agent|x-stream-protocol-version|sec-websocket-(?:key|protocol|version)|muster-(?!leader-term$|forwarded-by$).+)$/;
// Location is dropped, so that a hostile cluster cannot redirect a client, with its credentials, to another path of ours.
const passedBack =
  /^(?:content-(?:length|range|type)|retry-after|warning|x-stream-protocol-version|sec-websocket-(?:accept|protocol)|muster-.+)$/;
// Keeps a browser from running the other cluster's response as a page of our origin.
const harmless = { 'content-security-policy': 'sandbox', 'x-content-type-options': 'nosniff' };

/** `/apis/muster.dev/v1alpha1/clusterlinks/NAME/proxy` */
const ownSegments = 6;

/** Returns the path and query after `/proxy`, parsed the same way as for authorization. */
export function pathBehind(target: string): string {
  const { pathname, search } = new URL(`https://localhost${target}`);
  const segments = pathname.split('/').filter((segment) => segment !== '');
  return `/${segments.slice(ownSegments).join('/')}${search}`;
}

export function headersOn(
  headers: IncomingHttpHeaders,
  { hasBody, isUpgrade }: { readonly hasBody: boolean; readonly isUpgrade: boolean },
): Record<string, string> {
  return {
    ...pick(headers, passedOn),
    ...(hasBody ? { 'transfer-encoding': 'chunked' } : {}),
    ...(isUpgrade ? { connection: 'Upgrade', upgrade: headers.upgrade ?? '' } : {}),
  };
}

export function headersBack(headers: IncomingHttpHeaders): Record<string, string> {
  return { ...pick(headers, passedBack), ...harmless };
}

function pick(headers: IncomingHttpHeaders, names: RegExp): Record<string, string> {
  const entries = Object.entries(headers).filter(([name, value]) => value !== undefined && names.test(name));
  return Object.fromEntries(entries.map(([name, value]) => [name, String(value)]));
}
