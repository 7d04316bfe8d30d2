import type { AuditEntry } from '../../api/access/audit.ts';
import { sanitizeLine } from '../../base/sanitize-line.ts';

// Widths are fixed, because rows are printed as they arrive. A longer cell shifts the rest of its row.
const columns: readonly (readonly [
  title: string,
  width: number,
  cell: (entry: AuditEntry) => string | undefined,
])[] = [
  ['TIME', 20, ({ at }) => `${at.slice(0, 19)}Z`],
  ['MEMBER', 6, ({ member }) => member],
  ['USER', 16, ({ user, as }) => (as === undefined ? user : `${user ?? '-'}(as:${as})`)],
  ['FROM', 15, ({ address }) => address],
  ['VERB', 6, ({ verb }) => verb],
  ['NAMESPACE', 10, ({ namespace }) => namespace],
  ['OBJECT', 28, nameObject],
];

const resultWidth = 13;

export const tableHead = `${columns.map(([title, width]) => title.padEnd(width)).join('  ')}  ${'RESULT'.padEnd(resultWidth)}  CHANGED`;

/** Escapes whitespace: unauthenticated clients choose much of this text, and could otherwise forge the following cells. */
function formatRow(entry: AuditEntry): string {
  const cells = columns.map(([, width, cell]) =>
    sanitizeLine(cell(entry) ?? '-')
      .replace(/\s/gu, '\\u0020')
      .padEnd(width),
  );
  const last = [describeResult(entry).padEnd(resultWidth), describeChanges(entry)].map((cell) =>
    sanitizeLine(cell),
  );
  return [...cells, ...last].join('  ').trimEnd();
}

/** Returns a formatter that gives a session one row, at its start: its end is never logged if the member is killed. */
export function createRowFormatter(): (entry: AuditEntry) => string | undefined {
  const begun = new Set<string>();
  return (entry) => {
    const { id, isBegin } = entry;
    if (id !== undefined && isBegin === true) begun.add(id);
    else if (id !== undefined && begun.delete(id)) return undefined;
    return formatRow(entry);
  };
}

export function formatJson(entry: AuditEntry): string {
  return sanitizeLine(JSON.stringify(entry));
}

function nameObject({ resource, name, subresource, uri }: AuditEntry): string | undefined {
  return resource === undefined
    ? uri
    : [resource, name, subresource].filter((part) => part !== undefined).join('/');
}

function describeChanges({ changedFields, changedFieldCount = 0 }: AuditEntry): string {
  if (changedFields === undefined) return '';
  if (changedFields.length === 0) return '(no change)';
  const more = changedFieldCount - changedFields.length;
  return changedFields.join(',') + (more > 0 ? ` (${more} more)` : '');
}

function describeResult({ code, isBegin, isDryRun, message }: AuditEntry): string {
  if (isBegin === true) return 'begun';
  return [code, isDryRun && '(dry run)', message].filter((part) => part !== undefined).join(' ');
}
