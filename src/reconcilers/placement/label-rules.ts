import type { Instance, InstancePlacement } from '../../api/generated/instance.ts';
import { affinityTraitsOf, type AffinityTraits } from './cohorts.ts';
import { labelOf, matchesSelector, type AffinityTerm } from '../../api/label-selector.ts';
import type { Host, ReservationLedger } from './ledger.ts';
import type { Filter, Rules, Score } from './filter-hosts.ts';

/** A term without a weight is required. */
interface Term {
  readonly weight?: number | undefined;
  readonly holds: (host: Host) => boolean;
  readonly against: string;
}

interface Scene {
  readonly ledger: ReservationLedger;
  /** The members that could run the instance if they had no other instances. */
  readonly fit: readonly Host[];
  /** A member whose instances are all leaving, so that they do not count for affinity. */
  readonly abandoned: string | undefined;
}

type Spread = NonNullable<InstancePlacement['topologySpreadConstraints']>[number];

/** Affinity to members, affinity and anti-affinity to instances, and topology spread, as Kubernetes means them. */
export function buildLabelRules(instance: Instance, scene: Scene): Rules {
  const {
    memberAffinity = [],
    affinity = [],
    antiAffinity = [],
    topologySpreadConstraints = [],
  } = instance.spec.placement ?? {};
  const own = affinityTraitsOf(instance);
  const toMembers = memberAffinity.map(({ labelSelector, weight }, index): Term => ({
    weight,
    holds: ({ labels }) => matchesSelector(labelSelector, labels),
    against: `is not selected by memberAffinity[${index}]`,
  }));
  const terms = [
    ...toMembers,
    ...affinity.map((term, index) => attract(term, index, own, scene)),
    ...antiAffinity.map((term, index) => repel(term, index, own, scene.ledger)),
    ...listRepelling(own, scene.ledger),
  ];
  const isSelected = (host: Host): boolean =>
    toMembers.every(({ weight, holds }) => weight !== undefined || holds(host));
  const spreads = topologySpreadConstraints.map((one) =>
    spread(one, own, scene.ledger, scene.fit.filter(isSelected)),
  );
  const preferred = terms.filter(({ weight }) => weight !== undefined);
  return {
    filters: [
      ...terms.filter(({ weight }) => weight === undefined).map(toFilter),
      ...spreads.flatMap(({ filters }) => filters),
    ],
    scores: [
      ...(preferred.length === 0 ? [] : [toScore(preferred)]),
      ...spreads.flatMap(({ scores }) => scores),
    ],
  };
}

function toFilter({ holds, against }: Term): Filter {
  return (host) => (holds(host) ? undefined : against);
}

function toScore(terms: readonly Term[]): Score {
  return {
    cost: (host) => terms.reduce((missed, { weight = 0, holds }) => missed + (holds(host) ? 0 : weight), 0),
    against: 'meets less of the preferred affinities',
  };
}

function attract(
  { labelSelector, topologyKey, weight }: AffinityTerm,
  index: number,
  own: AffinityTraits,
  { ledger, abandoned }: Scene,
): Term {
  const counts = ledger.countBy(
    topologyKey,
    ledger.cohorts.selectedBy(own.namespace, labelSelector),
    abandoned,
  );
  // The first of several instances with affinity to one another has no peer to join, so it may go anywhere.
  const isFirst = counts.size === 0 && matchesSelector(labelSelector, own.labels);
  return {
    weight,
    holds: (host) => (countAt(host, topologyKey, counts) ?? -1) >= (isFirst ? 0 : 1),
    against: `shares its ${topologyKey} with no instance that affinity[${index}] selects`,
  };
}

function repel(
  { labelSelector, topologyKey, weight }: AffinityTerm,
  index: number,
  own: AffinityTraits,
  ledger: ReservationLedger,
): Term {
  const counts = ledger.countBy(topologyKey, ledger.cohorts.selectedBy(own.namespace, labelSelector));
  return {
    weight,
    holds: (host) => (countAt(host, topologyKey, counts) ?? 0) === 0,
    against: `shares its ${topologyKey} with an instance that antiAffinity[${index}] selects`,
  };
}

/** Returns the anti-affinity of existing instances against this one, as one term for each topology key. */
function listRepelling({ namespace, labels }: AffinityTraits, ledger: ReservationLedger): readonly Term[] {
  const found = ledger.cohorts
    .repelling(namespace)
    .flatMap(({ repels, counts }) =>
      repels
        .filter(({ labelSelector }) => matchesSelector(labelSelector, labels))
        .map(({ topologyKey }) => ({ topologyKey, counts })),
    );
  const byKey = Map.groupBy(found, ({ topologyKey }) => topologyKey);
  return [...byKey.keys()].toSorted().map((key) => {
    const counts = ledger.countBy(key, byKey.get(key) ?? []);
    return {
      holds: (host) => (countAt(host, key, counts) ?? 0) === 0,
      against: `shares its ${key} with an instance whose antiAffinity selects this instance`,
    };
  });
}

function spread(
  { labelSelector, topologyKey, maxSkew, whenUnsatisfiable }: Spread,
  own: AffinityTraits,
  ledger: ReservationLedger,
  eligible: readonly Host[],
): Rules {
  const counts = ledger.countBy(topologyKey, ledger.cohorts.selectedBy(own.namespace, labelSelector));
  const cost = (host: Host): number => countAt(host, topologyKey, counts) ?? Infinity;
  if (whenUnsatisfiable === 'ScheduleAnyway') {
    return { filters: [], scores: [{ cost, against: `would spread it less evenly over ${topologyKey}` }] };
  }
  const fewest = eligible.reduce((min, host) => Math.min(min, cost(host)), Infinity);
  const max = fewest + maxSkew - Number(matchesSelector(labelSelector, own.labels));
  const unlabelled = `has no label ${topologyKey}`;
  const skewed = `would raise the skew over ${topologyKey} above ${maxSkew}`;
  const filter: Filter = (host) => {
    const count = cost(host);
    if (count === Infinity) return unlabelled;
    return count > max ? skewed : undefined;
  };
  return { filters: [filter], scores: [] };
}

/** Returns the count for the member's topology domain, or undefined if the member lacks the topology label. */
function countAt(
  { labels }: Host,
  topologyKey: string,
  counts: ReadonlyMap<string, number>,
): number | undefined {
  const domain = labelOf(labels, topologyKey);
  return domain === undefined ? undefined : (counts.get(domain) ?? 0);
}
