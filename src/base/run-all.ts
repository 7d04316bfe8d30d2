/** Runs independent steps in order. One that fails does not keep the others from running; the first error is thrown at the end. */
export async function runAll(steps: readonly (() => Promise<unknown>)[], signal: AbortSignal): Promise<void> {
  const errors: unknown[] = [];
  for (const step of steps) {
    signal.throwIfAborted();
    await step().catch((error: unknown) => errors.push(error));
  }
  if (errors.length > 0) throw errors[0];
}
