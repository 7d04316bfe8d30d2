import { defineAction } from '../history/action.ts';

export default defineAction({
  weight: 20,
  isAlways: true,
  choose: () => ({}),
  perform: (_args, run) => run.accessDisks(),
});
