import { once } from 'node:events';
import { chmod, mkdir, rm } from 'node:fs/promises';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import path from 'node:path';
import { mastersGroup } from '../../api/names.ts';
import type { ApiServer } from '../../apiserver/api-server.ts';
import { authenticatedGroup } from '../../apiserver/authn/user.ts';
import { UpgradeResponse } from '../../apiserver/http/upgrade.ts';
import { describeError } from '../../base/describe-error.ts';
import type { LxdApi } from '../../lxd-api/create-lxd-api.ts';
import type { MemberContext } from './member-context.ts';

/** Whoever can open the socket is an administrator, as in LXD. */
const socketUser = { name: 'system:lxd-socket', groups: [mastersGroup, authenticatedGroup] };
// The kernel's limit for the path of a Unix socket.
const maxPathBytes = 107;

/** Serves LXD's API on `lxd/unix.socket` in the data directory. The adapter is loaded by the first request. */
export async function serveLxd(
  { config, dataDir, version, clock, logger: parent }: MemberContext,
  apiServer: Pick<ApiServer, 'connectInside'>,
  starting: AsyncDisposableStack,
): Promise<void> {
  const logger = parent.child({ part: 'lxd-api' });
  const stopping = new AbortController();
  let loading: Promise<LxdApi> | undefined;
  const load = (): Promise<LxdApi> =>
    (loading ??= import('../../lxd-api/create-lxd-api.ts').then(({ createLxdApi }) =>
      createLxdApi({
        server: { memberName: config.name, version },
        clock,
        logger,
        stopping: stopping.signal,
      }),
    ));
  const caller = {
    ...socketUser,
    protocol: 'unix',
    connect: () => apiServer.connectInside(socketUser),
  } as const;
  const serve = (request: IncomingMessage, response: ServerResponse): void => {
    load()
      .then((api) => api.serve(request, response, caller))
      .catch((error: unknown) => {
        logger.error({ reason: describeError(error) }, "cannot load LXD's API");
        response.destroy();
      });
  };
  // An upload may take hours. The adapter has its own deadline for JSON bodies.
  const server = createServer(
    { requestTimeout: 0, headersTimeout: 60_000, keepAliveTimeout: 120_000 },
    serve,
  );
  const connections = new Set<Socket>();
  server.on('upgrade', (request, _connection, head) => serve(request, new UpgradeResponse(request, head)));
  server.on('connection', (socket) => {
    connections.add(socket.on('error', () => undefined).once('close', () => connections.delete(socket)));
  });
  starting.defer(() => {
    stopping.abort(new Error('this member is shutting down'));
    server.close();
    for (const socket of connections) socket.destroy();
  });
  const file = path.join(dataDir.root, 'lxd', 'unix.socket');
  try {
    if (Buffer.byteLength(file) > maxPathBytes)
      throw new Error(`its path is longer than ${maxPathBytes} bytes`);
    await mkdir(path.dirname(file), { recursive: true, mode: 0o700 });
    await rm(file, { force: true });
    await once(server.listen(file), 'listening');
    server.on('error', () => undefined);
    await chmod(file, 0o660);
  } catch (error) {
    logger.warn({ file, reason: describeError(error) }, "cannot open the socket of LXD's API");
  }
}
