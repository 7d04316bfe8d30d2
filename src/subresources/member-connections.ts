import { openApiConnection, type ApiConnection, type ApiEndpoint } from '../runtime/api-connection.ts';

/** Connections to other members, reused because a handshake costs more than most requests. Idle ones close themselves. */
export class MemberConnections {
  readonly #byAddress = new Map<string, ApiConnection>();
  readonly #endpoint: ApiEndpoint;

  constructor({ connectInside: _own, ...remote }: ApiEndpoint) {
    this.#endpoint = remote;
  }

  to(address: string): ApiConnection {
    // No connection limit: a followed log holds its connection, and other requests must not queue behind it.
    const connection =
      this.#byAddress.get(address) ??
      openApiConnection({ ...this.#endpoint, server: `https://${address}` }, Infinity);
    this.#byAddress.set(address, connection);
    return connection;
  }
}
