import { apiError } from '../../api/api-error.ts';
import { maxJsonValues } from '../../base/json-limits.ts';

/** The body is not acceptable JSON or YAML. The API responds with 400 and this message. */
export class DecodeError extends Error {
  override readonly name = 'DecodeError';
}

/** The depth limit is far above that of any real object, but low enough that recursive code cannot overflow the stack. */
export const maxDepth = 1000;

/** Counts the values of one body while it is decoded, so that decoding stops at the limit. */
export class ValueCount {
  #left: number;

  constructor(limit = maxJsonValues) {
    this.#left = limit;
  }

  add(): void {
    this.#left -= 1;
    if (this.#left >= 0) return;
    const message = `the body has more than ${maxJsonValues} fields and items: split it into several objects`;
    throw apiError('RequestEntityTooLarge', message);
  }
}
