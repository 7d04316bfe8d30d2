import { rmSync } from 'node:fs';

const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
const drafts = new Set<readonly string[]>();

/** Removes incomplete files if a signal ends the program before the result is disposed of. No `catch` or `finally` runs then. */
export function removeOnSignal(...files: readonly string[]): Disposable {
  // One listener serves all incomplete files. It is registered first, so that it can still count the listeners that run
  // only once.
  if (drafts.size === 0) for (const name of signals) process.prependListener(name, end);
  drafts.add(files);
  return {
    [Symbol.dispose]() {
      drafts.delete(files);
      if (drafts.size === 0) for (const name of signals) process.off(name, end);
    },
  };
}

function end(signal: NodeJS.Signals): void {
  // Another listener cancels the work, which then cleans up by itself.
  if (process.listenerCount(signal) > 1) return;
  for (const file of [...drafts].flat()) rmSync(file, { force: true });
  process.off(signal, end);
  process.kill(process.pid, signal);
}
