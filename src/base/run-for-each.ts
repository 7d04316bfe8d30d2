/** Runs the work for one item after the other. A failure skips no later item; the first one is thrown at the end. */
export async function runForEach<T>(
  items: Iterable<T>,
  run: (item: T) => Promise<unknown>,
  signal: AbortSignal,
): Promise<void> {
  const errors: unknown[] = [];
  for (const item of items) {
    signal.throwIfAborted();
    try {
      await run(item);
    } catch (error) {
      errors.push(error);
    }
  }
  if (errors.length > 0) throw errors[0];
}
