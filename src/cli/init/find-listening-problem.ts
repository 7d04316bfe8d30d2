import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { createServer, isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { describeError } from '../../base/describe-error.ts';
import { systemCodeOf } from '../../base/system-code-of.ts';
import { parseAddress } from '../../membership/client/address.ts';

/** Returns why a member on this host could not be reached at `host:port`, with a fix, or undefined if it could. */
export async function findListeningProblem(address: string): Promise<string | undefined> {
  const at = parseAddress(address);
  if (at.problem !== undefined) return at.problem;
  const { host, port } = at;
  const isName = isIP(host) === 0;
  if (isName && !(await lookup(host).catch(() => undefined))) {
    return `the name ${host} does not resolve; make it resolve on all members, or use an IP address`;
  }
  try {
    // For a DNS name, the member listens on all addresses.
    await tryListening(port, isName ? undefined : host);
    return undefined;
  } catch (error) {
    const code = systemCodeOf(error);
    if (code === 'EADDRNOTAVAIL') return `this host has no address ${host}; it has ${listAddresses()}`;
    if (code === 'EADDRINUSE')
      return `port ${port} is already in use; stop the program that uses it, or choose another port with ADDRESS:PORT`;
    return `cannot listen on ${address}: ${describeError(error)}`;
  }
}

async function tryListening(port: number, host: string | undefined): Promise<void> {
  const server = createServer();
  server.listen(port, host);
  await once(server, 'listening');
  server.close();
  await once(server, 'close');
}

function listAddresses(): string {
  const all = Object.values(networkInterfaces()).flatMap((found = []) => found);
  const useful = all.filter(({ address, internal }) => !internal && !/^fe80:/i.test(address));
  return useful.map(({ address }) => address).join(', ') || 'only the loopback address';
}
