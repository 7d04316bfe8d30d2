import { apiError } from '../../api/api-error.ts';
import { memoize } from '../../base/memoize.ts';
import { pathCovers, type PolicyRule } from './policy-rule.ts';

type List = keyof PolicyRule;

/** The limit on comparisons. A rule's lists multiply: four lists of a hundred words each make a hundred million permissions. */
const maxComparisons = 1_000_000;
const maxReported = 100;
const nothing: PolicyRule = {
  verbs: [],
  apiGroups: [],
  resources: [],
  resourceNames: [],
  nonResourceURLs: [],
};

/** Returns the first requested permissions that no held rule covers, each as one verb on one resource or URL. */
export function findUncoveredPermissions(
  wanted: readonly PolicyRule[],
  held: readonly PolicyRule[],
): readonly PolicyRule[] {
  const budget = { comparisons: maxComparisons };
  const missing = wanted.values().flatMap(function* (rule) {
    const { verbs, apiGroups, resources, resourceNames, nonResourceURLs } = rule;
    if (verbs.length === 0) return;
    if (nonResourceURLs.length > 0)
      yield* narrow({ ...nothing, verbs, nonResourceURLs }, ['verbs', 'nonResourceURLs'], held, budget);
    if (apiGroups.length === 0 || resources.length === 0) return;
    const onResources = { ...rule, nonResourceURLs: [] };
    const lists: readonly List[] = ['verbs', 'apiGroups', 'resources'];
    if (resourceNames.length > 0) yield* narrow(onResources, [...lists, 'resourceNames'], held, budget);
    else {
      spend(budget, held.length);
      const forAllNames = held.filter((one) => one.resourceNames.length === 0);
      yield* narrow(onResources, lists, forAllNames, budget);
    }
  });
  return missing.take(maxReported).toArray();
}

interface Budget {
  comparisons: number;
}

/** Splits the rule along one list after another, and stops splitting a part as soon as a single held rule covers it. */
function* narrow(
  wanted: PolicyRule,
  lists: readonly List[],
  held: readonly PolicyRule[],
  budget: Budget,
): Generator<PolicyRule> {
  const coversAll = (rule: PolicyRule): boolean =>
    lists.every((list) => wanted[list].every((word) => covers(rule, list, word, budget)));
  if (held.some(coversAll)) return;
  const [list, ...others] = lists;
  if (list === undefined) yield wanted;
  else
    for (const word of wanted[list]) {
      const fitting = held.filter((rule) => covers(rule, list, word, budget));
      yield* narrow({ ...wanted, [list]: [word] }, others, fitting, budget);
    }
}

const setOf = memoize((words: readonly string[]) => new Set(words));

function covers(held: PolicyRule, list: List, word: string, budget: Budget): boolean {
  const weight = 1 + Math.floor(word.length / 256);
  if (list === 'nonResourceURLs') {
    spend(budget, weight * (1 + held[list].length));
    return held[list].some((pattern) => pathCovers(pattern, word));
  }
  spend(budget, weight);
  const words = setOf(held[list]);
  if (words.has(word)) return true;
  if (list === 'resourceNames') return words.size === 0;
  return (
    words.has('*') ||
    (list === 'resources' && word.includes('/') && words.has(`*/${word.split('/', 2)[1] ?? ''}`))
  );
}

function spend(budget: Budget, comparisons: number): void {
  budget.comparisons -= comparisons;
  if (budget.comparisons >= 0) return;
  const message = `comparing the role with your own permissions takes more than ${maxComparisons} steps: split it into smaller roles`;
  throw apiError('RequestEntityTooLarge', message);
}
