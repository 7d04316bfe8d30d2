import { isTrue } from '../../../src/api/conditions.ts';
import { instances, placementGroups } from '../../../src/api/generated/resources.ts';
import { buildGroup } from '../../support/controllers/placement-world.ts';
import { defineAction } from '../history/action.ts';

/** Puts two instances into a strict group that repairs itself. The group is then relaxed, so that it blocks no evacuation for long. */
export const regroup = defineAction({
  weight: 1,
  choose(random, model) {
    const first = model.pickInstance(random, [...model.instances])?.instance;
    const others = [...model.instances].filter((name) => name !== first);
    const second = model.pickInstance(random, others)?.instance;
    if (first === undefined || second === undefined) return undefined;
    return { names: [first, second], policy: random.pick(['compact', 'spread'] as const) };
  },
  async perform({ names, policy }, run) {
    const apply = (isStrict: boolean) =>
      run.apply([
        buildGroup('pair', { policy, rigor: isStrict ? 'strict' : 'permissive', autoRepair: isStrict }),
      ]);
    if ((await apply(false)).outcome !== 'succeeded') return;
    for (const name of names)
      await run.patch(instances, name, { spec: { placement: { member: null, placementGroup: 'pair' } } });
    await apply(true);
    await run.waitUntil(() => {
      const { metadata, spec, status } = run.observer.get(placementGroups, 'pair') ?? {};
      const isCurrent = spec?.rigor === 'strict' && status?.observedGeneration === metadata?.generation;
      return isCurrent && isTrue(status, 'Satisfied');
    }, 30);
    await run.insist(() => apply(false));
  },
});
