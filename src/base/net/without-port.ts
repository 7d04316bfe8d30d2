/** The host of `host:port` or `[2001:db8::1]:port`. Not for a bare IPv6 address, whose last group looks like a port. */
export function withoutPort(hostAndPort: string): string {
  return hostAndPort.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1');
}
