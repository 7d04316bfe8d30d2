import type { Host } from './ledger.ts';

/** Returns why the instance must not go to the host, or undefined. The text completes "member a …". */
export type Filter = (host: Host) => string | undefined;

/** A preference, which keeps the remaining members with the lowest cost. */
export interface Score {
  readonly cost: (host: Host) => number;
  /** The reason shown for the other members. Completes "member a …". */
  readonly against: string;
}

export interface Rules {
  readonly filters: readonly Filter[];
  readonly scores: readonly Score[];
}

/** Members that were rejected for the same reason. */
export interface RejectedMemberGroup {
  readonly reason: string;
  /** Whether the members passed all filters, and only lost on a preference. */
  readonly suitable: boolean;
  /** The first few of the members' names. */
  readonly members: string[];
  count: number;
}

export interface FilteredHosts {
  readonly hosts: readonly Host[];
  readonly verdicts: readonly RejectedMemberGroup[];
}

// The number of names is limited because verdicts are stored in the instance's status.
const maxNames = 32;
const maxReasons = 16;

export function applyFilter(sifted: FilteredHosts, filter: Filter): FilteredHosts {
  // Most filters reject no member, and then need no new list.
  const first = sifted.hosts.findIndex((host) => filter(host) !== undefined);
  if (first < 0) return sifted;
  const verdicts = new Map<string, RejectedMemberGroup>();
  const hosts = sifted.hosts.filter((host, index) => {
    const found = index < first ? undefined : filter(host);
    if (found === undefined) return true;
    const reason =
      verdicts.size < maxReasons || verdicts.has(found) ? found : 'is unsuitable for other reasons';
    const verdict = verdicts.get(reason) ?? { reason, suitable: false, members: [], count: 0 };
    if (verdict.count === 0) verdicts.set(reason, verdict);
    add(verdict, host);
    return false;
  });
  return { hosts, verdicts: [...sifted.verdicts, ...verdicts.values()] };
}

export function applyScore(sifted: FilteredHosts, { cost, against }: Score): FilteredHosts {
  let lowest = Infinity;
  let hosts: Host[] = [];
  for (const host of sifted.hosts) {
    const own = cost(host);
    if (own === lowest) hosts.push(host);
    else if (own < lowest) [lowest, hosts] = [own, [host]];
  }
  const count = sifted.hosts.length - hosts.length;
  if (count === 0) return sifted;
  const verdict = { reason: against, suitable: true, members: nameOthers(sifted.hosts, hosts), count };
  return { hosts, verdicts: [...sifted.verdicts, verdict] };
}

/** Rejects the members that these scores, applied in order, rank below the given one. */
export function buildNoWorseFilter(present: Host, scores: readonly Score[]): Filter {
  return (host) => {
    const deciding = scores.find(({ cost }) => cost(host) !== cost(present));
    return deciding !== undefined && deciding.cost(host) > deciding.cost(present)
      ? deciding.against
      : undefined;
  };
}

function add(verdict: RejectedMemberGroup, { name }: Host): void {
  if (verdict.count < maxNames) verdict.members.push(name);
  verdict.count += 1;
}

/** Returns the names of the members in `all` that are not in `kept`. Both lists must be in the same order. */
function nameOthers(all: readonly Host[], kept: readonly Host[]): string[] {
  const names: string[] = [];
  let next = 0;
  for (const host of all) {
    if (host === kept[next]) next += 1;
    else if (names.push(host.name) === maxNames) break;
  }
  return names;
}
