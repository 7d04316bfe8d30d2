import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import { refuseIfIsolated } from '../../base/isolation.ts';

/** Serves only HTTP-01 challenges, on one port of every host address. */
export interface ChallengeListener {
  /** Undefined closes the listener. Rejects if the port is unavailable. */
  listenAt(port: number | undefined): Promise<void>;
}

const challengePath = /^\/\.well-known\/acme-challenge\/([\w-]{22,128})$/;
const requestMs = 5_000;
const maxConnections = 256;

/**
 * The response to a challenge is its token plus the account's thumbprint, which is useless without the account key. So
 * every member answers any token, and does not need to know about the order.
 */
export function createChallengeListener(readThumbprint: () => string | undefined): ChallengeListener {
  let open: { readonly port: number; readonly server: Server } | undefined;
  return {
    async listenAt(port) {
      if (open?.port === port) return;
      open?.server.close().closeAllConnections();
      open = undefined;
      if (port === undefined) return;
      refuseIfIsolated(`listen on port ${port}`);
      const limits = {
        requestTimeout: requestMs,
        headersTimeout: requestMs,
        connectionsCheckingInterval: requestMs,
      };
      const server = createServer(limits, ({ method, url = '' }, response) => {
        const token = method === 'GET' ? challengePath.exec(url)?.[1] : undefined;
        const thumbprint = token === undefined ? undefined : readThumbprint();
        const headers = {
          connection: 'close',
          'content-type': 'text/plain',
          'x-content-type-options': 'nosniff',
        };
        response
          .writeHead(thumbprint === undefined ? 404 : 200, headers)
          .end(thumbprint && `${token}.${thumbprint}`);
      });
      server.maxConnections = maxConnections;
      server.timeout = requestMs;
      server.on('error', () => undefined); // a listen error is thrown below; a later error affects one connection only
      await once(server.listen(port), 'listening');
      open = { port, server };
    },
  };
}
