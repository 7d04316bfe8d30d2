import { once } from 'node:events';
import { createServer, ServerResponse, type IncomingMessage, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { systemCodeOf } from '../../base/system-code-of.ts';
import { UsageError } from '../../base/usage-error.ts';

type Handler = (request: IncomingMessage, response: ServerResponse, head?: Buffer) => Promise<void>;

export interface LoopbackListener extends Disposable {
  readonly port: number;
  serve(handle: Handler): void;
}

/**
 * Listens on 127.0.0.1 and ::1. Browsers try ::1 first for a localhost subdomain, and another user who listens there would
 * get the sign-in code.
 */
export async function listenOnLoopback(wanted: number): Promise<LoopbackListener> {
  const first = await listen('127.0.0.1', wanted);
  if (first === undefined) throw new UsageError('this host has no address 127.0.0.1');
  const { port } = first.address() as AddressInfo; // the server listens on TCP
  const second = await listen('::1', port).catch((error: unknown) => {
    first.close();
    throw error;
  });
  const servers = second === undefined ? [first] : [first, second];
  return {
    port,
    serve(handle) {
      for (const server of servers) {
        server.on('request', (request, response) => void handle(request, response));
        server.on('upgrade', (request: IncomingMessage, _socket, head: Buffer) => {
          void handle(request, answerOnSocket(request), head);
        });
      }
    },
    [Symbol.dispose]() {
      for (const server of servers) server.close().closeAllConnections();
    },
  };
}

/** Returns undefined if the host has no such address. */
async function listen(host: string, port: number): Promise<Server | undefined> {
  // An upload may take any time.
  const server = createServer({ requestTimeout: 0 }).listen(port, host);
  try {
    await once(server, 'listening');
    return server;
  } catch (error) {
    const code = systemCodeOf(error) ?? '';
    if (['EADDRNOTAVAIL', 'EAFNOSUPPORT'].includes(code)) return undefined;
    throw new UsageError(`cannot listen on port ${port} of ${host}; choose another with --port`, {
      cause: error,
    });
  }
}

/** Node creates no response for an upgrade request, but one is needed to refuse it. */
function answerOnSocket(request: IncomingMessage): ServerResponse {
  const { socket } = request;
  const response = new ServerResponse(request);
  socket.on('error', () => undefined); // only the close that follows matters
  response.shouldKeepAlive = false;
  // This throws if another response is still being written to the socket, which no browser causes.
  try {
    response.assignSocket(socket);
  } catch {
    socket.destroy();
  }
  return response.once('finish', () => socket.end());
}
