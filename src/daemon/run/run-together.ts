import { isAborted } from '../../runtime/backoff.ts';

/** When one part ends or fails, the others are stopped and waited for. */
export async function runTogether(
  signal: AbortSignal,
  parts: readonly ((signal: AbortSignal) => Promise<void>)[],
): Promise<void> {
  const ended = new AbortController();
  const either = AbortSignal.any([signal, ended.signal]);
  const results = await Promise.allSettled(
    parts.map(async (part) => {
      try {
        await part(either);
      } finally {
        ended.abort(new Error('a background task of musterd exited'));
      }
    }),
  );
  const failed = results.find((result) => result.status === 'rejected');
  if (failed !== undefined && !isAborted(signal)) throw failed.reason;
}
