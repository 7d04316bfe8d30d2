/** Clocks that differ by less count as equal. The other members' times are known to a second. */
export const toleranceMs = 30_000;
/** A host that was off for longer cannot tell that from a wrong clock. */
const longestRebootMs = 3_600_000;

/** A time that was trusted, with the host's uptime then. */
export interface ClockRecord {
  readonly timeMs: number;
  readonly bootId: string;
  readonly uptimeMs: number;
}

/** Returns the time that a starting member can account for. That is its host's, unless the clock has jumped since the record. */
export function estimateTimeAtStartup(record: ClockRecord | undefined, host: ClockRecord): number {
  if (record === undefined) return host.timeMs;
  const isSameBoot = record.bootId === host.bootId;
  const expectedMs = record.timeMs + host.uptimeMs - (isSameBoot ? record.uptimeMs : 0);
  // A data directory may have moved to a host that was up before.
  const [leastMs, mostMs] = isSameBoot
    ? [expectedMs, expectedMs]
    : [record.timeMs, expectedMs + longestRebootMs];
  if (host.timeMs < leastMs - toleranceMs) return leastMs;
  return host.timeMs > mostMs + toleranceMs ? expectedMs : host.timeMs;
}

/**
 * Takes the offsets of other hosts' clocks from this one's. Returns the offset on which most agree, this host included, which is 0
 * if it is one of them. Undefined without a majority of at least two.
 */
export function findMajorityOffset(others: readonly number[]): number | undefined {
  const all = [0, ...others];
  return all.find((offset) => {
    const agreeing = all.filter((other) => Math.abs(other - offset) <= toleranceMs).length;
    return agreeing >= 2 && agreeing > all.length / 2;
  });
}
