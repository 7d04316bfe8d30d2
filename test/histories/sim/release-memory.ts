// Node keeps an HTTP parser until its socket closes, and a combined signal while it has listeners. A killed member cleans up
// neither, so they would keep all its memory.
import { getEventListeners } from 'node:events';
import { createRequire } from 'node:module';

interface Parser {
  remove(): void;
  close(): void;
}

const { parsers: pool } = createRequire(import.meta.url)('node:_http_common') as {
  parsers: { alloc(): Parser; list: Parser[]; max: number };
};
const allocated = new Set<Parser>();
const signals: WeakRef<AbortSignal>[] = [];

export function trackMemory(): void {
  const any = AbortSignal.any.bind(AbortSignal);
  AbortSignal.any = (sources) => {
    const signal = any(sources);
    signals.push(new WeakRef(signal));
    return signal;
  };
  const alloc = pool.alloc.bind(pool);
  // Node itself closes only those that do not fit into its pool.
  pool.max = Infinity;
  pool.alloc = () => {
    const parser = alloc();
    allocated.add(parser);
    return parser;
  };
}

/** Call this only when no member runs any more. */
export function releaseMemory(): void {
  for (const signal of signals.splice(0).flatMap((weak) => weak.deref() ?? []))
    for (const listener of getEventListeners(signal, 'abort'))
      signal.removeEventListener('abort', listener as () => void);
  for (const parser of allocated) {
    parser.remove();
    parser.close();
  }
  allocated.clear();
  pool.list.length = 0;
}
