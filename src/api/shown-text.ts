import { replaceControlChars } from '../base/sanitize-line.ts';

/** A directory or backup destination that only administrators may know, and the text that replaces it in messages. */
export interface RedactedLocation {
  readonly path: string;
  readonly name: string;
  /** Takes the path below the hidden directory, and returns the part that may still be shown. By default, nothing is. */
  readonly keep?: (below: string) => string;
}

// A path or URL ends at a blank, a quote or a bracket, and not with punctuation.
const location = /(?<![\w.>/-])(?:[\w.-]+:(?=\/))?\/[^\s'"`‘’“”()<>[\]{},;]*[^\s'"`‘’“”()<>[\]{},;.:]/g;
const inDisk = /\/instances\/[^/]+\/rootfs(?=\/|$)(.*)$/;
const placeholder = /<(?:backup destination|cgroup|data directory|disk|installation|pool [\w.-]+)>/;

/** A cheap test for a path, which rules out most messages. */
export function hasPath(text: string): boolean {
  return /(?<![\w.>-])\/./.test(text);
}

/** Masks each path below a hidden directory or destination. A path that occurs in `own`, the reader's own input, stays. */
export function redactPaths(text: string, places: readonly RedactedLocation[], own = ''): string {
  const innermostFirst = places
    .filter(({ path }) => path.length > 1)
    .toSorted((a, b) => b.path.length - a.path.length);
  return text.replace(location, (found) => {
    for (const { path, name, keep } of innermostFirst) {
      // After a prefix such as "unix:", the path itself begins.
      const start = found.startsWith(path) ? 0 : found.indexOf(':') + 1;
      const below = found.slice(start + path.length);
      if (!found.startsWith(path, start) || !/^(?:$|[/:])/.test(below)) continue;
      if (own.includes(found)) return found;
      const inside = inDisk.exec(found)?.[1];
      const shown = inside === undefined ? `<${name}>${keep?.(below) ?? ''}` : `<disk>${inside}`;
      return found.slice(0, start) + shown;
    }
    return found;
  });
}

/**
 * Whether `stored` is this message after the API server has rewritten it. A writer that saw a difference would write
 * its status again in every pass.
 */
export function isSameMessage(stored: string | undefined, message: string | undefined): boolean {
  if (stored === message) return true;
  if (stored === undefined || message === undefined) return false;
  const line = replaceControlChars(message);
  const [first = '', ...others] = stored.split(placeholder);
  if (others.length === 0) return stored === line;
  let end = line.startsWith(first) ? first.length : -1;
  for (const [index, part] of others.entries()) {
    const start = index === others.length - 1 ? line.length - part.length : line.indexOf(part, end + 1);
    const isPath = end >= 0 && start > end && /^\S+$/.test(line.slice(end, start));
    end = isPath && line.startsWith(part, start) ? start + part.length : -1;
  }
  return end >= 0;
}
