import { trashItems } from '../../../src/api/generated/resources.ts';
import { isStrayItem } from '../../../src/api/storage/trash.ts';
import { defineAction } from '../history/action.ts';
import { restoreItem } from '../history/restore-item.ts';

/** Brings back the disks that a healed host has returned with, in place of the healed ones or beside them. */
export const swapStray = defineAction({
  weight: 1,
  closing: 0.6,
  choose: (random) => ({ isBeside: random.next() < 0.3 }),
  async perform({ isBeside }, run) {
    const item = run.observer
      .list(trashItems)
      .find((one) => isStrayItem(one) && one.spec.of.kind === 'Instance');
    if (item !== undefined) await restoreItem(run, item, isBeside);
  },
});
