import type { Socket } from 'node:net';
import { WebSocketServer, type WebSocket } from 'ws';
import type { Call } from './call.ts';
import { LxdError } from './reply.ts';

interface Upgraded {
  readonly connection: Socket;
  /** The bytes that the client has already sent after its request. */
  readonly head: Buffer;
}

// LXD's clients send messages of up to 128 KiB.
const server = new WebSocketServer({
  noServer: true,
  clientTracking: false,
  perMessageDeflate: false,
  maxPayload: 1024 * 1024,
});

/** Takes the connection of a request with an `Upgrade` header. The route then returns undefined, once the connection has closed. */
export function takeConnection({ response }: Pick<Call, 'response'>): Upgraded {
  const { takeOver } = response as { takeOver?: () => Upgraded }; // the listener adds this to an upgrade's response
  if (takeOver === undefined) throw new LxdError(400, 'This route needs an Upgrade header, over HTTP/1.1');
  return takeOver.call(response);
}

export function acceptWebSocket(call: Pick<Call, 'request' | 'response'>): Promise<WebSocket> {
  const { connection, head } = takeConnection(call);
  return new Promise((resolve, reject) => {
    connection.once('close', () => reject(new LxdError(400, 'The websocket handshake failed')));
    // Socket errors are ignored, because a "close" event follows each one.
    server.handleUpgrade(call.request, connection, head, (socket) =>
      resolve(socket.on('error', () => undefined)),
    );
  });
}
