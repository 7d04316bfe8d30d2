import { setTimeout as sleep } from 'node:timers/promises';

import { defineAction } from '../history/action.ts';
import { applySet } from './apply-set.ts';
import { commit } from './commit.ts';
import { suspendGit } from './suspend-git.ts';

/** What `gitops.md` describes for a manual change: suspend, change, commit the same, resume. */
export const changeByHand = defineAction({
  weight: 2,
  choose(random, model) {
    if (model.git !== 'active' || model.set === undefined) return undefined;
    const change = random.pick([
      { replicas: random.between(0, 3) },
      { replicas: random.between(0, 3) },
      { release: model.invent('v') },
    ]);
    return { shape: (model.set = { ...model.set, ...change }), seconds: random.between(0, 15) };
  },
  async perform({ shape, seconds }, run) {
    await suspendGit.perform({ isResuming: false }, run);
    await applySet.perform(shape, run);
    await sleep(seconds * 1_000);
    await commit.perform({ shape, isFirst: false }, run);
    await suspendGit.perform({ isResuming: true }, run);
  },
});
