import {
  auditEvents,
  type AuditEntry,
  type AuditPage,
  type AuditSources,
} from '../../src/api/access/audit.ts';
import { resourcePath } from '../../src/api/resource.ts';
import type { Query } from '../model/links.ts';
import { describeError, request } from './request.ts';

export interface AuditReading {
  /** Newest first. */
  readonly entries: readonly AuditEntry[];
  /** Why entries are missing. */
  readonly gaps: readonly string[];
}

const maxEntries = 500;
const maxPages = 100;

/** The page sends a dry run or a plan before every write. One that was denied is always shown. */
function isPreview({ code, isDryRun, resource }: AuditEntry): boolean {
  return (isDryRun === true || resource === 'plans') && code !== 401 && code !== 403;
}

/** Reads each member's log of the last `spanMs`. A log is read from its oldest entry, so a long one is cut at its end. */
export async function readAudit(
  namespace: string | undefined,
  filter: Query,
  spanMs: number,
  hasPreviews: boolean,
): Promise<AuditReading> {
  const path = resourcePath(auditEvents, namespace === undefined ? {} : { namespace });
  const { members, now } = await request<AuditSources>(path, { query: filter });
  const since = new Date(Date.parse(now) - spanMs).toISOString();
  const gaps: string[] = [];
  const isShown = (entry: AuditEntry): boolean => hasPreviews || !isPreview(entry);
  const readLog = async (member: string): Promise<readonly AuditEntry[]> => {
    let kept: readonly AuditEntry[] = [];
    let cursor: string | undefined;
    for (let pages = 0; pages < maxPages; pages += 1) {
      const page: AuditPage = await request(path, { query: { ...filter, member, since, cursor } });
      [kept, cursor] = [[...kept, ...page.items.filter(isShown)].slice(-maxEntries), page.cursor];
      if (page.hasGap || page.unreadableCount > 0)
        gaps.push(`Some entries of member ${member} are rotated away or unreadable.`);
      if (!page.hasMore) return kept;
    }
    gaps.push(
      `The newest entries of member ${member} are missing, because there are too many. Choose a shorter period.`,
    );
    return kept;
  };
  const logs = await Promise.all(
    members.map((member) =>
      readLog(member).catch((error: unknown) => {
        gaps.push(`The log of member ${member} is missing: ${describeError(error)}`);
        return [];
      }),
    ),
  );
  const entries = logs.flat().toSorted((a, b) => Number(a.at < b.at) - Number(a.at > b.at));
  if (entries.length >= maxEntries) gaps.push(`Only the newest ${maxEntries} entries are shown.`);
  return { entries: entries.slice(0, maxEntries), gaps: [...new Set(gaps)] };
}
