import type { X509Certificate } from 'node:crypto';
import type { LookupAddress } from 'node:dns';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { isIP, type LookupFunction } from 'node:net';
import { connect, type SecureContext, type TLSSocket } from 'node:tls';
import type { LinkPeer, PublicSiteTrust } from '../../api/link/link-secrets.ts';
import { memberServerName } from '../../api/names.ts';
import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import { describeError } from '../../base/describe-error.ts';
import { refuseIfIsolated } from '../../base/isolation.ts';
import { readPeerCertificate } from '../../base/net/read-peer-certificate.ts';
import { resolveName } from '../../base/net/resolve-name.ts';
import { requireAddress } from '../client/address.ts';
import { isMemberOf } from '../pki/is-member-of.ts';
import { pinOfKey } from '../pki/keys.ts';

/** The pinned identity of the other cluster, and our credentials for it. */
export interface LinkTrust {
  readonly serverName: string;
  readonly isPeer: (certificate: X509Certificate) => boolean;
  readonly context?: SecureContext | undefined;
  /** The address comes from this host's operator, so its name is resolved as usual, with search domains. */
  readonly isLocal?: boolean;
}

// The limit of addresses per address family. No more could be tried within the connect timeout.
const maxPerFamily = 4;

/** The server's key is not the expected one. No request was sent. */
export class UntrustedPeerError extends Error {
  override readonly name = 'UntrustedPeerError';
}

const connectMs = 5_000;
// The delay before the next address is tried in parallel, because a host that is powered off never answers.
const headStartMs = 300;
// TCP keepalive, to detect that the host behind an idle connection was powered off.
const keepAliveMs = 15_000;

export function buildPeerLinkTrust(
  { serverName, fingerprint }: Omit<LinkPeer, 'addresses'>,
  context: SecureContext | undefined,
): LinkTrust {
  return { serverName, context, isPeer: ({ publicKey }) => pinOfKey(publicKey) === fingerprint };
}

export function buildPublicLinkTrust({ authorities, memberKeys }: PublicSiteTrust): LinkTrust {
  const isPeer = isMemberOf({
    authorities: () => authorities,
    isKnownKey: (key) => memberKeys.includes(key),
  });
  return { serverName: memberServerName, isPeer };
}

/** Resolves once the server has been authenticated. The signal has no effect after that. */
export async function dialMember(
  address: string,
  trust: LinkTrust,
  clock: Clock,
  signal: AbortSignal,
): Promise<TLSSocket> {
  refuseIfIsolated(`contact ${address}`);
  using deadline = createDeadline(clock, connectMs, 'connecting', signal);
  // Node tries the addresses of a name itself, so it always asks for all of them.
  const lookup: LookupFunction = (name, _all, found) => {
    lookUpName(name, deadline.signal).then(
      (addresses) => found(null, [...addresses]),
      (error: unknown) => found(new Error(describeError(error)), []),
    );
  };
  const socket = connect({
    ...requireAddress(address),
    ...(trust.context === undefined ? {} : { secureContext: trust.context }),
    ...(trust.isLocal === true ? {} : { lookup }),
    servername: trust.serverName,
    ALPNProtocols: ['http/1.1'],
    minVersion: 'TLSv1.3',
    rejectUnauthorized: false,
  });
  socket.on('error', () => undefined); // callers see errors through their request
  try {
    await once(socket, 'secureConnect', { signal: deadline.signal });
    const certificate = readPeerCertificate(socket);
    if (certificate !== undefined && trust.isPeer(certificate))
      return socket.setNoDelay().setKeepAlive(true, keepAliveMs);
    throw new UntrustedPeerError('its key does not match this link');
  } catch (error) {
    socket.destroy();
    throw deadline.signal.aborted ? deadline.signal.reason : error;
  }
}

/** Returns a connection to the first address at which the other cluster authenticates. */
export async function dialAny(
  addresses: readonly string[],
  trust: LinkTrust,
  clock: Clock,
  signal: AbortSignal,
): Promise<TLSSocket> {
  const chosen = new AbortController();
  const either = AbortSignal.any([signal, chosen.signal]);
  const attempts = addresses.map(async (address, index) => {
    if (index > 0) await clock.sleep(headStartMs * index, either);
    const socket = await dialMember(address, trust, clock, either).catch((error: unknown) => {
      throw new Error(`${address}: ${describeError(error)}`);
    });
    if (chosen.signal.aborted) socket.destroy();
    chosen.abort(new Error('another member has answered'));
    return socket;
  });
  try {
    return await Promise.any(attempts);
  } catch (error) {
    const { errors } = error as AggregateError; // Promise.any rejects with an AggregateError
    throw new Error(errors.slice(0, 3).map(describeError).join('; '));
  }
}

/** Resolves a name that another cluster sent, from /etc/hosts or else from DNS. Search domains are not used. */
async function lookUpName(name: string, signal: AbortSignal): Promise<readonly LookupAddress[]> {
  const listed = findInHosts(await readFile('/etc/hosts', 'utf8').catch(() => ''), name);
  if (listed.length > 0) return listed.map((address) => ({ address, family: isIP(address) }));
  const found = await resolveName(name, signal);
  return [4, 6].flatMap((wanted) => found.filter(({ family }) => family === wanted).slice(0, maxPerFamily));
}

export function findInHosts(hosts: string, name: string): readonly string[] {
  return hosts.split('\n').flatMap((line) => {
    const [address = '', ...names] = line.replace(/#.*/, '').trim().toLowerCase().split(/\s+/);
    return names.includes(name.toLowerCase()) && isIP(address) !== 0 ? [address] : [];
  });
}
