import type { Socket } from 'node:net';
import { Client } from 'undici';

/** An HTTP/1.1 client that uses this connection and never opens another. Its callers set the deadlines. */
export function createSocketClient(socket: Socket): Client {
  const unused = [socket];
  return new Client('http://connected', {
    allowH2: false,
    headersTimeout: 0,
    bodyTimeout: 0,
    connect(_, callback) {
      const next = unused.pop();
      queueMicrotask(() => {
        if (next === undefined || next.destroyed) callback(new Error('the connection was closed'), null);
        else callback(null, next);
      });
    },
  });
}
