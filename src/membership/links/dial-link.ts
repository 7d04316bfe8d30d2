import type { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { connect, type SecureContext, type TLSSocket } from 'node:tls';
import type { LinkPeer, PublicSite } from '../../api/link/link-secrets.ts';
import { memberServerName } from '../../api/names.ts';
import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import { describeError } from '../../base/describe-error.ts';
import { readPeerCertificate } from '../../base/net/read-peer-certificate.ts';
import { requireAddress } from '../client/address.ts';
import { isMemberOf } from '../pki/is-member-of.ts';
import { pinOfKey } from '../pki/keys.ts';
import { lookUpName } from './look-up-name.ts';

/** The pinned identity of the other cluster, and our credentials for it. */
export interface LinkTrust {
  readonly serverName: string;
  readonly isPeer: (certificate: X509Certificate) => boolean;
  readonly context?: SecureContext | undefined;
}

/** Somebody answers, and is not who is meant. Nothing was sent. */
export class UntrustedPeerError extends Error {
  override readonly name = 'UntrustedPeerError';
}

const connectMs = 5_000;
// The next address is tried without waiting longer for those before it: a host that is off does not answer at all.
const headStartMs = 300;
// Finds a host that was switched off below a connection on which nothing is said.
const keepAliveMs = 15_000;

export function trustPeer(
  { serverName, fingerprint }: Omit<LinkPeer, 'addresses'>,
  context: SecureContext | undefined,
): LinkTrust {
  return { serverName, context, isPeer: ({ publicKey }) => pinOfKey(publicKey) === fingerprint };
}

export function trustSite({ authorities, memberKeys }: PublicSite): LinkTrust {
  const isPeer = isMemberOf({
    authorities: () => authorities,
    isKnownKey: (key) => memberKeys.includes(key),
  });
  return { serverName: memberServerName, isPeer };
}

/** Resolves when the other end has proven who it is. The signal counts until then. */
export async function dialMember(
  address: string,
  trust: LinkTrust,
  clock: Clock,
  signal: AbortSignal,
): Promise<TLSSocket> {
  using deadline = createDeadline(clock, connectMs, 'connecting', signal);
  const socket = connect({
    ...requireAddress(address),
    ...(trust.context === undefined ? {} : { secureContext: trust.context }),
    // Node tries several addresses of a name by itself, and so asks for all.
    lookup: (name, _all, found) => {
      lookUpName(name, deadline.signal).then(
        (addresses) => found(null, [...addresses]),
        (error: unknown) => found(new Error(describeError(error)), []),
      );
    },
    servername: trust.serverName,
    ALPNProtocols: ['http/1.1'],
    minVersion: 'TLSv1.3',
    rejectUnauthorized: false,
  });
  socket.on('error', () => undefined); // whoever uses it hears of that by his request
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

/** The first of the addresses at which the other cluster proves itself. */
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
    const { errors } = error as AggregateError; // what Promise.any rejects with
    throw new Error(errors.slice(0, 3).map(describeError).join('; '));
  }
}
