import type { AuditEntry } from '../../api/access/audit.ts';
import { plainLine } from '../../base/plain-line.ts';

// Rows are printed as they come, so nobody knows the widest. A longer cell pushes the rest of its row on.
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

export const tableHead = `${columns.map(([title, width]) => title.padEnd(width)).join('  ')}  RESULT`;

/** Strangers chose much of this. With blanks in a name they could forge the cells after it. */
export function formatRow(entry: AuditEntry): string {
  const cells = columns.map(([, width, cell]) =>
    plainLine(cell(entry) ?? '-')
      .replace(/\s/gu, '\\u0020')
      .padEnd(width),
  );
  return [...cells, plainLine(describeResult(entry))].join('  ');
}

export function formatJson(entry: AuditEntry): string {
  return plainLine(JSON.stringify(entry));
}

function nameObject({ resource, name, subresource, uri }: AuditEntry): string | undefined {
  return resource === undefined
    ? uri
    : [resource, name, subresource].filter((part) => part !== undefined).join('/');
}

function describeResult({ code, isBegin, isDryRun, message }: AuditEntry): string {
  if (isBegin === true) return 'begun';
  return [code, isDryRun && '(dry run)', message].filter((part) => part !== undefined).join(' ');
}
