import { createServer, type Server, type Socket } from 'node:net';
import type { Clock } from '../../base/clock.ts';
import { scanClientHello } from './client-hello.ts';
import { peerProtocol, raftProtocol } from './pinned-tls.ts';
import { createHandshakeLimiter } from './handshake-limiter.ts';

/** A client's address. */
export interface RemoteEnd {
  readonly address: string;
  readonly port: number;
}

/** The handlers of new connections. The socket's next bytes are the start of the client's TLS stream. */
export interface MemberListenerRoutes {
  readonly api: (socket: Socket, remote: RemoteEnd) => void;
  readonly peer: (socket: Socket) => void;
  /** The socket goes to another process, so the bytes already read are passed with it. */
  readonly raft: (socket: Socket, hello: Buffer) => void;
}

// A client with a thousand requests at once connects for all of them before it speaks on any, and takes seconds for that. A
// connection that is silent costs some kilobytes.
const hellos = { connections: 4_096, timeoutMs: 30_000 };
const keepAliveMs = 10_000;

/** The member's one port. It reads only as much as tells who terminates the TLS. */
export function createMemberListener(clock: Clock, routes: MemberListenerRoutes): Server {
  const waitForHello = createHandshakeLimiter(clock, hellos);
  const listener = createServer(
    { noDelay: true, keepAlive: true, keepAliveInitialDelay: keepAliveMs },
    (socket) => {
      const leave = waitForHello(socket);
      // Errors of a stranger's connection concern nobody else.
      const drop = (): void => {
        socket.destroy();
      };
      socket.on('error', drop);
      readHello(socket, (protocols, hello) => {
        leave();
        if (protocols.includes(raftProtocol)) {
          routes.raft(socket, hello);
          return;
        }
        socket.unshift(hello);
        if (protocols.includes(peerProtocol)) routes.peer(socket);
        else routes.api(socket, { address: socket.remoteAddress ?? '', port: socket.remotePort ?? 0 });
      });
    },
  );
  return ignoreAcceptErrors(listener);
}

function readHello(socket: Socket, decide: (protocols: readonly string[], hello: Buffer) => void): void {
  let received = Buffer.alloc(0);
  const read = (): void => {
    const chunk = socket.read() as Buffer | null; // -- binary mode: chunks are Buffers
    if (chunk === null) return;
    received = Buffer.concat([received, chunk]);
    const scan = scanClientHello(received);
    if (scan.kind === 'incomplete') return;
    socket.off('readable', read);
    // What is not TLS goes to the API server too: it answers a plain HTTP request with a sentence.
    decide(scan.kind === 'hello' ? scan.protocols : [], received);
  };
  socket.on('readable', read);
}

/**
 * A connection that cannot be accepted, because the process has too many files open, is an error of the whole server,
 * which ends the process where nobody listens. The next one may be accepted again.
 */
export function ignoreAcceptErrors(server: Server): Server {
  return server.on('error', () => undefined);
}
