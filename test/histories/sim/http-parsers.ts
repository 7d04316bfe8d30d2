// Node frees an HTTP parser when its socket closes. A killed member closes none, so its parsers would keep all its memory.
import { createRequire } from 'node:module';

interface Parser {
  remove(): void;
  close(): void;
}

const { parsers: pool } = createRequire(import.meta.url)('node:_http_common') as {
  parsers: { alloc(): Parser; list: Parser[]; max: number };
};
const allocated = new Set<Parser>();

export function trackParsers(): void {
  const alloc = pool.alloc.bind(pool);
  // Node itself closes only those that do not fit into its pool.
  pool.max = Infinity;
  pool.alloc = () => {
    const parser = alloc();
    allocated.add(parser);
    return parser;
  };
}

/** Call this only when no connection will be used again. */
export function closeParsers(): void {
  for (const parser of allocated) {
    parser.remove();
    parser.close();
  }
  allocated.clear();
  pool.list.length = 0;
}
