import type { PlacementGroup } from '../../api/generated/placement-group.ts';
import { defaultNamespace } from '../../api/names.ts';
import { hostnameLabel, zoneLabel } from '../../api/label-selector.ts';
import type { Host, ReservationLedger } from './ledger.ts';
import type { Rules, Score } from './filter-hosts.ts';

/**
 * Implements LXD's four combinations of policy and rigor, by member or failure domain. Instances on `abandoned` are leaving
 * too, so they do not attract others.
 */
export function buildGroupRules(
  { metadata, spec }: PlacementGroup,
  ledger: ReservationLedger,
  abandoned: string | undefined,
): Rules {
  const { name, namespace = defaultNamespace } = metadata;
  const cohorts = ledger.cohorts.inGroup(namespace, name);
  const group = `placement group ${name}`;
  const isByDomain = spec.scope === 'failureDomain';
  const isStrict = spec.rigor === 'strict';

  if (spec.policy === 'compact') {
    const key = isByDomain ? zoneLabel : hostnameLabel;
    const home = findFullest(ledger.countBy(key, cohorts, abandoned));
    if (home === undefined) return { filters: [], scores: [] };
    const against = `is not ${isByDomain ? 'in failure domain' : 'member'} ${home}, where ${group} is`;
    const cost = ({ labels }: Host): number => Number(labels[key] !== home);
    return {
      filters: isStrict ? [(host) => (cost(host) > 0 ? against : undefined)] : [],
      scores: [{ cost, against }],
    };
  }

  const fewestBy = (key: string, against: string): Score => {
    const counts = ledger.countBy(key, cohorts);
    return { cost: ({ labels }) => counts.get(labels[key] ?? '') ?? 0, against };
  };
  const byMember = fewestBy(hostnameLabel, `has more instances of ${group}`);
  const byDomain = fewestBy(zoneLabel, `is in a failure domain with more instances of ${group}`);
  const [first, second] = isByDomain ? [byDomain, byMember] : [byMember, byDomain];
  if (!isStrict) return { filters: [], scores: [first, second] };
  const taken = `${isByDomain ? 'is in a failure domain that ' : ''}has an instance of ${group} already`;
  return { filters: [(host) => (first.cost(host) > 0 ? taken : undefined)], scores: [second] };
}

/** Breaks ties by name, so that every decision agrees. */
function findFullest(counts: ReadonlyMap<string, number>): string | undefined {
  const [first] = [...counts].toSorted(([a, countA], [b, countB]) => countB - countA || (a < b ? -1 : 1));
  return first?.[0];
}
