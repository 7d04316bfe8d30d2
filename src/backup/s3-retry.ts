// The errors that S3 tells clients to retry, whatever their status.
import { systemClock } from '../base/clock.ts';
import { systemCodeOf } from '../base/system-code-of.ts';

const transientCodes = [
  'InternalError',
  'OperationAborted',
  'RequestTimeout',
  'ServiceUnavailable',
  'SlowDown',
];
const retryAfterMs = [1_000, 10_000];

/** S3 fails a few requests among thousands by design. A refusal is not retried. */
export async function withS3Retries<T>(ask: () => Promise<T>, signal: AbortSignal): Promise<T> {
  for (const waitMs of retryAfterMs) {
    try {
      return await ask();
    } catch (error) {
      signal.throwIfAborted();
      if (!isTransient(error)) throw error;
      await systemClock.sleep(waitMs, signal);
    }
  }
  return ask();
}

export function isTransient(error: unknown): boolean {
  if (transientCodes.includes(systemCodeOf(error) ?? '')) return true;
  // An error without a status means that no complete response arrived.
  const status = statusOf(error) ?? 500;
  return (status >= 500 && status !== 501) || status === 429;
}

export function statusOf(error: unknown): number | undefined {
  return error instanceof Error && 'status' in error ? Number(error.status) : undefined;
}
