import { musterApiVersion } from '../meta.ts';

/**
 * The audit logs of the members. Without `member` it answers `AuditSources`, with one an `AuditPage` of that member's log.
 * Nothing is stored there; reading takes the right to list it, in a namespace or in the whole cluster.
 */
export const auditEvents = {
  apiVersion: musterApiVersion,
  kind: 'AuditEvent',
  plural: 'auditevents',
  namespaced: true,
};

export interface AuditSources {
  readonly members: readonly string[];
  /** By the clock of the member that was asked. */
  readonly now: string;
}

export interface AuditPage {
  /** In the order in which they were written. */
  readonly items: readonly AuditEntry[];
  /** Where the next page begins, also one that is not written yet. Absent while there is no log. */
  readonly cursor?: string | undefined;
  readonly hasMore: boolean;
  /** Lines that are torn, or no events. */
  readonly unreadableCount: number;
  /** The file that the cursor was in has been rotated away. */
  readonly hasGap: boolean;
}

/** What is told of one line of a log. Never the bodies, which a policy may have had written. */
export interface AuditEntry {
  /** When it was answered: RFC 3339, in UTC with milliseconds, so that the texts sort as the times do. */
  readonly at: string;
  readonly member: string;
  /** The header Audit-Id of the answer. */
  readonly id?: string | undefined;
  readonly user?: string | undefined;
  /** For whom they acted with `--as`. */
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
  /** Why it was forbidden. */
  readonly message?: string | undefined;
  /** A session has begun; its end is another entry with the same id. */
  readonly isBegin?: true | undefined;
  readonly isDryRun?: true | undefined;
}
