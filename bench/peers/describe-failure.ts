import { inspect } from 'node:util';

/** With stacks and causes. If the clean-up after a failure fails too, a SuppressedError holds both; the first one is the cause. */
export function describeFailure(error: unknown): string {
  if (!(error instanceof SuppressedError)) return inspect(error, { depth: 8 });
  return `${describeFailure(error.suppressed)}\nThe clean-up then failed too: ${describeFailure(error.error)}`;
}
