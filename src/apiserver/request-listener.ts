import { randomUUID } from 'node:crypto';
import { isApiError } from '../api/api-error.ts';
import { type Deadline, createDeadline } from '../base/deadline.ts';
import type { Clock } from '../base/clock.ts';
import { describeError, describeStack } from '../base/describe-error.ts';
import type { Logger } from '../base/logger.ts';
import { createEventLoopYielder } from '../base/pacer.ts';
import { createBodyBudget } from './flow/body-budget.ts';
import { tooManyRequests } from './flow/flow-control.ts';
import { type RequestDeps, handleRequest } from './handle-request.ts';
import { type HttpResponse, sendResponse, statusResponse } from './http/response.ts';
import { redactHostPathsInStatus, internalError, statusOfError } from './http/error-status.ts';
import { type AnyRequest, type AnyResponse, type Exchange, abortResponse } from './http/exchange.ts';
import { readTimeoutMs } from './http/request-timeout.ts';
import { type ResourceRequest, parseRequestInfo } from './http/request-info.ts';
import { asUpgrade } from './http/upgrade.ts';
import { rewriteWatchPrefix } from './http/watch-prefix.ts';
import type { ApiMetrics } from './metrics/api-metrics.ts';
import { isLxdPath } from './paths/lxd-api.ts';
import { isStoredSubresource } from './subresources/stored-subresources.ts';

const maxUnknown = 2_000; // concurrent requests, counted before authentication; flow control applies afterwards
const readMethods = new Set(['GET', 'HEAD']);
/** The status code logged for a request whose client disconnected first. It is never sent. */
const clientClosedRequest = 499;
// Shared, because every request's signal aborts when its connection or stream ends, even after a response.
const clientGone = new Error('the client disconnected');

export interface ListenerDeps extends RequestDeps {
  readonly logger: Logger;
  readonly metrics: ApiMetrics;
}

export interface RequestListener {
  listen(request: AnyRequest, response: AnyResponse): void;
  /** Resolves when all requests in progress have finished. */
  idle(): Promise<void>;
}

/** Runs the stages for each request, converts their errors into a Status, and logs write requests. */
export function createRequestListener(
  deps: ListenerDeps,
  addressOf: (request: AnyRequest) => string | undefined,
): RequestListener {
  const { clock, logger, audit, metrics } = deps;
  let inFlightCount = 0;
  const bodies = createBodyBudget();
  const working = new Set<Promise<void>>();

  const answer = async (exchange: Exchange, refusal: Error | undefined): Promise<void> => {
    const receivedMs = clock.now();
    const startMs = clock.monotonicMs();
    asUpgrade(exchange.response)?.once('taken', () => audit.recordStart(exchange, 101, receivedMs));
    const { code, answered } = await (refusal === undefined ? handle(exchange) : refuse(exchange, refusal));
    const ms = Math.round(clock.monotonicMs() - startMs);
    const { info, isStream } = exchange;
    metrics.countRequest(info, { code, isStream, seconds: ms / 1_000 });
    audit.record(exchange, code, answered, receivedMs);
    if (readMethods.has(exchange.method)) return;
    const fields = { ...exchange.log, verb: exchange.method, path: exchange.url.pathname, code, ms };
    logger.debug({ ...fields, auditId: exchange.auditId }, 'handled a write request');
  };

  const handle = async (exchange: Exchange): Promise<Handled> => {
    try {
      const answered = await handleRequest(exchange, deps);
      if (answered !== undefined) await sendResponse(exchange, answered);
      return { code: answered?.code ?? exchange.response.statusCode, answered };
    } catch (error) {
      return refuse(exchange, error);
    }
  };

  const refuse = createRefuser(deps);

  const serve = async (request: AnyRequest, response: AnyResponse): Promise<void> => {
    const address = addressOf(request);
    using body = bodies.open(address ?? '');
    using opened = open({ request, response, body }, clock);
    const { exchange } = opened;
    exchange.log.address = address;
    const isCounted = !exchange.isStream;
    const isFull = isCounted && inFlightCount >= maxUnknown;
    if (isCounted) inFlightCount += 1;
    try {
      await answer(exchange, isFull ? tooManyRequests() : undefined);
    } catch (error) {
      const level = exchange.isClientGone() ? 'debug' : 'warn';
      const fields = { auditId: exchange.auditId, error: describeError(error) };
      logger[level](fields, 'cannot send a response');
      response.destroy();
    } finally {
      if (isCounted) inFlightCount -= 1;
      exchange.log.leave?.();
    }
  };

  /** All client input is first parsed in `serve`, so that an exception there fails only this request. */
  const listen = (request: AnyRequest, response: AnyResponse): void => {
    response.on('error', () => undefined); // The client is gone; "close" follows and ends the work.
    const done = serve(request, response)
      .catch((error: unknown) => {
        logger.error({ error: describeStack(error) }, 'cannot read a request');
        response.destroy();
      })
      .finally(() => working.delete(done));
    working.add(done);
  };
  return {
    listen,
    async idle() {
      await Promise.all(working);
    },
  };
}

