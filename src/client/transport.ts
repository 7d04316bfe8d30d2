import { createConfiguration, HttpMethod, RequestContext, type KubeConfig } from '@kubernetes/client-node';
import { apiError } from '../api/api-error.ts';
import { apiErrorFromResponse, unreachableError } from '../runtime/to-api-error.ts';

export interface Request {
  readonly method: 'DELETE' | 'GET' | 'PATCH';
  readonly path: string;
  readonly query?: Readonly<Record<string, string | undefined>>;
  /** The object to send as a server-side apply. */
  readonly body?: object;
}

/** Yields the text of the response as it arrives. */
export type Transport = (request: Request, timeoutMs: number, signal?: AbortSignal) => AsyncIterable<string>;

/**
 * Uses client-node's credentials, TLS settings and proxies, but not its object APIs: they turn times into `Date`s in
 * some responses and not in others, and drop metadata that they do not know.
 */
export function createTransport(kubeConfig: KubeConfig): Transport {
  const server = kubeConfig.getCurrentCluster()?.server.replace(/\/$/, '');
  if (server === undefined) throw new Error('the kubeconfig has no current cluster');
  const { httpApi } = createConfiguration();
  return async function* send({ method, path, query = {}, body }, timeoutMs, signal) {
    const doing = `${method} ${path} at ${server}`;
    const deadline = AbortSignal.timeout(timeoutMs);
    const context = new RequestContext(server + path, HttpMethod[method]);
    for (const [name, value] of Object.entries(query))
      if (value !== undefined) context.setQueryParam(name, value);
    context.setSignal(signal === undefined ? deadline : AbortSignal.any([deadline, signal]));
    context.setHeaderParam('Accept', 'application/json');
    if (body !== undefined) {
      context.setHeaderParam('Content-Type', 'application/apply-patch+yaml');
      context.setBody(JSON.stringify(body));
    }
    await kubeConfig.applySecurityAuthentication(context);
    const fail = (cause: unknown): never => {
      throw deadline.aborted
        ? apiError('Timeout', `${doing}: no response in ${timeoutMs} ms`)
        : unreachableError(`${doing}: no connection`, cause);
    };
    try {
      const response = await httpApi.send(context).toPromise().catch(fail);
      if (response.httpStatusCode >= 300)
        throw apiErrorFromResponse(response.httpStatusCode, await response.body.text().catch(fail), doing);
      try {
        yield* (response.body.stream() as ReadableStream<Uint8Array<ArrayBuffer>>).pipeThrough(
          new TextDecoderStream(),
        ); // the stream type of fetch
      } catch (error) {
        fail(error);
      }
    } finally {
      // client-node opens a connection pool for each request.
      await context.getDispatcher()?.destroy();
    }
  };
}

const requestMs = 65_000;

export async function requestJson<T>(send: Transport, request: Request, signal?: AbortSignal): Promise<T> {
  let text = '';
  for await (const chunk of send(request, requestMs, signal)) text += chunk;
  return JSON.parse(text) as T; // the server validates what it stores
}
