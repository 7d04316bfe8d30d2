import { onConfinedError } from '../base/confine-error.ts';
import { describeError } from '../base/describe-error.ts';
import type { Logger } from '../base/logger.ts';

const maxRemembered = 1_000;

/** Logs each error once, because every pass and every list meets the same object again. */
export function logConfinedErrors(logger: Logger): () => void {
  const logged = new Set<string>();
  return onConfinedError(({ subject, error }) => {
    const identity = `${subject}: ${describeError(error).slice(0, 200)}`;
    if (logged.has(identity)) return;
    if (logged.size >= maxRemembered) logged.clear();
    logged.add(identity);
    logger.error({ subject, err: error }, 'an object could not be processed; the others are not affected');
  });
}
