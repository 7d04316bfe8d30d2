import type { Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';

const stopMs = 5_000;

/** Resolves when the work ends, or a few seconds after the abort. Work that does not stop by then is abandoned. */
export async function awaitWithAbortGracePeriod(
  work: Promise<void>,
  { part, clock, logger }: { readonly part: string; readonly clock: Clock; readonly logger: Logger },
  signal: AbortSignal,
): Promise<void> {
  const late = Promise.withResolvers<undefined>();
  let cancel = (): void => undefined;
  const begin = (): void => {
    cancel = clock.after(stopMs, () => {
      logger.warn({ part }, 'a component of the member did not stop in time and was abandoned');
      late.resolve(undefined);
    });
  };
  if (signal.aborted) begin();
  else signal.addEventListener('abort', begin, { once: true });
  try {
    await Promise.race([work, late.promise]);
  } finally {
    signal.removeEventListener('abort', begin);
    cancel();
  }
}
