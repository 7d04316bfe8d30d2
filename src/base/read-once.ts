/** Reads on the first call, and returns that result to all later calls. A failure is not cached, so the next call retries. */
export function readOnce<T>(read: () => Promise<T>): () => Promise<T> {
  const held: { answer?: Promise<T> } = {};
  return () =>
    (held.answer ??= read().catch((error: unknown) => {
      delete held.answer;
      throw error;
    }));
}