interface Handled {
  readonly code: number;
  /** Absent where the handler has written the response itself. */
  readonly answered?: HttpResponse | undefined;
}

type Refuser = (exchange: Exchange, error: unknown) => Promise<Handled>;

function createRefuser({ hideHostPaths, logger }: ListenerDeps): Refuser {
  return async (exchange, error) => {
    // The error was probably caused by the disconnect, so it can be neither sent nor usefully investigated.
    if (exchange.isClientGone()) {
      logger.debug(
        { auditId: exchange.auditId, error: describeError(error) },
        'a client disconnected before the response',
      );
      // A client may disconnect as soon as it has read the answer, before the handler has finished.
      return { code: exchange.response.headersSent ? exchange.response.statusCode : clientClosedRequest };
    }
    if (exchange.response.headersSent || exchange.response.destroyed) {
      // A partial response cannot be taken back, but aborting it signals the failure to the client.
      abortResponse(exchange.response);
      return { code: exchange.response.statusCode };
    }
    const isCutShort = exchange.signal.aborted && !isApiError(error);
    const status = statusOfError(isCutShort ? exchange.signal.reason : error);
    if (status === undefined) {
      logger.error(
        { auditId: exchange.auditId, error: describeStack(error) },
        'a request failed unexpectedly',
      );
    }
    const refusal = statusResponse(
      redactHostPathsInStatus(status ?? internalError(exchange.auditId), exchange, hideHostPaths),
    );
    await sendResponse(exchange, refusal);
    return { code: refusal.code, answered: refusal };
  };
}

interface Opened extends Disposable {
  readonly exchange: Exchange;
}

function open(
  { request, response, body }: Pick<Exchange, 'body' | 'request' | 'response'>,
  clock: Clock,
): Opened {
  const gone = new AbortController();
  const close = (): void => {
    gone.abort(clientGone);
  };
  response.once('close', close);
  const method = request.method ?? 'GET';
  const url = rewriteWatchPrefix(parseUrl(request.url ?? '/'));
  const info = parseRequestInfo(method, url);
  // Any route of LXD's API may wait or upload for long, so it has no deadline. Its internal API requests have their own.
  const isStream =
    info?.isResource === true ? info.verb === 'watch' || isStreamed(info) : isLxdPath(url.pathname);
  const deadline: Deadline | undefined = isStream
    ? undefined
    : createDeadline(
        clock,
        readTimeoutMs(url.searchParams),
        `answering ${method} ${url.pathname}`,
        gone.signal,
      );
  return {
    exchange: {
      request,
      response,
      body,
      clock,
      method,
      url,
      info,
      signal: deadline?.signal ?? gone.signal,
      isClientGone: () => gone.signal.aborted || isDestroyed(response),
      isStream,
      pace: createEventLoopYielder(clock),
      warnings: new Set(),
      auditId: randomUUID(),
      log: { user: '' },
    },
    [Symbol.dispose]() {
      response.off('close', close);
      deadline?.[Symbol.dispose]();
    },
  };
}

/** In HTTP/2, the stream is destroyed before its response object reflects that. */
function isDestroyed(response: AnyResponse): boolean {
  return 'stream' in response ? response.stream.destroyed : response.destroyed;
}

/** Streamed subresources, such as an image's content, may take longer than the request deadline. */
function isStreamed({ subresource }: ResourceRequest): boolean {
  return subresource !== undefined && !isStoredSubresource(subresource);
}

/** Never throws. An invalid target becomes a path at which nothing is served. */
function parseUrl(target: string): URL {
  const path = target.startsWith('/') ? target : '/invalid';
  return URL.parse(`https://localhost${path}`) ?? new URL('https://localhost/invalid');
}
