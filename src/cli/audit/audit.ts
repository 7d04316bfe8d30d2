import { once } from 'node:events';
import { auditEvents, type AuditEntry, type AuditPage, type AuditSources } from '../../api/access/audit.ts';
import { isApiError } from '../../api/api-error.ts';
import { addDuration, DurationError } from '../../api/formats/duration.ts';
import { resourcePath } from '../../api/resource.ts';
import { systemClock } from '../../base/clock.ts';
import { sanitizeLine } from '../../base/sanitize-line.ts';
import { openApiConnection } from '../../runtime/api-connection.ts';
import { createRequester } from '../../runtime/request.ts';
import { pollUntil } from '../../runtime/watch-until.ts';
import { createRowFormatter, formatJson, tableHead } from './format-entry.ts';
import { createLogFollower, MemberLog, mergeLogs, type FollowDeps } from './merge-logs.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { UsageError } from '../../base/usage-error.ts';
import { splitList } from '../../lxd/arguments/split-list.ts';

interface AuditFlags {
  readonly namespace?: string;
  readonly user?: string;
  readonly kind?: string;
  readonly name?: string;
  readonly verb?: string;
  readonly since?: string;
  readonly denied?: boolean;
  readonly follow?: boolean;
  readonly output: 'json' | 'table';
}

type Ask = <T>(scope: string | undefined, query: Readonly<Record<string, string | undefined>>) => Promise<T>;

// Longer than the time that the contacted member waits for another member.
const deadlineMs = 15_000;
const pauseMs = 1_000;
const incompleteCode = 3;

export async function printAudit(
  { endpoint, namespace, signal }: ClusterConnection,
  flags: AuditFlags,
): Promise<void> {
  using connection = openApiConnection(endpoint);
  const request = createRequester({ connection, server: endpoint.server, clock: systemClock, deadlineMs });
  const filter = buildFilter(flags);
  const ask: Ask = (scope, more) => {
    const query = new URLSearchParams(filter);
    for (const [key, value] of Object.entries(more)) if (value !== undefined) query.set(key, value);
    const path = resourcePath(auditEvents, scope === undefined ? {} : { namespace: scope });
    return request({ method: 'GET', path: `${path}?${query.toString()}` }, signal);
  };
  const { scope, members, now } = await chooseScope(ask, flags.namespace, namespace);
  const since = readSince(flags, now);
  const deps: FollowDeps = {
    readPage: (member, cursor) => ask<AuditPage>(scope, { member, cursor, since }),
    listMembers: async () => (await ask<AuditSources>(scope, {})).members,
    pause: () => systemClock.sleep(pauseMs),
    warn: (message) => console.error(`muster: ${sanitizeLine(message)}`),
  };
  const logs = members.map((member) => new MemberLog(member, deps));
  // EPIPE is not an error: the reader, such as "| head", has closed the pipe.
  process.stdout.on('error', (error: NodeJS.ErrnoException) => process.exit(error.code === 'EPIPE' ? 0 : 1));
  if (flags.output === 'table') console.log(tableHead);
  const format = flags.output === 'json' ? formatJson : createRowFormatter();
  await print(mergeLogs(logs), format);
  if (flags.follow === true) {
    // The audit log has no watch. Each read includes its own pause, during which the members respond.
    const readNew = createLogFollower(logs, deps);
    await pollUntil({}, 0, async () => {
      await print(await readNew(), format);
      return undefined;
    });
  }
  if (logs.some(({ isSilent }) => isSilent)) process.exitCode = incompleteCode;
}

function buildFilter({ user, kind, name, verb, denied }: AuditFlags): readonly [string, string][] {
  const given = Object.entries({ user, kind, name, denied: denied?.toString() });
  return [
    ...given.filter((entry): entry is [string, string] => entry[1] !== undefined),
    ...(verb === undefined ? [] : splitList(verb)).map((one): [string, string] => ['verb', one]),
  ];
}

/** Chooses the widest scope that the user may read: the whole cluster, or else the kubeconfig's namespace. */
async function chooseScope(
  ask: Ask,
  named: string | undefined,
  own: string,
): Promise<AuditSources & { readonly scope: string | undefined }> {
  try {
    return { ...(await ask<AuditSources>(named, {})), scope: named };
  } catch (error) {
    if (named !== undefined || !isApiError(error, 'Forbidden')) throw error;
    const sources = await ask<AuditSources>(own, {});
    console.error(`Showing only namespace ${own}: you may not read the log of the whole cluster.`);
    return { ...sources, scope: own };
  }
}

/** A duration is counted back from the cluster's clock, which wrote the log. */
function readSince({ since, follow }: AuditFlags, now: string): string | undefined {
  if (since === undefined) return follow === true ? now : undefined;
  const wrong = new UsageError(
    `--since: write a time such as 2027-01-31T12:00:00Z, or how long ago: 30m, 2h, 7d`,
  );
  // As in kubectl, 30m means minutes. In LXD's syntax it would be months, which is longer than any log is kept.
  const ago = since.replaceAll(/[hms]/g, (unit) => unit.toUpperCase()).replaceAll(/(?<=[a-z])(?=\d)/gi, ' ');
  try {
    const nowMs = Date.parse(now);
    const ms = /^\d{4}-\d\d-\d\d/.test(since)
      ? Date.parse(since)
      : 2 * nowMs - (addDuration(nowMs, ago) ?? NaN);
    if (Number.isNaN(ms)) throw wrong;
    return new Date(Math.max(0, ms)).toISOString();
  } catch (error) {
    throw error instanceof DurationError ? wrong : error;
  }
}

async function print(
  entries: AsyncIterable<AuditEntry> | Iterable<AuditEntry>,
  format: (entry: AuditEntry) => string | undefined,
): Promise<void> {
  for await (const entry of entries) {
    const line = format(entry);
    if (line !== undefined && !process.stdout.write(`${line}\n`)) await once(process.stdout, 'drain');
  }
}
