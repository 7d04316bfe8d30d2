import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { createWebSocketStream, WebSocketServer, type WebSocket } from 'ws';
import { apiError } from '../../api/api-error.ts';
import type { UpgradeResponse } from '../http/upgrade.ts';

/** A protocol upgrade request, and its response, which has not started. */
export interface UpgradeRequest {
  readonly request: IncomingMessage;
  readonly response: UpgradeResponse;
}

// Clients send 32 to 64 KiB at a time; each connection may hold one message in memory.
const maxMessageBytes = 1024 * 1024;
const keepAliveMs = 15_000;
const offersHeader = { spdy: 'x-stream-protocol-version', websocket: 'sec-websocket-protocol' } as const;

/** kubectl before 1.31 upgrades directly to SPDY/3.1. */
export function isSpdy({ headers }: IncomingMessage): boolean {
  return headers.upgrade?.toLowerCase().startsWith('spdy') === true;
}

/**
 * Returns the first of our protocols that the client offers. Throws otherwise, before anything is started for the request.
 */
export function chooseProtocol(request: IncomingMessage, ours: readonly string[]): string {
  const header = offersHeader[isSpdy(request) ? 'spdy' : 'websocket'];
  const offers = String(request.headers[header] ?? '')
    .split(',')
    .map((offer) => offer.trim());
  const chosen = ours.find((protocol) => offers.includes(protocol));
  if (chosen !== undefined) return chosen;
  throw apiError('BadRequest', `no protocol in common: this server has ${ours.join(' and ')}`);
}

export async function upgradeToWebSocket(
  { request, response }: UpgradeRequest,
  protocol: string,
): Promise<WebSocket> {
  const sockets = new WebSocketServer({
    noServer: true,
    clientTracking: false,
    perMessageDeflate: false,
    maxPayload: maxMessageBytes,
    handleProtocols: () => protocol,
  });
  const { connection, head } = response.takeOver();
  connection.setKeepAlive(true, keepAliveMs);
  return new Promise((resolve, reject) => {
    connection.once('close', () => reject(new Error('the client disconnected')));
    sockets.handleUpgrade(request, connection, head, resolve);
  });
}

/** Returns the connection that carries SPDY: the upgraded one, or a tunnel inside a WebSocket. */
export async function upgradeToSpdy(upgrade: UpgradeRequest, protocol: string): Promise<Duplex> {
  if (!isSpdy(upgrade.request)) return createWebSocketStream(await upgradeToWebSocket(upgrade, protocol));
  const { connection, head } = upgrade.response.takeOver();
  connection.setKeepAlive(true, keepAliveMs);
  connection.write(
    'HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: SPDY/3.1\r\n' +
      `X-Stream-Protocol-Version: ${protocol}\r\n\r\n`,
  );
  if (head.length > 0) connection.unshift(head);
  return connection;
}
