import type { HostDisk } from '../../api/cluster/host-resources.ts';
import { parseBytes } from '../../api/formats/quantity.ts';
import { UsageError } from '../../base/usage-error.ts';

export type DiskFilter = (disk: HostDisk) => boolean;

const texts = new Map<string, (disk: HostDisk) => string>([
  ['id', ({ names }) => names[0]?.slice('/dev/'.length) ?? ''],
  ['model', ({ model }) => model],
  ['removable', ({ isRemovable }) => String(isRemovable)],
  ['serial', ({ serial }) => serial],
  ['type', ({ type }) => type],
]);
const comparisons = new Map<string, (a: number, b: number) => boolean>([
  ['==', (a, b) => a === b],
  ['!=', (a, b) => a !== b],
  ['<', (a, b) => a < b],
  ['<=', (a, b) => a <= b],
  ['>', (a, b) => a > b],
  ['>=', (a, b) => a >= b],
]);

/** MicroCloud's `find`, such as `size > 50GiB && type == nvme`. There are no parentheses, and && binds first. */
export function parseDiskFilter(text: string): DiskFilter {
  const ways = text.split('||').map((way) => way.split('&&').map((clause) => parseClause(clause.trim())));
  return (disk) => ways.some((clauses) => clauses.every((holds) => holds(disk)));
}

function parseClause(clause: string): DiskFilter {
  const [, field = '', sign = '', written = ''] = /^(\w+) *([=!<>]=|[<>]) *(\S.*)$/.exec(clause) ?? [];
  const value = written.replace(/^"(.*)"$/, '$1');
  const compare = comparisons.get(sign);
  if (field === 'size' && compare !== undefined) {
    const bytes = readSize(value, clause);
    return ({ sizeBytes }) => compare(sizeBytes, bytes);
  }
  const read = texts.get(field);
  if (read !== undefined && (sign === '==' || sign === '!=') && !/[()]/.test(written.replace(/^".*"$/, '')))
    return (disk) => (read(disk) === value) === (sign === '==');
  const fields = [...texts.keys()].join(', ');
  throw new UsageError(
    `preseed: find: "${clause}" is invalid; compare size, or use == or != with one of ${fields}`,
  );
}

function readSize(value: string, clause: string): number {
  try {
    return parseBytes(value);
  } catch (cause) {
    throw new UsageError(`preseed: find: "${clause}"`, { cause });
  }
}
