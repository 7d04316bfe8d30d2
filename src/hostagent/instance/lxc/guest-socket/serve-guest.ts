import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { chmod, chown, open, rename } from 'node:fs/promises';
import { createServer as createHttpServer } from 'node:http';
import { createServer, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import type { Clock } from '../../../../base/clock.ts';
import { handleGuestApiRequest, type GuestView } from './guest-api.ts';

export interface GuestListener {
  readonly clock: Clock;
  readonly directory: string;
  /** The ID of the only user who may connect. */
  readonly owner: number;
  readonly view: () => GuestView;
}

const maxConnections = 16;
const maxHeaderSize = 8_192;
const connectionMs = 5_000;
/** At most 100 requests a second. */
const spacingMs = 10;

/** Serves one container on a socket of its own, so no request can name another. Returns the function that closes it. */
export async function serveGuest({ clock, directory, owner, view }: GuestListener): Promise<() => void> {
  const answered = new WeakSet<Socket>();
  const http = createHttpServer({ maxHeaderSize }, ({ method = '', url = '', socket }, response) => {
    // Pipelined requests would bypass the rate limit.
    if (answered.has(socket)) return void socket.destroy();
    answered.add(socket);
    const { status, type, body } = handleGuestApiRequest(method, url, view());
    const headers = { connection: 'close', 'content-type': type, 'content-length': Buffer.byteLength(body) };
    response.writeHead(status, headers).end(body);
  });
  let nextMs = 0;
  const server = createServer({ pauseOnConnect: true }, (socket) => {
    const nowMs = clock.monotonicMs();
    nextMs = Math.max(nextMs + spacingMs, nowMs);
    const timers = [
      clock.after(nextMs - nowMs, () => {
        http.emit('connection', socket);
        socket.resume();
      }),
      clock.after(connectionMs, () => socket.destroy()),
    ];
    socket
      .on('error', () => undefined)
      .once('close', () => {
        for (const cancel of timers) cancel();
      });
  });
  server.maxConnections = maxConnections;
  // A failed accept concerns only that client.
  server.on('error', () => undefined).unref();
  try {
    await listen(server, directory, owner);
  } catch (error) {
    server.close();
    throw error;
  }
  return () => void server.close();
}

/** Binds through a descriptor, because a socket's path is limited to 107 bytes. The rename replaces an earlier socket atomically. */
async function listen(server: Server, directory: string, owner: number): Promise<void> {
  await using handle = await open(directory, 'r');
  const path = `/proc/self/fd/${handle.fd}/.${randomUUID()}`;
  await once(server.listen(path), 'listening');
  await chmod(path, 0o600);
  await chown(path, owner, 0);
  await rename(path, join(directory, 'sock'));
}
