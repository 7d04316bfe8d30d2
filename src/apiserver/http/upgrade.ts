import type { EventEmitter } from 'node:events';
import { ServerResponse, type IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import type { AnyResponse } from './exchange.ts';

/** An upgraded connection, and the bytes that the client has already sent on it. */
export interface TakenConnection {
  readonly connection: Socket;
  readonly head: Buffer;
}

/**
 * The answer to a request for another protocol. It is one as any other until a handler takes the connection over, which
 * the event `taken` tells.
 */
export class UpgradeResponse extends ServerResponse {
  readonly #head: Buffer;
  readonly #connection: Socket;

  constructor(request: IncomingMessage, head: Buffer) {
    super(request);
    this.#head = head;
    this.#connection = request.socket;
    this.assignSocket(request.socket);
    // Node leaves such a connection to whoever listens: no other request follows on it.
    this.shouldKeepAlive = false;
    this.once('finish', () => request.socket.end());
  }

  takeOver(): TakenConnection {
    const connection = this.#connection;
    this.detachSocket(this.req.socket);
    this.statusCode = 101;
    // Whoever waits for the end of the answer waits for that of the connection.
    connection.once('close', () => this.emit('close'));
    this.emit('taken');
    return { connection, head: this.#head };
  }
}

export function asUpgrade(response: AnyResponse): UpgradeResponse | undefined {
  return response instanceof UpgradeResponse ? response : undefined;
}

const offered = /^(?:websocket|sftp|SPDY\/3\.1)$/i;

/** Options of the server: it passes over every other offer, as HTTP allows, and answers the request as it is. */
export const upgradeOptions = {
  shouldUpgradeCallback: ({ method, headers }: IncomingMessage): boolean =>
    (method === 'GET' || method === 'POST') && offered.test(headers.upgrade ?? ''),
};

/** Requests for another protocol go the way of all: they are let in, limited and logged in the same place. */
export function acceptUpgrades(server: EventEmitter): void {
  server.on('upgrade', (request: IncomingMessage, _connection: Socket, head: Buffer) => {
    server.emit('request', request, new UpgradeResponse(request, head));
  });
}
