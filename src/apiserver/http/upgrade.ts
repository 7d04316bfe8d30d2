import type { EventEmitter } from 'node:events';
import { ServerResponse, type IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { systemClock } from '../../base/clock.ts';
import { systemCodeOf } from '../../base/system-code-of.ts';
import type { AnyResponse } from './exchange.ts';

/** An upgraded connection, and the bytes that the client has already sent on it. */
export interface UpgradedConnection {
  readonly connection: Socket;
  readonly head: Buffer;
}

/**
 * The response to an upgrade request. It behaves like any other until a handler takes over the connection, which emits
 * `taken`.
 */
export class UpgradeResponse extends ServerResponse {
  readonly #head: Buffer;
  readonly #connection: Socket;

  constructor(request: IncomingMessage, head: Buffer) {
    super(request);
    this.#head = head;
    this.#connection = request.socket;
    this.assignSocket(request.socket);
    // Node hands the connection to the upgrade listener, so no further request can follow on it.
    this.shouldKeepAlive = false;
    this.once('finish', () => request.socket.end());
  }

  takeOver(): UpgradedConnection {
    const connection = this.#connection;
    this.detachSocket(this.req.socket);
    this.statusCode = 101;
    // From now on, the response ends when the connection does.
    connection.once('close', () => this.emit('close'));
    this.emit('taken');
    return { connection, head: this.#head };
  }
}

export function asUpgrade(response: AnyResponse): UpgradeResponse | undefined {
  return response instanceof UpgradeResponse ? response : undefined;
}

const busyRetry = { attempts: 100, ms: 10 };
const offered = /^(?:websocket|sftp|SPDY\/3\.1)$/i;

/** Server options. Any other upgrade offer is ignored, as HTTP allows, and the request is served normally. */
export const upgradeOptions = {
  shouldUpgradeCallback: ({ method, headers }: IncomingMessage): boolean =>
    (method === 'GET' || method === 'POST') && offered.test(headers.upgrade ?? ''),
};

/** Handles upgrade requests like all others, so that they are authorized, limited and logged in the same place. */
export function acceptUpgrades(server: EventEmitter): void {
  server.on('upgrade', (request: IncomingMessage, connection: Socket, head: Buffer, attempt = 1) => {
    const response = tryResponse(request, head);
    if (response !== undefined) server.emit('request', request, response);
    else if (attempt >= busyRetry.attempts || connection.destroyed) connection.destroy();
    else {
      // Node has removed its own listener.
      if (attempt === 1) connection.on('error', () => undefined);
      systemClock.after(busyRetry.ms, () =>
        server.emit('upgrade', request, connection, head, Number(attempt) + 1),
      );
    }
  });
}

/** Returns undefined while the connection's previous response is not finished. A client may have read all of it already. */
function tryResponse(request: IncomingMessage, head: Buffer): UpgradeResponse | undefined {
  try {
    return new UpgradeResponse(request, head);
  } catch (error) {
    if (systemCodeOf(error) === 'ERR_HTTP_SOCKET_ASSIGNED') return undefined;
    throw error;
  }
}
