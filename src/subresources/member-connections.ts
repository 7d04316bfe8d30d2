import { openApiConnection, type ApiConnection, type ApiEndpoint } from '../runtime/api-connection.ts';

/** To the other members, kept between forwarded requests: a handshake costs more than most of those. Idle ones end by themselves. */
export class MemberConnections {
  readonly #byAddress = new Map<string, ApiConnection>();
  readonly #endpoint: ApiEndpoint;

  constructor({ connectInside: _own, ...remote }: ApiEndpoint) {
    this.#endpoint = remote;
  }

  to(address: string): ApiConnection {
    // Without a limit: a log that is followed holds its connection, and nobody may have to wait behind it.
    const connection =
      this.#byAddress.get(address) ??
      openApiConnection({ ...this.#endpoint, server: `https://${address}` }, Infinity);
    this.#byAddress.set(address, connection);
    return connection;
  }
}
