import { isIP } from 'node:net';
import { detectHost } from '../../init/detect-host.ts';

/** Returns the IP address in a member's `host:port`. For a DNS name, returns that of the interface with the default route. */
export function interfaceAddressOf(address: string): string {
  const host = new URL(`https://${address}`).hostname.replace(/^\[|\]$/g, '');
  return isIP(host) === 0 ? detectHost().address : host;
}
