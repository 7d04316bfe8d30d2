import type { Instance } from '../../api/generated/instance.ts';
import { defaultNamespace } from '../../api/names.ts';
import {
  matchesSelector,
  type AffinityTerm,
  type Labels,
  type LabelSelector,
} from '../../api/label-selector.ts';

/** The properties of an instance that other instances' rules can match. */
export interface AffinityTraits {
  readonly namespace: string;
  readonly labels: Labels;
  readonly group: string | undefined;
  /** The instance's required anti-affinity, which also applies to instances that are placed later. */
  readonly repels: readonly AffinityTerm[];
}

/** Instances with equal traits, which are matched against a selector only once. */
export interface InstanceEquivalenceClass extends AffinityTraits {
  /** The number of instances, by member. */
  readonly counts: Map<string, number>;
}

export function affinityTraitsOf({ metadata, spec: { placement = {} } }: Instance): AffinityTraits {
  const { namespace = defaultNamespace, labels = {} } = metadata;
  const repels = placement.antiAffinity?.filter(({ weight }) => weight === undefined) ?? [];
  return { namespace, labels, group: placement.placementGroup, repels };
}

/** Counts instances by traits and member. Every query is limited to one namespace. */
export class InstanceCountsByTraits {
  readonly #byTraits = new Map<string, InstanceEquivalenceClass>();
  readonly #index = new Map<string, Set<InstanceEquivalenceClass>>();

  count(traits: AffinityTraits, member: string, change: -1 | 1): void {
    const id = JSON.stringify(traits);
    const cohort = this.#byTraits.get(id) ?? this.#open(id, traits);
    const count = (cohort.counts.get(member) ?? 0) + change;
    if (count === 0) cohort.counts.delete(member);
    else cohort.counts.set(member, count);
    if (cohort.counts.size === 0) this.#close(id, cohort);
  }

  inGroup(namespace: string, group: string): readonly InstanceEquivalenceClass[] {
    return this.#find(`${namespace} group ${group}`);
  }

  repelling(namespace: string): readonly InstanceEquivalenceClass[] {
    return this.#find(`${namespace} repels`);
  }

  selectedBy(namespace: string, selector: LabelSelector): readonly InstanceEquivalenceClass[] {
    const [first] = Object.entries(selector.matchLabels ?? {});
    const likely = this.#find(first === undefined ? namespace : `${namespace} label ${first.join('=')}`);
    return likely.filter(({ labels }) => matchesSelector(selector, labels));
  }

  #find(entry: string): readonly InstanceEquivalenceClass[] {
    return [...(this.#index.get(entry) ?? [])];
  }

  #open(id: string, traits: AffinityTraits): InstanceEquivalenceClass {
    const cohort: InstanceEquivalenceClass = { ...traits, counts: new Map() };
    this.#byTraits.set(id, cohort);
    for (const entry of listEntries(traits))
      this.#index.set(entry, (this.#index.get(entry) ?? new Set<InstanceEquivalenceClass>()).add(cohort));
    return cohort;
  }

  #close(id: string, cohort: InstanceEquivalenceClass): void {
    this.#byTraits.delete(id);
    for (const entry of listEntries(cohort)) {
      const others = this.#index.get(entry);
      others?.delete(cohort);
      if (others?.size === 0) this.#index.delete(entry);
    }
  }
}

function listEntries({ namespace, labels, group, repels }: AffinityTraits): readonly string[] {
  return [
    namespace,
    ...Object.entries(labels).map((label) => `${namespace} label ${label.join('=')}`),
    ...(group === undefined ? [] : [`${namespace} group ${group}`]),
    ...(repels.length === 0 ? [] : [`${namespace} repels`]),
  ];
}
