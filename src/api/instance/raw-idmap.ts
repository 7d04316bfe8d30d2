/** Consecutive user or group IDs of the host, and the IDs that they have in a container. */
export interface IdRange {
  readonly type: 'gid' | 'uid';
  readonly host: number;
  readonly inside: number;
  readonly count: number;
}

// The number of lines is limited, because the kernel takes an ID map in one write of less than a page, and each range
// can split the container's own range in two.
const maxLines = 32;
const maxId = 2 ** 32 - 2;

/** Parses LXD's `raw.idmap`. Returns no ranges if it has a problem. */
export function parseRawIdmap(text = ''): { readonly ranges: readonly IdRange[]; readonly problem?: string } {
  const lines = text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '');
  if (lines.length > maxLines) return { ranges: [], problem: `it has more than ${maxLines} lines` };
  const ranges: IdRange[] = [];
  for (const line of lines) {
    const parsed = parseLine(line);
    if (typeof parsed === 'string') return { ranges: [], problem: `${JSON.stringify(line)} ${parsed}` };
    if (parsed.some((range) => ranges.some((other) => overlap(range, other))))
      return { ranges: [], problem: `${JSON.stringify(line)} overlaps an earlier line` };
    ranges.push(...parsed);
  }
  return { ranges };
}

function parseLine(line: string): readonly IdRange[] | string {
  const [kind = '', ...words] = line.split(/[ \t]+/);
  const [host, inside] = words.map(parseIdSpan);
  if (!['both', 'gid', 'uid'].includes(kind) || words.length !== 2 || !host || !inside)
    return 'is not "uid", "gid" or "both", a host ID or range, and a container ID or range, as in "both 1000 1000"';
  if (host.count !== inside.count) return 'has ranges of different sizes';
  return (['uid', 'gid'] as const)
    .filter((type) => kind === 'both' || kind === type)
    .map((type) => ({ type, host: host.first, inside: inside.first, count: host.count }));
}

/** Parses `ID` or `FIRST-LAST`. */
export function parseIdSpan(text: string): { readonly first: number; readonly count: number } | undefined {
  const [, first, last = first] = /^(\d{1,10})(?:-(\d{1,10}))?$/.exec(text) ?? [];
  const isValid = Number(first) <= Number(last) && Number(last) <= maxId;
  return isValid ? { first: Number(first), count: Number(last) - Number(first) + 1 } : undefined;
}

function overlap(a: IdRange, b: IdRange): boolean {
  const meetOn = (side: 'host' | 'inside'): boolean =>
    a[side] < b[side] + b.count && b[side] < a[side] + a.count;
  return a.type === b.type && (meetOn('host') || meetOn('inside'));
}
