import { defineAction } from '../history/action.ts';
import { commit } from './commit.ts';

/** Removes the instance `g` from Git, which prunes it. The next commit adds it again. */
export const prune = defineAction({
  weight: 2,
  choose(_random, model) {
    if (model.git === undefined || model.set === undefined || !model.instances.delete('g')) return undefined;
    return { shape: model.set };
  },
  perform: ({ shape }, run) => commit.perform({ shape, isFirst: false, isPruning: true }, run),
});
