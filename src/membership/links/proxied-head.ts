import type { IncomingHttpHeaders } from 'node:http';

// Named one by one: whatever says who asks, be it a token, a cookie or a term of the leader, means something in one cluster only.
const passedOn =
  /^(?:accept|content-type|range|user-agent|x-stream-protocol-version|sec-websocket-(?:key|protocol|version)|muster-(?!leader-term$|forwarded-by$).+)$/;
// Without Location, a hostile cluster cannot send a client with its own login to another path of ours.
const passedBack =
  /^(?:content-(?:length|range|type)|retry-after|warning|x-stream-protocol-version|sec-websocket-(?:accept|protocol)|muster-.+)$/;
// Nor does a browser run what it sends as a page of ours.
const harmless = { 'content-security-policy': 'sandbox', 'x-content-type-options': 'nosniff' };

/** `/apis/muster.dev/v1alpha1/clusterlinks/NAME/proxy` */
const ownSegments = 6;

/** What follows the proxy in a request's target, read as it was when its rights were checked. */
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
