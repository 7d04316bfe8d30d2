import type { Estate } from '../../api/link/failover.ts';
import type { RemoteMember } from './link-status.ts';

export interface Probed extends RemoteMember {
  /** The member addresses that the remote member reported. */
  readonly told?: readonly string[];
  readonly estate?: Estate;
}

/**
 * Where the other cluster is asked from now on; undefined where nobody has said. An address that works is kept until one
 * of those that were told does: they may be of no use from here, and then nothing could be learnt any more.
 */
export function followAddresses(probed: readonly Probed[]): readonly string[] | undefined {
  const working = probed.filter(({ state }) => state === 'Active');
  const [first] = working;
  if (first?.told === undefined) return undefined;
  const told = new Set(first.told);
  if (!working.some(({ address }) => told.has(address))) told.add(first.address);
  return [...told].toSorted();
}
