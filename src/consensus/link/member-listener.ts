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

// The limits are generous: a client with a thousand concurrent requests opens all its connections before it sends on
// any, which takes seconds. An idle connection costs only a few kilobytes.
const hellos = { connections: 4_096, timeoutMs: 30_000 };
const keepAliveMs = 10_000;

/** Creates the member's single listener. It reads only the ClientHello, to choose the component that terminates TLS. */
export function createMemberListener(clock: Clock, routes: MemberListenerRoutes): Server {
  const waitForHello = createHandshakeLimiter(clock, hellos);
  const listener = createServer(
    { noDelay: true, keepAlive: true, keepAliveInitialDelay: keepAliveMs },
    (socket) => {
      const leave = waitForHello(socket);
      // An error on an unauthenticated connection only closes that connection.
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
    const chunk = socket.read() as Buffer | null; // binary mode: chunks are Buffers
    if (chunk === null) return;
    received = Buffer.concat([received, chunk]);
    const scan = scanClientHello(received);
    if (scan.kind === 'incomplete') return;
    socket.off('readable', read);
    // Non-TLS traffic also goes to the API server, which answers a plain HTTP request with an explanation.
    decide(scan.kind === 'hello' ? scan.protocols : [], received);
  };
  socket.on('readable', read);
}

/**
 * A failed accept, as when the process has too many open files, is emitted as an error of the server and would crash the
 * process if unhandled. Later accepts may succeed.
 */
export function ignoreAcceptErrors(server: Server): Server {
  return server.on('error', () => undefined);
}
