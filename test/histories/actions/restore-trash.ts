import { trashItems } from '../../../src/api/generated/resources.ts';
import { defineAction } from '../history/action.ts';
import { restoreItem } from '../history/restore-item.ts';

/** Undoes one of the last erasures of a root disk: under its name, over what has that name now, or beside it. */
export const restoreTrash = defineAction({
  weight: 2,
  isAlways: true,
  choose: (random) => ({ back: random.pick([1, 1, 2, 3]), isBeside: random.next() < 0.3 }),
  async perform({ back, isBeside }, run) {
    const { observer } = run;
    const item = observer
      .list(trashItems)
      .filter(({ spec }) => spec.of.kind === 'Instance')
      .at(-back);
    if (item !== undefined) await restoreItem(run, item, isBeside);
  },
});
