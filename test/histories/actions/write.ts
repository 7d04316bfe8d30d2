import { defineAction } from '../history/action.ts';

export const write = defineAction({
  weight: 0,
  perSecond: 3,
  choose: () => ({}),
  perform: (_args, run) => run.accessDisks(),
});
