import { configMaps } from '../../api/builtin.ts';
import type { GitRepository } from '../../api/generated/git-repository.ts';
import {
  describeCounts,
  describeEffect,
  effectLabels,
  effectTypes,
  exceedsLevel,
  levelOfEffects,
  plans,
  type EffectType,
  type Plan,
  type PlanChange,
  type PlanLevel,
  type PlanSpec,
} from '../../api/plan.ts';
import { describeError } from '../../base/describe-error.ts';
import { briefLine } from '../../base/plain-line.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { inventoryName, parseInventory } from '../inventory.ts';
import { describeRef } from '../object-ref.ts';
import { recall, type ApplyDeps } from './apply-objects.ts';
import { gitFieldManager } from './find-drift.ts';
import { listPruned } from './list-pruned.ts';
import type { Hold, Kept } from './repository-state.ts';
import { inventoryIdOf } from './stored-commit.ts';

interface HoldDeps extends ApplyDeps {
  readonly clusterApi: ClusterApi;
}

const allowedLevels: Readonly<Record<string, PlanLevel>> = { DataLoss: 'disruption', Disruption: 'changes' };
const maxLines = 50;
const longestLine = 400;

/** Returns why the commit has to wait for approval, if it does. A commit whose plan cannot be computed waits too. */
export async function findHold(
  deps: HoldDeps,
  repository: GitRepository,
  next: Kept,
  signal: AbortSignal,
): Promise<Hold | undefined> {
  const { hold = '', approvedCommit } = repository.spec;
  const [allowed, commit] = [allowedLevels[hold], next.stored.content.commit.id];
  if (allowed === undefined || commit === approvedCommit) return undefined;
  try {
    const plan = await requestPlan(deps, repository, next, signal);
    const isHarmful = (type: EffectType): boolean => {
      const level = levelOfEffects([type]);
      return level !== 'failure' && exceedsLevel(level, allowed);
    };
    if (!effectTypes.some((type) => plan.counts[type] !== undefined && isHarmful(type))) return undefined;
    return { commit, summary: describeCounts(plan.counts), plan: listLines(plan) };
  } catch (error) {
    signal.throwIfAborted();
    return {
      commit,
      summary: briefLine(`its plan cannot be computed: ${describeError(error)}`, longestLine),
    };
  }
}

async function requestPlan(
  deps: HoldDeps,
  repository: GitRepository,
  { plan, kinds }: Kept,
  signal: AbortSignal,
): Promise<Plan> {
  const { accountApi, clusterApi } = deps;
  const before = parseInventory(
    await clusterApi.get(configMaps, inventoryName(inventoryIdOf(repository)), signal),
  );
  const pruned = await listPruned(accountApi, { repository, kinds, before, after: plan.inventory }, signal);
  const sent = plan.objects.filter((planned) => {
    const known = recall(deps, planned);
    return known === undefined || known.drift !== undefined;
  });
  const spec: PlanSpec = {
    changes: [
      ...sent.map(({ object }): PlanChange => ({ action: 'Apply', object })),
      ...pruned.map((object): PlanChange => ({ action: 'Delete', object })),
    ],
    serverSide: { fieldManager: gitFieldManager, force: true },
  };
  const request = { apiVersion: plans.apiVersion, kind: plans.kind, metadata: { name: 'commit' }, spec };
  return (await accountApi.create(plans, request, signal)) as unknown as Plan; // the response is a Plan
}

function listLines({ objects }: Plan): string[] {
  return objects
    .flatMap((object) => object.effects.map((effect) => ({ object, effect })))
    .toSorted((a, b) => rankOf(b.effect.type) - rankOf(a.effect.type))
    .slice(0, maxLines)
    .map(
      ({ object, effect }) =>
        `${describeRef(object)}: ${effectLabels[effect.type]}: ${describeEffect(effect)}`,
    )
    .map((line) => briefLine(line, longestLine));
}

/** Ranks erasures first, so that blocked or unplaceable objects cannot push them out of the truncated list. */
function rankOf(type: EffectType): number {
  return type === 'Erase' ? effectTypes.length : effectTypes.indexOf(type);
}
