import type { FailoverScope } from '../../api/link/failover.ts';
import type { RemoteMember } from './link-status.ts';

export interface ProbedRemoteMember extends RemoteMember {
  /** The member addresses that the remote member reported. */
  readonly told?: readonly string[];
  readonly estate?: FailoverScope;
}

/**
 * Returns the addresses at which to probe the other cluster, or undefined if no member reported any. A working address is
 * kept until a reported one works: the reported ones may be unreachable from here, and then no later update would arrive.
 */
export function chooseProbeAddresses(probed: readonly ProbedRemoteMember[]): readonly string[] | undefined {
  const working = probed.filter(({ state }) => state === 'Active');
  const [first] = working;
  if (first?.told === undefined) return undefined;
  const told = new Set(first.told);
  if (!working.some(({ address }) => told.has(address))) told.add(first.address);
  return [...told].toSorted();
}
