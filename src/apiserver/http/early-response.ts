import type { ServerResponse } from 'node:http';
import type { ServerHttp2Stream } from 'node:http2';
import type { AnyRequest, Exchange } from './exchange.ts';

const lingerMs = 5_000;

/** Whether the client may still be sending the body of its request. */
export function isStillSending(request: AnyRequest): boolean {
  if ('stream' in request) return !request.stream.endAfterHeaders && !request.readableEnded;
  return !request.complete;
}

/**
 * Ends a response that was written before the request was complete. The kernel would answer further request data with a TCP
 * reset, which can overtake the response, so that data is read and discarded for a while.
 */
export function endEarlyResponse({ request, response, clock }: Exchange): void {
  const { stream } = request as { readonly stream?: ServerHttp2Stream };
  if (stream !== undefined) response.end();
  const finish = (): void => {
    cancel();
    request.off('end', finish).off('close', finish);
    // In HTTP/1.1, ending the response closes the connection, so it is delayed until now.
    if (stream === undefined) response.end();
  };
  const cancel = clock.after(lingerMs, () => {
    finish();
    // Closing the stream asks the client to stop sending. If it were closed earlier, Go's clients would treat the response as
    // lost.
    stream?.close();
  });
  request
    .on('error', () => undefined)
    .once('end', finish)
    .once('close', finish);
  request.resume();
}

/** Resolves when the bytes are written. Both HTTP versions support the callback, although only one declares it. */
export function writeAndFlush(response: Exchange['response'], body: Uint8Array): Promise<void> {
  return new Promise((resolve) => {
    (response as ServerResponse).write(body, () => resolve());
  });
}
