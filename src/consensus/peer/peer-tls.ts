import { connect, createSecureContext, type SecureContext, type TLSSocket } from 'node:tls';
import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import { ConsensusError } from '../consensus-error.ts';
import { pinnedTlsOptions, peerKeySha256, peerProtocol, type TlsMaterial } from '../link/pinned-tls.ts';
import { splitAddress } from '../link/split-address.ts';
import type { Peer } from '../membership/membership.ts';

const connectLimitMs = 2_000;
// A resumed session proves the same key as the original one, and the server looks that key up again in the directory.
const resumption = { sessionIdContext: peerProtocol, sessionTimeout: 7 * 24 * 3_600 };

/** The latest TLS session with each member, by the member's key. Only sessions with a verified key are kept. */
export type PeerSessions = Map<string, Buffer>;

interface Dialing {
  readonly sessions?: PeerSessions;
  /** Extends the timeout. */
  readonly extraMs?: number;
}

export function createMemberContext({ certPem, keyPem }: TlsMaterial): SecureContext {
  return createSecureContext({ cert: certPem, key: keyPem, minVersion: 'TLSv1.3', ...resumption });
}

/** Connects to another member, and verifies that its key is the one in the peer directory. */
export async function connectToPeer(
  peer: Peer,
  secureContext: SecureContext,
  clock: Clock,
  parent: AbortSignal,
  { sessions = new Map<string, Buffer>(), extraMs = 0 }: Dialing = {},
): Promise<TLSSocket> {
  using deadline = createDeadline(
    clock,
    connectLimitMs + extraMs,
    `connecting to member ${peer.name}`,
    parent,
  );
  const dial = (): Promise<TLSSocket> => shakeHands(peer, secureContext, sessions, deadline.signal);
  try {
    return await dial();
  } catch (error) {
    // A member of 0.3.0 issues session tickets, but fails the handshake when it gets one back.
    if (deadline.signal.aborted || !sessions.delete(peer.publicKeySha256)) throw error;
    return await dial();
  }
}

async function shakeHands(
  peer: Peer,
  secureContext: SecureContext,
  sessions: PeerSessions,
  signal: AbortSignal,
): Promise<TLSSocket> {
  const { host, port } = splitAddress(peer.address);
  const { promise, resolve, reject } = Promise.withResolvers<TLSSocket>();
  // Host name and validity dates are not checked, because the pinned key identifies the member.
  const socket = connect({
    ...pinnedTlsOptions,
    host,
    port,
    secureContext,
    session: sessions.get(peer.publicKeySha256),
    ALPNProtocols: [peerProtocol],
  });
  const abort = (): void => {
    socket.destroy(signal.reason as Error);
  };
  signal.addEventListener('abort', abort, { once: true });
  socket.once('secureConnect', () => resolve(socket));
  socket.once('error', reject);
  socket.once('close', () => reject(new Error(`member ${peer.name} closed the connection`)));
  try {
    await promise;
    const hasKey = socket.isSessionReused() || peerKeySha256(socket) === peer.publicKeySha256;
    if (!hasKey || socket.alpnProtocol !== peerProtocol) {
      throw new Error(`${peer.address} did not show the key of member ${peer.name}`);
    }
    socket.on('session', (session: Buffer) => sessions.set(peer.publicKeySha256, session));
    socket.setKeepAlive(true, 1_000);
    socket.setNoDelay(true);
    return socket;
  } catch (cause) {
    socket.destroy();
    throw new ConsensusError('NotLeader', `connecting to member ${peer.name}`, { cause });
  } finally {
    signal.removeEventListener('abort', abort);
  }
}
