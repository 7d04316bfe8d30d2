import type { HttpResponse } from '../http/response.ts';
import type { Exchange } from '../http/exchange.ts';

/** Routes that the embedding program adds to the API server, such as those for joining. */
export interface ExtraRoute {
  /** A path such as `/muster/v1/join`. The route serves that path and everything below it. */
  readonly prefix: string;
  /** The handler does its own authentication. Otherwise RBAC's nonResourceURLs apply. */
  readonly isPublic?: boolean;
  /** For a public route: returns the ClusterLink whose key the caller presented. */
  findLink?(exchange: Exchange): string | undefined;
  /** May throw an `ApiError`. Returns undefined if it has written the response itself. */
  handle(exchange: Exchange): Promise<HttpResponse | undefined>;
}
