/** Resolves when a write calls back, or rejects with its error. */
export function awaitWriteCallback(write: (done: (error?: Error | null) => void) => void): Promise<void> {
  return new Promise((resolve, reject) => {
    write((error) => (error instanceof Error ? reject(error) : resolve()));
  });
}
