import { once } from 'node:events';
import { open, rm } from 'node:fs/promises';
import { connect, createServer, type Socket } from 'node:net';
import { hostErrorFrom } from '../../exec/host-error.ts';
import { raceWithAbort } from '../../../base/race-with-abort.ts';

/** Connects to a socket through a directory descriptor, because the full path may exceed the limit for socket paths. */
export async function connectSocketInDirectory(directory: string, name: string): Promise<Socket> {
  try {
    await using opened = await open(directory, 'r');
    const socket = connect(`/proc/self/fd/${opened.fd}/${name}`);
    // The caller learns of an error when the socket closes.
    socket.on('error', () => undefined);
    await once(socket, 'connect');
    return socket;
  } catch (error) {
    throw hostErrorFrom(error, `connecting to the ${name} of a virtual machine`);
  }
}

/** Listens on a socket in the directory, calls `bring`, and returns the one connection that this call causes. */
export async function acceptSocketInDirectory(
  directory: string,
  name: string,
  bring: () => Promise<void>,
  signal: AbortSignal,
): Promise<Socket> {
  await using opened = await open(directory, 'r');
  const path = `/proc/self/fd/${opened.fd}/${name}`;
  await rm(path, { force: true });
  const server = createServer().listen(path);
  const accepted = new Promise<Socket>((resolve) =>
    server.once('connection', (socket) => resolve(socket.on('error', () => undefined))),
  );
  try {
    await once(server, 'listening');
    await bring();
    return await raceWithAbort(accepted, signal);
  } finally {
    server.close();
  }
}
