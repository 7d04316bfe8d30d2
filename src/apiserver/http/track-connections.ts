import type { Http2SecureServer, ServerHttp2Session } from 'node:http2';
import type { TLSSocket } from 'node:tls';
import type { Clock } from '../../base/clock.ts';

export interface ConnectionTracker {
  /** Closes the connections that are no longer authorized, with their watches. */
  cut(isRevoked: (socket: TLSSocket) => boolean): void;
  /** Ends each connection gracefully, so that pending data arrives, and then destroys it. */
  close(clock: Clock): Promise<void>;
}

const goodbyeMs = 500;

export function trackConnections(server: Http2SecureServer): ConnectionTracker {
  const sockets = new Set<TLSSocket>();
  const sessions = new Set<ServerHttp2Session>();
  server.on('secureConnection', (socket: TLSSocket) => {
    sockets.add(socket);
    socket.once('close', () => sockets.delete(socket));
    // Ignore errors such as a reset by the client. Without a listener, they would end the process.
    socket.on('error', () => undefined);
  });
  server.on('session', (session) => {
    sessions.add(session);
    session.once('close', () => sessions.delete(session));
  });
  return {
    cut(isRevoked) {
      for (const socket of sockets) if (isRevoked(socket)) socket.destroy();
    },
    async close(clock) {
      const closed = Promise.all(
        [...sockets].map((socket) => new Promise((resolve) => socket.once('close', resolve))),
      );
      for (const session of sessions) session.close();
      for (const socket of sockets) {
        // An HTTP/2 socket is closed by its session, above.
        if (socket.alpnProtocol !== 'h2') socket.end();
      }
      await Promise.race([closed, clock.sleep(goodbyeMs)]);
      for (const socket of sockets) socket.destroy();
    },
  };
}
