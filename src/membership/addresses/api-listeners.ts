import { once } from 'node:events';
import { createServer, type Server } from 'node:net';
import type { ApiServer } from '../../apiserver/api-server.ts';
import { describeError } from '../../base/describe-error.ts';
import { refuseIfIsolated } from '../../base/isolation.ts';
import type { Logger } from '../../base/logger.ts';
import { systemCodeOf } from '../../base/system-code-of.ts';
import { ignoreAcceptErrors } from '../../consensus/link/member-listener.ts';
import { formatListenAddress, type ListenAddress } from './plan-listeners.ts';

/** The listeners for clients, which serve only the API. */
export interface ApiListeners {
  /** Opens and closes listeners to match. Returns those that could not be opened, with the reason. */
  set(listeners: readonly ListenAddress[]): Promise<readonly string[]>;
  list(): readonly string[];
  close(): void;
}

export function createApiListeners(
  apiServer: Pick<ApiServer, 'handleConnection'>,
  logger: Logger,
): ApiListeners {
  const open = new Map<string, Server>();
  const shut = (name: string, server: Server): void => {
    open.delete(name);
    // Accepted connections stay open, because they belong to the API server.
    server.close();
  };
  return {
    async set(listeners) {
      const wanted = new Map(listeners.map((listener) => [formatListenAddress(listener), listener]));
      for (const [name, server] of [...open]) {
        if (wanted.has(name)) continue;
        shut(name, server);
        logger.info({ address: name }, 'stopped listening for clients on this address');
      }
      const problems: string[] = [];
      for (const [name, listener] of wanted) {
        if (open.has(name)) continue;
        try {
          open.set(name, await openListener(listener, apiServer));
          logger.info({ address: name }, 'also listening for clients on this address');
        } catch (error) {
          if (listener.isOptional !== true || systemCodeOf(error) !== 'EADDRNOTAVAIL')
            problems.push(`it cannot listen on ${name}: ${explainListenError(error)}`);
        }
      }
      return problems;
    },
    list: () => [...open.keys()],
    close() {
      for (const [name, server] of [...open]) shut(name, server);
    },
  };
}

async function openListener(
  { host, port }: ListenAddress,
  apiServer: Pick<ApiServer, 'handleConnection'>,
): Promise<Server> {
  refuseIfIsolated('listen on further addresses');
  const server = createServer({ noDelay: true, keepAlive: true }, (socket) => {
    const { remoteAddress = '', remotePort = 0 } = socket;
    apiServer.handleConnection(socket, { address: remoteAddress, port: remotePort });
  });
  server.listen({ host, port });
  await once(server, 'listening');
  return ignoreAcceptErrors(server);
}

/** Matches on the message, because the database's listener wraps the system error. */
export function explainListenError(error: unknown): string {
  const text = describeError(error);
  if (text.includes('EADDRNOTAVAIL')) return 'no interface of this host has this address';
  return text.includes('EADDRINUSE') ? 'the address is in use' : text;
}
