import { once } from 'node:events';
import { rm } from 'node:fs/promises';
import { connect, createServer, type Server } from 'node:net';
import { systemCodeOf } from '../../base/system-code-of.ts';
import type { DataDir } from './data-dir.ts';
import { OperatorError } from '../../base/operator-error.ts';

/**
 * Ensures one musterd per data directory. The lock is a listening socket, which the kernel releases when the process dies
 * and which is visible across network namespaces. The dqlite helper's own lock covers the race while a stale socket is
 * replaced.
 */
export async function lockDataDir({ root, lockSocket }: DataDir): Promise<AsyncDisposable> {
  const server = await tryListen(lockSocket);
  if (server !== undefined) return server;
  if (await isAnswered(lockSocket)) {
    throw new OperatorError(`another musterd is running on ${root}; stop it first`);
  }
  await rm(lockSocket, { force: true });
  const second = await tryListen(lockSocket);
  if (second === undefined) throw new OperatorError(`another musterd has just started on ${root}`);
  return second;
}

export async function isDataDirLocked({ lockSocket }: DataDir): Promise<boolean> {
  return isAnswered(lockSocket);
}

async function tryListen(path: string): Promise<Server | undefined> {
  const server = createServer((socket) => socket.destroy()).on('error', () => undefined); // an error after listening affects one probe only
  try {
    await once(server.listen(path), 'listening');
    return server.unref();
  } catch (cause) {
    if (systemCodeOf(cause) === 'EADDRINUSE') return undefined;
    throw new OperatorError(`cannot lock the data directory with ${path}`, { cause });
  }
}

function isAnswered(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(path);
    socket.once('connect', () => {
      socket.destroy();
      resolve(true);
    });
    socket.once('error', () => resolve(false));
  });
}
