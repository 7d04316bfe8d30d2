import { X509Certificate } from 'node:crypto';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { duplexPair, type Duplex } from 'node:stream';
import type { PeerCertificateSource } from '../../base/net/read-peer-certificate.ts';
import type { Logger } from '../../base/logger.ts';
import type { User } from '../authn/user.ts';
import { catchListenerErrors } from './catch-listener-errors.ts';
import { acceptUpgrades, upgradeOptions } from './upgrade.ts';

const userKey = Symbol('user');
const addressKey = Symbol('address');
/** The URL of an exec request holds the whole command. */
const maxHeaderSize = 128 * 1024;

/** The socket methods that the handlers of an upgraded connection call. */
const likeSocket = {
  setKeepAlive: (): void => undefined,
  destroySoon(this: Duplex): void {
    this.end(() => this.destroy());
  },
};

/** Returns the user for whom this process opened the connection. Nothing from the network can set that. */
export function findInternalConnectionUser(connection: object | undefined): User | undefined {
  return (connection as { [userKey]?: User } | undefined)?.[userKey]; // set in `connect`
}

/** Returns the address of the client on whose behalf this process opened the connection. */
export function findOriginalClientAddress(connection: object): string | undefined {
  return (connection as { [addressKey]?: string })[addressKey]; // set in `connect`
}

/** The API for components in this process: HTTP with the usual authorization, but without network or TLS. */
export interface InternalListener {
  /** Returns the client's end of a connection that is authenticated as the certificate's holder, or as that user. */
  connect(sender: User | X509Certificate, address?: string): Duplex;
  close(): void;
}

export function createInternalListener(
  listen: (request: IncomingMessage, response: ServerResponse) => void,
  logger: Logger,
): InternalListener {
  const server = createServer({ ...upgradeOptions, maxHeaderSize }, listen);
  acceptUpgrades(server);
  catchListenerErrors(server, logger);
  const open = new Set<Duplex>();
  return {
    connect(sender, address) {
      const [client, served] = duplexPair();
      const shown: PeerCertificateSource & { [userKey]?: User } =
        sender instanceof X509Certificate
          ? { getPeerCertificate: () => sender }
          : { getPeerCertificate: () => null, [userKey]: sender };
      open.add(served);
      // Each end of the pair sees only an orderly end of the other, so propagate destruction explicitly.
      client.once('close', () => served.destroy());
      served.once('close', () => {
        open.delete(served);
        client.destroy();
      });
      server.emit('connection', Object.assign(served, shown, likeSocket, { [addressKey]: address }));
      return client;
    },
    close() {
      for (const served of open) served.destroy();
    },
  };
}
