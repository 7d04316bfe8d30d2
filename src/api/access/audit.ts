import { musterApiVersion } from '../meta.ts';

/**
 * The members' audit logs. A request without `member` returns `AuditSources`, and one with it an `AuditPage` of that
 * member's log. This is a virtual resource. Reading it requires `list` permission, in a namespace or cluster-wide.
 */
export const auditEvents = {
  apiVersion: musterApiVersion,
  kind: 'AuditEvent',
  plural: 'auditevents',
  namespaced: true,
};

export interface AuditSources {
  readonly members: readonly string[];
  /** The current time on the member that responded. */
  readonly now: string;
}

export interface AuditPage {
  /** The log entries, in the order in which they were written. */
  readonly items: readonly AuditEntry[];
  /** The start of the next page, which may not be written yet. Absent if there is no log. */
  readonly cursor?: string | undefined;
  readonly hasMore: boolean;
  /** The number of lines that are truncated or are not events. */
  readonly unreadableCount: number;
  /** The file that the cursor pointed to was removed by rotation. */
  readonly hasGap: boolean;
}

/** The summary of one log line. It never includes bodies, even if the policy logs them. */
export interface AuditEntry {
  /** The response time: RFC 3339 in UTC with milliseconds, so that the strings sort chronologically. */
  readonly at: string;
  readonly member: string;
  /** The response's Audit-Id header. */
  readonly id?: string | undefined;
  readonly user?: string | undefined;
  /** The user that was impersonated with `--as`. */
  readonly as?: string | undefined;
  readonly address?: string | undefined;
  readonly agent?: string | undefined;
  readonly verb: string;
  readonly uri?: string | undefined;
  readonly group?: string | undefined;
  readonly resource?: string | undefined;
  readonly subresource?: string | undefined;
  readonly namespace?: string | undefined;
  readonly name?: string | undefined;
  readonly code: number;
  /** Why the request was forbidden. */
  readonly message?: string | undefined;
  /** Marks the start of a session. Its end is another entry with the same ID. */
  readonly isBegin?: true | undefined;
  readonly isDryRun?: true | undefined;
  /** The first 20 paths that an update or patch changed. Empty for a no-op, and absent for other requests. */
  readonly changedFields?: readonly string[] | undefined;
  /** The number of all changed paths. */
  readonly changedFieldCount?: number | undefined;
}
