import { once } from 'node:events';
import { chmod, chown, mkdir, readFile, rm } from 'node:fs/promises';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import path from 'node:path';
import { acceptUpgrades } from '../../apiserver/http/upgrade.ts';

interface SocketPlace {
  readonly directory: string;
  /** The name or ID of the group that may connect, besides this process's user. */
  readonly group?: string | undefined;
}

// The kernel's limit for the path of a Unix socket.
const maxPathBytes = 107;

/** Serves HTTP on `unix.socket` in the directory, until the stack is disposed of. */
export async function openLxdSocket(
  { directory, group }: SocketPlace,
  serve: (request: IncomingMessage, response: ServerResponse) => void,
  starting: AsyncDisposableStack,
): Promise<void> {
  const file = path.join(directory, 'unix.socket');
  if (Buffer.byteLength(file) > maxPathBytes)
    throw new Error(`its path is longer than ${maxPathBytes} bytes`);
  // An upload may take hours. The adapter has its own deadline for JSON bodies.
  const server = createServer(
    { requestTimeout: 0, headersTimeout: 60_000, keepAliveTimeout: 120_000 },
    serve,
  );
  const connections = new Set<Socket>();
  acceptUpgrades(server);
  server.on('connection', (socket) => {
    connections.add(socket.on('error', () => undefined).once('close', () => connections.delete(socket)));
  });
  starting.defer(() => {
    server.close();
    for (const socket of connections) socket.destroy();
  });
  await mkdir(directory, { recursive: true, mode: 0o700 });
  await chmod(directory, 0o700);
  await rm(file, { force: true });
  await once(server.listen(file), 'listening');
  server.on('error', () => undefined);
  await chmod(file, 0o600);
  if (group === undefined) return;
  await chown(file, -1, await findGroupId(group));
  await chmod(file, 0o660);
  // Any user can already traverse the data directory without listing it, because containers must (`createAgentDirectories`).
  await chmod(directory, 0o711);
}

async function findGroupId(group: string): Promise<number> {
  if (/^\d+$/.test(group)) return Number(group);
  const entries = (await readFile('/etc/group', 'utf8')).split('\n').map((line) => line.split(':'));
  const id = entries.find(([name]) => name === group)?.[2];
  if (id === undefined) throw new Error(`/etc/group has no group "${group}"; set MUSTER_LXD_GROUP to its ID`);
  return Number(id);
}
