import { apiError } from '../../api/api-error.ts';
import type { Exchange } from './exchange.ts';

/** Reads the whole body. Rejects as soon as it is too large, too slow, or exceeds the memory budget. */
export async function readBody({ request, signal, log, body, clock }: Exchange): Promise<Buffer> {
  const { maxBytes, withinMs } = body.capacity;
  if (Number(request.headers['content-length'] ?? 0) > maxBytes) throw tooLarge(maxBytes);
  const chunks: Buffer[] = [];
  const state = { size: 0 };
  const { promise, resolve, reject } = Promise.withResolvers<undefined>();
  const take = (chunk: Buffer): void => {
    state.size += chunk.length;
    try {
      if (state.size > maxBytes) throw tooLarge(maxBytes);
      body.take(chunk.length);
      chunks.push(chunk);
    } catch (error) {
      // Discard the rest of the body.
      request.off('data', take);
      reject(error);
    }
  };
  const stop = (): void => {
    reject(signal.reason instanceof Error ? signal.reason : new Error('the client disconnected'));
  };
  const end = (): void => {
    resolve(undefined);
  };
  const cancelTimeout = clock.after(withinMs, () => reject(tooSlow(withinMs)));
  signal.addEventListener('abort', stop, { once: true });
  // Not an async iterator, because abandoning one destroys the connection before the error response is sent.
  request.on('data', take).once('end', end).once('error', reject).once('close', stop);
  try {
    signal.throwIfAborted();
    await promise;
    const whole = Buffer.concat(chunks, state.size);
    if (log.keepsBody === true) log.requestBody = whole;
    return whole;
  } finally {
    cancelTimeout();
    signal.removeEventListener('abort', stop);
    request.off('data', take).off('end', end).off('error', reject).off('close', stop);
  }
}

function tooLarge(maxBytes: number): Error {
  return apiError('RequestEntityTooLarge', `Request entity too large: limit is ${maxBytes}`);
}

function tooSlow(withinMs: number): Error {
  const message = `Timeout: the body of the request did not arrive within ${withinMs / 1_000} s`;
  return apiError('Timeout', message, { retryAfterSeconds: 1 });
}
