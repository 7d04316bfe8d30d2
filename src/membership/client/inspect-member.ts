import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { connect, type DetailedPeerCertificate, type TLSSocket } from 'node:tls';
import { memberServerName } from '../../api/names.ts';
import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import { describeError } from '../../base/describe-error.ts';
import { refuseIfIsolated } from '../../base/isolation.ts';
import { OperatorError } from '../../base/operator-error.ts';
import { raceWithAbort } from '../../base/race-with-abort.ts';
import { fingerprintOf } from '../pki/keys.ts';
import { requireAddress } from './address.ts';

const handshakeMs = 5_000;

interface Attempt {
  readonly clock: Clock;
  readonly signal?: AbortSignal;
  readonly timeoutMs?: number | undefined;
}

/**
 * Connects to `address` and returns the CA certificate in its chain that has the fingerprint, or undefined if there is
 * none. Sends no data, because the server is not trusted yet.
 */
export async function fetchAuthority(
  address: string,
  fingerprint: string,
  attempt: Attempt,
): Promise<string | undefined> {
  const chain = await fetchChain(address, attempt);
  return chain
    .find((certificate) => certificate.ca && fingerprintOf(certificate) === fingerprint)
    ?.toString();
}

/** Returns the fingerprint of the CA at `address`, which the user must confirm before this host trusts it. */
export async function fetchFingerprint(address: string, clock: Clock): Promise<string> {
  const chain = await fetchChain(address, { clock }).catch((error: unknown) => {
    throw new OperatorError(`cannot connect to ${address}: ${describeError(error)}`);
  });
  const authority = chain.find((certificate) => certificate.ca && certificate.checkIssued(certificate));
  if (authority === undefined) throw new OperatorError(`${address} is not a cluster member`);
  return fingerprintOf(authority);
}

async function fetchChain(
  address: string,
  { clock, signal, timeoutMs = handshakeMs }: Attempt,
): Promise<readonly X509Certificate[]> {
  refuseIfIsolated(`contact ${address}`);
  const { host, port } = requireAddress(address);
  using deadline = createDeadline(clock, timeoutMs, `connecting to ${address}`, signal);
  const socket = connect({
    host,
    port,
    servername: memberServerName,
    rejectUnauthorized: false,
    ALPNProtocols: ['http/1.1'],
  }).on('error', () => undefined);
  try {
    await raceWithAbort(once(socket, 'secureConnect'), deadline.signal);
    return chainOf(socket);
  } finally {
    socket.destroy();
  }
}

function chainOf(socket: TLSSocket): X509Certificate[] {
  const chain = new Map<string, X509Certificate>();
  // Node returns an empty object for "no certificate", and the last certificate of a chain names itself as its issuer.
  let next: Partial<DetailedPeerCertificate> | undefined = socket.getPeerCertificate(true);
  while (next?.raw !== undefined && !chain.has(next.raw.toString('base64'))) {
    chain.set(next.raw.toString('base64'), new X509Certificate(next.raw));
    next = next.issuerCertificate;
  }
  return [...chain.values()];
}
