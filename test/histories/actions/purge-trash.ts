import { defineAction } from '../history/action.ts';

export const purgeTrash = defineAction({
  weight: 0.4,
  choose: () => ({}),
  async perform(_args, run) {
    run.recording.purges.push(await run.muster('trash purge --all --yes'));
  },
});
