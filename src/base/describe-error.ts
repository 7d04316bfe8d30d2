import { systemCodeOf } from './system-code-of.ts';

/** Returns one line for users, with the error's message and its causes but no stack. */
export function describeError(error: unknown): string {
  return describe(error, 0);
}

// The depth is limited because an error can be its own cause.
const maxDepth = 16;

function describe(error: unknown, depth: number): string {
  if (!(error instanceof Error)) return String(error);
  if (depth === maxDepth) return error.message;
  const inner = (one: unknown): string => describe(one, depth + 1);
  // Node reports a failed connection to several addresses as an AggregateError with no message.
  const gathered = error instanceof AggregateError ? [...new Set(error.errors.map(inner))].join('; ') : '';
  // Some libraries repeat the message of the error that they wrap.
  const parts = new Set([error.message, gathered, error.cause === undefined ? '' : inner(error.cause)]);
  parts.delete('');
  return parts.size === 0 ? (systemCodeOf(error) ?? error.name) : [...parts].join(': ');
}

/** Returns the stack, for programming errors, where the location is more useful than the message. */
export function describeStack(error: unknown): string {
  return error instanceof Error && error.stack !== undefined ? error.stack : describeError(error);
}
