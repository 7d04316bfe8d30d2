import type { AuditEntry, AuditPage } from '../../api/access/audit.ts';
import { compareText } from '../../base/compare-text.ts';
import { describeError } from '../../base/describe-error.ts';

export interface LogDeps {
  readonly readPage: (member: string, cursor: string | undefined) => Promise<AuditPage>;
  /** Warns about gaps that the entries do not show. */
  readonly warn: (message: string) => void;
}

/** One member's log, buffered one page at a time. */
export class MemberLog {
  readonly member: string;
  /** Newest first, so that the next one is taken from the end. */
  held: AuditEntry[] = [];
  hasMore = true;
  isSilent = false;
  readonly #deps: LogDeps;
  #cursor: string | undefined;

  constructor(member: string, deps: LogDeps) {
    this.member = member;
    this.#deps = deps;
  }

  /** Reads pages until there are entries or the log ends. A failing member is reported once, and keeps its cursor. */
  async fill(): Promise<void> {
    const { readPage, warn } = this.#deps;
    try {
      do {
        const { items, cursor, hasMore, unreadableCount, hasGap } = await readPage(this.member, this.#cursor);
        if (this.isSilent) warn(`member ${this.member} is reachable again; its missed entries follow`);
        if (hasGap)
          warn(`member ${this.member} has rotated its log faster than it was read: entries are missing`);
        if (unreadableCount > 0)
          warn(`member ${this.member} has ${unreadableCount} unreadable line(s) in its log`);
        [this.held, this.#cursor, this.hasMore, this.isSilent] = [items.toReversed(), cursor, hasMore, false];
      } while (this.held.length === 0 && this.hasMore);
    } catch (error) {
      if (!this.isSilent) warn(`the log of member ${this.member} is missing: ${describeError(error)}`);
      [this.hasMore, this.isSilent] = [false, true];
    }
  }
}

/** Yields the existing entries of all logs, oldest first. Each page is fetched once, when the previous one is used up. */
export async function* mergeLogs(logs: readonly MemberLog[]): AsyncGenerator<AuditEntry> {
  await Promise.all(logs.map((log) => log.fill()));
  const nextAt = ({ held }: MemberLog): string => held.at(-1)?.at ?? '~';
  for (;;) {
    const first = logs.reduce<MemberLog | undefined>(
      (best, log) => (best === undefined || nextAt(log) < nextAt(best) ? log : best),
      undefined,
    );
    const entry = first?.held.pop();
    if (first === undefined || entry === undefined) return;
    yield entry;
    if (first.held.length === 0 && first.hasMore) await first.fill();
  }
}

export interface FollowDeps extends LogDeps {
  readonly listMembers: () => Promise<readonly string[]>;
  readonly pause: () => Promise<void>;
}

/** Returns a function that reads the new entries of all members, oldest first. It waits at most one pause for any member. */
export function createLogFollower(
  known: readonly MemberLog[],
  deps: FollowDeps,
): () => Promise<readonly AuditEntry[]> {
  let logs = new Map(known.map((log) => [log.member, log]));
  const asked = new Map<MemberLog, Promise<unknown>>();
  return async () => {
    const members = await deps.listMembers();
    const before = logs;
    logs = new Map(members.map((member) => [member, before.get(member) ?? new MemberLog(member, deps)]));
    for (const log of logs.values()) {
      if (!asked.has(log) && log.held.length === 0)
        asked.set(
          log,
          log.fill().finally(() => asked.delete(log)),
        );
    }
    const isBehind = logs.values().some(({ hasMore }) => hasMore);
    await Promise.race([deps.pause(), ...(isBehind ? [Promise.all(asked.values())] : [])]);
    const entries = [...logs.values()].flatMap((log) => log.held.splice(0).toReversed());
    return entries.toSorted((a, b) => compareText(a.at, b.at));
  };
}
