import { createHash } from 'node:crypto';
import { HostError } from './host-error.ts';

/** A container's user and group 0 is `base` on the host, 1 is the next, and so on. */
export interface IdMap {
  readonly base: number;
  readonly count: number;
}

// An ordinary distribution uses IDs up to 65534 (the user `nobody`).
export const minIdCount = 65_536;
/** The maximum of `security.idmap.size`. */
export const maxIds = 256 * minIdCount;

/**
 * Returns the range that both files assign to root. Users and groups get the same map, so that one number
 * identifies a container's root.
 */
export function parseIdMap(subuid: string, subgid: string): IdMap {
  const users = parseRanges(subuid);
  const groups = parseRanges(subgid);
  const both = users.find((user) => groups.some((group) => group.base === user.base));
  const group = groups.find(({ base }) => base === both?.base);
  const count = Math.min(both?.count ?? 0, group?.count ?? 0);
  if (both === undefined || count < minIdCount) {
    throw new HostError(
      'NotSupported',
      `finding IDs for unprivileged containers: root needs the same range of at least ${minIdCount} IDs ` +
        'in /etc/subuid and /etc/subgid; add the line "root:1000000:1000000000" to both',
    );
  }
  return { base: both.base, count };
}

/**
 * Chooses a slice of the range for one volume, avoiding the slices whose bases are in `taken`. If all are taken,
 * two volumes share one. The first slice is never chosen, because that owner marks a volume that has the whole
 * range, as volumes of earlier releases do. The lower half is used first, and then the upper half from its
 * start, so that large maps find consecutive slices there.
 */
export function chooseIdRange(all: IdMap, seed: string, taken: ReadonlySet<number>): IdMap {
  const parts = Math.floor(all.count / minIdCount) - 1;
  if (parts < 1) return all;
  const lower = Math.max(1, Math.floor(parts / 2));
  const start = createHash('sha256').update(seed).digest().readUInt32BE();
  const baseOf = (index: number): number =>
    all.base + (1 + (index < lower ? (start + index) % lower : index)) * minIdCount;
  const tries = Math.min(parts, taken.size + 1);
  const free = Array.from({ length: tries }, (_, index) => baseOf(index)).find((base) => !taken.has(base));
  return { base: free ?? baseOf(0), count: minIdCount };
}

/**
 * Chooses consecutive free slices for at least `count` IDs. They come from the upper half of the range, so that
 * large maps cannot take so many that two ordinary containers have to share a slice.
 */
export function chooseLargeIdRange(all: IdMap, count: number, taken: ReadonlySet<number>): IdMap {
  const wanted = roundIdCount(count) / minIdCount;
  const parts = Math.floor(all.count / minIdCount);
  let free = 0;
  for (let part = parts - 1; part >= parts / 2; part--) {
    const base = all.base + part * minIdCount;
    free = taken.has(base) ? 0 : free + 1;
    if (free === wanted) return { base, count: wanted * minIdCount };
  }
  throw new HostError(
    'NotSupported',
    `no ${count} consecutive IDs are free on this member; lower security.idmap.size, or enlarge root's range in /etc/subuid and /etc/subgid`,
  );
}

/** Rounds a container's ID count up to whole slices. */
export function roundIdCount(count = minIdCount): number {
  return Math.max(1, Math.ceil(count / minIdCount)) * minIdCount;
}

/** Returns the group owner for a volume's directory: the first ID of its last slice, which encodes the volume's ID count. */
export function ownerGidOfIdRange({ base, count }: IdMap): number {
  return count > maxIds ? base : base + (Math.floor(count / minIdCount) - 1) * minIdCount;
}

/** The inverse of `ownerGidOfIdRange`. */
export function idCountFromOwnerGid(owner: number, group: number): number {
  const count = group - owner + minIdCount;
  return count > minIdCount && count <= maxIds && count % minIdCount === 0 ? count : minIdCount;
}

/** Returns the ID map of a volume whose directory has this owner: `count` IDs from the start of the owner's slice. */
export function idMapFromOwner(all: IdMap, owner: number, count = minIdCount): IdMap {
  const part = Math.floor((owner - all.base) / minIdCount);
  const isPart = part > 0 && part * minIdCount + count <= all.count;
  return isPart ? { base: all.base + part * minIdCount, count } : all;
}

function parseRanges(text: string): readonly IdMap[] {
  return text
    .split('\n')
    .map((line) => /^(?:root|0):(\d+):(\d+)\s*$/.exec(line))
    .filter((match) => match !== null)
    .map(([, base, count]) => ({ base: Number(base), count: Number(count) }));
}
