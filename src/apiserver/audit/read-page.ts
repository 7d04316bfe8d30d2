import type { AuditEntry, AuditPage } from '../../api/access/audit.ts';
import { compareText } from '../../base/compare-text.ts';
import { matchesAuditFilter, parseEntry, type AuditFilter } from './audit-entry.ts';
import { toUnauthenticatedLog } from './audit-log.ts';
import type { LineFileOptions } from './line-file.ts';
import { readLines, type LinePage } from './read-lines.ts';

interface Window {
  readonly page: LinePage;
  /** One for each line; undefined if that is unreadable. */
  readonly entries: readonly (AuditEntry | undefined)[];
}

/** Returns the next entries of a member's two logs, in the order of time. The cursor has a part for each. */
export async function readPage(
  log: LineFileOptions,
  member: string,
  filter: AuditFilter,
  cursor: string | undefined,
): Promise<AuditPage> {
  const cursors = cursor?.split('~') ?? [];
  const windows: Window[] = [];
  for (const [index, options] of [log, toUnauthenticatedLog(log)].entries()) {
    const page = await readLines(options, { cursor: cursors[index] || undefined, sinceMs: filter.sinceMs });
    windows.push({ page, entries: page.lines.map((line) => parseEntry(line, member)) });
  }
  // Past the end of a window that has more to come, the other log's entries would be out of order.
  const [until] = windows
    .filter(({ page }) => page.hasMore)
    .map(({ entries }) => entries.reduce((last, one) => (one && one.at > last ? one.at : last), ''))
    .toSorted();
  const parts = windows.map((window) => takeUntil(window, until));
  return {
    items: parts
      .flatMap(({ items }) => items.filter((entry) => matchesAuditFilter(entry, filter)))
      .toSorted((a, b) => compareText(a.at, b.at)),
    cursor: parts.some((part) => part.cursor) ? parts.map((part) => part.cursor ?? '').join('~') : undefined,
    hasMore: until !== undefined,
    unreadableCount: parts.reduce((sum, part) => sum + part.unreadableCount, 0),
    hasGap: windows.some(({ page }) => page.hasGap),
  };
}

function takeUntil(
  { page, entries }: Window,
  until: string | undefined,
): Pick<AuditPage, 'cursor' | 'items' | 'unreadableCount'> {
  const later = entries.findIndex((entry) => until !== undefined && entry !== undefined && entry.at > until);
  const taken = later < 0 ? entries : entries.slice(0, later);
  const items = taken.filter((entry) => entry !== undefined);
  return {
    items,
    cursor: later < 0 ? page.cursor : page.starts[later],
    unreadableCount: taken.length - items.length + (later < 0 ? page.tornCount : 0),
  };
}
