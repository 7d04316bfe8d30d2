/** A proxy endpoint that is not a Unix socket, such as `tcp:0.0.0.0:8000-8010`. */
export interface ProxyAddress {
  readonly protocol: string;
  /** The IP address, without the brackets of IPv6. */
  readonly host: string;
  readonly firstPort: number;
  readonly lastPort: number;
}

export function parseProxyAddress(text: string): ProxyAddress | undefined {
  const [, protocol, host, first, last = first] =
    /^(tcp|udp):\[?([\da-f.:]+)\]?:(\d+)(?:-(\d+))?$/.exec(text) ?? [];
  if (protocol === undefined || host === undefined) return undefined;
  return { protocol, host, firstPort: Number(first), lastPort: Number(last) };
}

export function coversAddress(granted: string, asked: string): boolean {
  const [outer, inner] = [granted, asked].map(parseProxyAddress);
  if (outer === undefined || inner === undefined) return granted === asked;
  const hasPorts = outer.firstPort <= inner.firstPort && inner.lastPort <= outer.lastPort;
  return outer.protocol === inner.protocol && outer.host === inner.host && hasPorts;
}

/** Returns the ends of a proxy with `nat`, or why no host can translate between them. */
export function parseNatEndpoints({
  listen,
  connect,
}: Readonly<Record<'connect' | 'listen', string>>):
  Readonly<Record<'from' | 'to', ProxyAddress>> | { readonly problem: string } {
  const [from, to] = [listen, connect].map(parseProxyAddress);
  if (
    from === undefined ||
    from.protocol !== to?.protocol ||
    from.host.includes(':') !== to.host.includes(':')
  )
    return { problem: 'nat needs the same protocol (tcp or udp) and IP version at both ends' };
  return { from, to };
}
