import { resourceQuotas } from '../../../src/api/builtin.ts';
import { defineAction } from '../history/action.ts';
import { buildSnapshotQuota } from '../scene.ts';

/** Leaves the namespace no place for another snapshot, or gives it places again. Muster's own copies must go on. */
export const fillQuota = defineAction({
  weight: 0.6,
  choose: (random) => ({ isFull: random.next() < 0.7 }),
  async perform({ isFull }, run) {
    const { outcome } = await run.patch(resourceQuotas, 'snapshots', buildSnapshotQuota(isFull));
    if (outcome === 'succeeded') run.recording.isQuotaFull = isFull;
  },
});
